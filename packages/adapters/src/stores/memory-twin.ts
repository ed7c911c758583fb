/**
 * Reports a store that was switched to durable, and therefore lacks the values that the cluster
 * still holds in memory under the same name. The values are not copied automatically, because that
 * would restore keys that were deleted in the meantime.
 * @module
 */
import { HearsayError } from "hearsay";
import { CONVERGENCE_MS } from "hearsay/internal";
import type { ProgramNode } from "../node/program-node.ts";
import { reportTrouble } from "../node/troubles.ts";
import { openRowsOf } from "./shared-store.ts";
import { mapNameOf } from "./store-options.ts";
import type { ResolvedStoreOptions } from "./store-options.ts";
import { ofNode } from "./store-watchers.ts";

/**
 * Call this function for each store that has opened. Returns a function that cancels the report.
 */
export function watchMemoryTwin(
  program: ProgramNode,
  kind: string,
  { name, durable }: ResolvedStoreOptions,
): () => void {
  const { node, platform } = program;
  const twin = mapNameOf(kind, name);
  // A node that opens both stores uses them on purpose. Any other node reports once.
  const settled = ofNode<true>(node, "memory twins");
  if (!durable) settled.set(twin, true);
  if (settled.has(twin)) return () => {};
  let isCancelled = false;
  let cancelTimer: (() => void) | undefined;
  const report = (): void => {
    if (settled.has(twin)) return;
    settled.set(twin, true);
    const message = `the durable ${kind} store "${name}" has started empty, and does not share the values of the in-memory store "${name}" that this cluster has: to keep those values, open both stores and copy them; if the stores are unrelated, give them different names`;
    reportTrouble(program, new HearsayError("ERR_OPTION", message, { received: name }));
  };
  const check = async (): Promise<void> => {
    const rows = openRowsOf(node).get(mapNameOf(kind, name, true));
    await rows?.ready;
    if (!rows?.isEmpty) return;
    await node.ready();
    if (!(await node.hasMap(twin)) || isCancelled) return;
    // The program may open its in-memory store after the durable store is ready.
    cancelTimer = platform.setTimeout(report, CONVERGENCE_MS);
  };
  // The store's own calls report a node that has closed, or a database that is down.
  check().catch(() => {});
  return () => {
    isCancelled = true;
    cancelTimer?.();
  };
}
