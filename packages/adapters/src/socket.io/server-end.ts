/**
 * Makes `io.close()` shut down in the same order in all versions of socket.io:
 *
 *     disconnect the clients ──▶ finish the HTTP requests ──▶ flush the channel
 *                            ──▶ close the node, if the adapter created it
 *
 * socket.io itself closes its adapters first, so the events of requests in flight would be lost.
 * Before 4.7.5 it does not close the adapters at all, and before 4.8.2 it does not wait for the
 * requests.
 * @module
 */
import { CONVERGENCE_MS } from "hearsay/internal";
import type { ProgramNode } from "../node/program-node.ts";
import type { Namespace } from "./adapter.ts";
import type { Cluster } from "./cluster.ts";

/**
 * How long to wait for HTTP requests if socket.io does not wait for them. `node.close()` waits
 * equally long for running work.
 */
const DRAIN_MS = CONVERGENCE_MS;
/**
 * The interval at which idle connections are closed. Node.js closes them only when `close()` is
 * called, so a connection that becomes idle later would stay open for its keep-alive time.
 */
const IDLE_CHECK_MS = 50;

type Callback = (error?: Error) => void;

interface Server {
  close?: (done?: Callback) => unknown;
  readonly httpServer?: { readonly listening: boolean; closeIdleConnections?(): void };
  readonly _nsps: Map<string, { readonly adapter: { close(): unknown } }>;
}

interface Connection {
  readonly cluster: Cluster;
  readonly program: ProgramNode;
}

/** The current cluster of each server, which `io.adapter()` can replace. */
const connections = /* @__PURE__ */ new WeakMap<Server, Connection>();

export function closeWithServer(
  namespace: Namespace,
  cluster: Cluster,
  program: ProgramNode,
): void {
  const { server } = namespace as Namespace & { readonly server: Server };
  const isWrapped = connections.has(server);
  connections.set(server, { cluster, program });
  const { close } = server;
  if (close === undefined || isWrapped) return;
  server.close = (done) => closeInOrder(server, close.bind(server), done);
}

function closeInOrder(
  server: Server,
  close: (done: Callback) => unknown,
  done: Callback | undefined,
): Promise<void> {
  const { cluster, program } = connections.get(server) as Connection;
  const release = cluster.hold();
  const closeAdapters = (): Promise<unknown> =>
    Promise.all([...server["_nsps"].values()].map(({ adapter }) => adapter.close()));
  let onDrained!: Callback;
  const drained = new Promise<Error | undefined>((resolve) => (onDrained = resolve));
  let closed: Promise<unknown>;
  try {
    // Before 4.8, `close` is not async. Version 4.7.5 has already closed the adapters, but a second
    // call is harmless.
    closed = Promise.resolve(close(onDrained) ?? closeAdapters());
  } catch (error) {
    // `close` throws for a server without an engine, such as a server that only emits.
    void closeAdapters().then(release);
    throw error;
  }
  const stopChecking = closeIdleConnections(server, program);
  const finished = closed.then(() => withinDrainTime(drained, program)).finally(stopChecking);
  // The hook that was added last runs first, so the requests keep their sessions and stores even if
  // the program does not await this call.
  const forget = program.node.addLibraryHook(
    "the HTTP requests of socket.io's server",
    () => finished,
  );
  return finished
    .finally(forget)
    .finally(release)
    .then(() => void drained.then(done));
}

function withinDrainTime(drained: Promise<unknown>, { platform }: ProgramNode): Promise<void> {
  return new Promise((resolve) => {
    const cancel = platform.setTimeout(resolve, DRAIN_MS);
    void drained.then(cancel).then(resolve);
  });
}

/** Closes idle connections periodically, until the returned function is called. */
function closeIdleConnections({ httpServer }: Server, { platform }: ProgramNode): () => void {
  const check = (): void => {
    if (httpServer?.listening === false) httpServer.closeIdleConnections?.();
    cancel = platform.setTimeout(check, IDLE_CHECK_MS);
  };
  let cancel = platform.setTimeout(check, IDLE_CHECK_MS);
  return () => cancel();
}
