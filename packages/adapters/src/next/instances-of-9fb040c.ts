/**
 * Revalidations from instances of 9fb040c. Those do not wait until others have their write to the
 * map. They send a request to each instance, and wait for the answers.
 * @module
 */
import type { ProgramNode } from "../node/program-node.ts";
import type { TagDurations } from "./cache-handler.ts";

/** Answers these requests, until the returned function is called. */
export function handleOldRevalidations(
  { node }: ProgramNode,
  name: string,
  apply: (tag: string, durations: TagDurations | undefined) => void,
): () => void {
  return node.handle<{ tags: string[]; durations?: TagDurations }>(name, ({ tags, durations }) => {
    for (const tag of tags) apply(tag, durations);
  });
}
