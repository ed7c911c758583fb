/**
 * `@hearsay/adapters/socket.io`: several socket.io servers as one, without Redis.
 *
 * @example
 * ```ts
 * import { createAdapter } from "@hearsay/adapters/socket.io";
 * import { Server } from "socket.io";
 *
 * const adapter = createAdapter();
 * const io = new Server(3000, { adapter });
 * ```
 * @module
 */
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { HearsayAdapter } from "../socket.io/adapter.ts";
import type { Namespace } from "../socket.io/adapter.ts";
import { Cluster } from "../socket.io/cluster.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export { HearsayAdapter } from "../socket.io/adapter.ts";
export type { Namespace } from "../socket.io/adapter.ts";

/** Options of `createAdapter`. */
export interface AdapterOptions {
  /**
   * Servers with the same key hear each other. Give each application its own if several share a cluster.
   * @default "socket.io"
   */
  readonly key?: string;
}

/**
 * The value for the option `adapter` of a socket.io server.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the adapter makes, starts, and stops with the server
 */
export function createAdapter(
  node?: NodeOrOptions,
  { key = "socket.io" }: AdapterOptions = {},
): (namespace: Namespace) => HearsayAdapter {
  const cluster = new Cluster(programNode(node), key);
  // socket.io calls it with `new`, which an arrow function does not allow.
  return function adapter(namespace: Namespace): HearsayAdapter {
    return new HearsayAdapter(namespace, cluster);
  };
}
