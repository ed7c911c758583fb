/**
 * The node of a Next.js or Nitro server whose program has created none.
 *
 * At SIGTERM, these servers finish their open requests, and then exit. The node of `sharedNode()` would close at the signal, while
 * those requests still need it.
 * @module
 */
import { createNode } from "hearsay";

/** All copies of the library keep the node of the process under this name. */
const SHARED_NODE = Symbol.for("hearsay.node");

/** Starts the node that `sharedNode()` returns from now on, unless there is one. */
export async function startServerNode(): Promise<void> {
  if (Reflect.get(globalThis, SHARED_NODE) !== undefined) return;
  await createNode({ discovery: "auto" }).start();
}
