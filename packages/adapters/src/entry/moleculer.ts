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
import { sharedNode } from "hearsay";
import type { HearsayNode, NodeOptions } from "hearsay";
import { HearsayTransporter } from "../moleculer/transporter.ts";
import { isNode } from "../node/program-node.ts";

export { HearsayTransporter } from "../moleculer/transporter.ts";

/** Options of `createTransporter`. */
export interface TransporterOptions {
  /** Brokers with the same key hear each other. @default "moleculer" */
  readonly key?: string;
}

/**
 * The value for the option `transporter` of a broker. Each broker needs its own.
 * @param node a node that your program has started, and whose name is the broker's `nodeID`; or options of one that the transporter
 *   makes, starts and stops with the broker, and names after it. By default `sharedNode()`; if that is there already under another
 *   name, a second node with `discovery: "auto"`
 */
export function createTransporter(
  node?: HearsayNode | Omit<NodeOptions, "name">,
  { key = "moleculer" }: TransporterOptions = {},
): HearsayTransporter {
  return new HearsayTransporter((nodeID) => {
    if (node === undefined) {
      return sharedNode(nodeID).name === nodeID ? undefined : { name: nodeID, discovery: "auto" };
    }
    if (!isNode(node)) return { ...node, name: nodeID };
    if (node.name === nodeID) return node;
    throw new Error(
      `the broker's nodeID is ${nodeID}, and that of its node ${node.name}: give both the same name`,
    );
  }, key);
}
