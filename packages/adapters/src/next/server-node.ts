/**
 * The node of a Next.js server whose program has made none.
 *
 * At SIGTERM, Next.js finishes its open requests, and then ends the process. The node of `sharedNode()` would close at the signal, and
 * the revalidations of these requests would reach no other instance.
 * @module
 */
import { createNode } from "hearsay";

/** All copies of the library keep the node of the process under this name. */
const SHARED_NODE = Symbol.for("hearsay.node");

/** Starts the node that `sharedNode()` returns from now on, unless there is one, or nothing in this process outlives the signal. */
export async function startServerNode(): Promise<void> {
  const hasNode = Reflect.get(globalThis, SHARED_NODE) !== undefined;
  if (hasNode || process.listenerCount("SIGTERM") === 0) return;
  await createNode({ discovery: "auto" }).start();
}
