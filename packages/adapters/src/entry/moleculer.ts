/**
 * `@hearsay/adapters/moleculer`: moleculer brokers find each other and talk, without NATS or Redis.
 *
 * @example
 * ```ts
 * import { createTransporter } from "@hearsay/adapters/moleculer";
 * import { ServiceBroker } from "moleculer";
 *
 * const broker = new ServiceBroker({ transporter: createTransporter() });
 * ```
 * @module
 */
import type { HearsayNode, NodeOptions } from "hearsay";
import { optionTable } from "hearsay/kernel";
import type { OptionTable } from "hearsay/kernel";
import { HearsayTransporter } from "../moleculer/transporter.ts";
import { stringOption } from "../node/option-rows.ts";
import { isNode } from "../node/program-node.ts";

export { HearsayTransporter } from "../moleculer/transporter.ts";

/** Options of `createTransporter`. */
export interface TransporterOptions {
  /** Brokers with the same key are connected. @default "moleculer" */
  readonly key?: string;
}

const TRANSPORTER_OPTIONS: OptionTable<Required<TransporterOptions>> = optionTable<
  Required<TransporterOptions>
>(
  {
    key: stringOption("moleculer"),
  },
  { needsObject: true },
);

/**
 * The value for the option `transporter` of a broker. Each broker needs its own.
 * @param node by default `sharedNode()`; or a node that your program has started; or options of one that the transporter makes, starts
 *   and stops with the broker, and names after it
 * @throws HearsayError `ERR_OPTION`
 */
export function createTransporter(
  node?: HearsayNode | Omit<NodeOptions, "name">,
  options: TransporterOptions = {},
): HearsayTransporter {
  const { key } = TRANSPORTER_OPTIONS.resolve(options);
  const nodeFor = (name: string) => (node === undefined || isNode(node) ? node : { ...node, name });
  return new HearsayTransporter(nodeFor, key);
}
