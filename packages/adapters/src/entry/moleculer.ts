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
import { checkNames, optionError } from "hearsay/kernel";
import { HearsayTransporter } from "../moleculer/transporter.ts";
import { isNode } from "../node/program-node.ts";

export { HearsayTransporter } from "../moleculer/transporter.ts";

/** Options of `createTransporter`. */
export interface TransporterOptions {
  /** Brokers with the same key are connected. @default "moleculer" */
  readonly key?: string;
}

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
  if (typeof options !== "object" || options === null) {
    throw optionError("options", "an object", options);
  }
  checkNames(options, { key: true });
  const { key = "moleculer" } = options;
  if (typeof key !== "string") throw optionError("key", "a text", key);
  const nodeFor = (name: string) => (node === undefined || isNode(node) ? node : { ...node, name });
  return new HearsayTransporter(nodeFor, key);
}
