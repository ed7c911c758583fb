/**
 * `@hearsay/adapters/socket.io`: connects several socket.io servers without Redis.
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
import { optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { stringOption } from "../node/option-rows.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { HearsayAdapter } from "../socket.io/adapter.ts";
import type { Namespace } from "../socket.io/adapter.ts";
import { Cluster } from "../socket.io/cluster.ts";
import { closeWithServer } from "../socket.io/server-end.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export { HearsayAdapter } from "../socket.io/adapter.ts";
export type { Namespace } from "../socket.io/adapter.ts";

/** Options of `createAdapter`. */
export interface AdapterOptions {
  /**
   * Servers with the same key are connected. If several applications share a cluster, give each
   * application its own key.
   * @default "socket.io"
   */
  readonly key?: string;
}

/** The function that `createAdapter` returns. socket.io calls it for each namespace. */
export interface AdapterFactory {
  (namespace: Namespace): HearsayAdapter;
  /**
   * Flushes the last events and disconnects from the other servers. Also closes the node if the
   * adapter created it. `io.close()` does the same if the adapter created the node. Otherwise
   * `io.close()` only flushes, and the server can still emit.
   */
  close(): Promise<void>;
}

const ADAPTER_OPTIONS: OptionTable<Required<AdapterOptions>> = optionTable<
  Required<AdapterOptions>
>(
  {
    key: stringOption("socket.io"),
  },
  { needsObject: true },
);

/**
 * Creates the value for the option `adapter` of a socket.io server.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createAdapter(node?: NodeOrOptions, options: AdapterOptions = {}): AdapterFactory {
  const { key } = ADAPTER_OPTIONS.resolve(options);
  const program = programNode(node);
  const cluster = Cluster.open(program, key);
  // socket.io calls this function with `new`, which an arrow function does not allow.
  function adapter(namespace: Namespace): HearsayAdapter {
    closeWithServer(namespace, cluster, program);
    return new HearsayAdapter(namespace, cluster);
  }
  return Object.assign(adapter, { close: cluster.close });
}
