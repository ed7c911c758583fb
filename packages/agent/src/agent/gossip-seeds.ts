/**
 * Notices that an agent's seeds are nodes of `createGossip`. Such an agent can never join, so its
 * writes would reach no other member.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** The `expected` of the library's `ERR_JOIN` if a seed is a gossip node. */
const OTHER_KIND = "a node of createNode, an agent or Serf";

/** Returns a function that says why the agent must refuse writes, or `undefined`. */
export function watchGossipSeeds(node: HearsayNode): () => string | undefined {
  let reason: string | undefined;
  node.on("trouble", ({ error }) => {
    if (error.code === "ERR_JOIN")
      reason = error.expected === OTHER_KIND ? error.message : undefined;
  });
  return () => (node.readyBy === "joined" ? undefined : reason);
}
