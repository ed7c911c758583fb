/**
 * `@hearsay/adapters/moleculer`: connects moleculer brokers without NATS or Redis.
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
import { optionError, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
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
 * Creates a transporter for the broker option `transporter`. Each broker needs its own transporter.
 * @param node your node, or options for a node that is named after the broker, and starts and
 * closes with it; by default, `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createTransporter(
  node?: HearsayNode | Omit<NodeOptions, "name">,
  options: TransporterOptions = {},
): HearsayTransporter {
  const { key } = TRANSPORTER_OPTIONS.resolve(options);
  if (node !== undefined && !isNode(node) && (node as NodeOptions).name !== undefined) {
    const expected = "no value, because the node is named after the broker's nodeID";
    throw optionError("name", expected, (node as NodeOptions).name);
  }
  const nodeFor = (name: string) => (node === undefined || isNode(node) ? node : { ...node, name });
  return new HearsayTransporter(nodeFor, key);
}
