/**
 * Refuses a store that was switched to durable, and would lose the values that the cluster still
 * holds in memory under the same name.
 * @see docs/internals/adapters.md#stores
 * @module
 */
import { HearsayError } from "hearsay";
import type { ProgramNode } from "../node/program-node.ts";
import { reportTrouble } from "../node/troubles.ts";
import { mapNameOf } from "./store-options.ts";
import type { ResolvedStoreOptions } from "./store-options.ts";
import { ofNode } from "./store-watchers.ts";

/**
 * Call this function for each store that opens. Returns the check for a durable store that has
 * loaded no values, which rejects with `ERR_OPTION`.
 */
export function memoryTwinCheck(
  program: ProgramNode,
  kind: string,
  { name, durable }: ResolvedStoreOptions,
): () => Promise<void> {
  const { node } = program;
  const twin = mapNameOf(kind, name);
  // A node that opens both stores is copying the values, or uses both stores on purpose.
  const opened = ofNode<true>(node, "memory twins");
  if (!durable) opened.set(twin, true);
  return async () => {
    if (opened.has(twin) || !(await node.hasMap(twin)) || opened.has(twin)) return;
    const message = `the durable ${kind} store "${name}" is empty, and would lose the values of the in-memory store "${name}" that this cluster has: create both stores before you use either, and copy the values; or give the durable store another name`;
    const error = new HearsayError("ERR_OPTION", message, { option: "durable", received: name });
    // By default, Keyv hides the errors of a store's calls.
    reportTrouble(program, error);
    throw error;
  };
}
