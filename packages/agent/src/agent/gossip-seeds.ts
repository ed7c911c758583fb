/**
 * Detects that an agent's seeds are nodes created by `createGossip`. Such an agent can never join,
 * so its writes would reach no other member.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** The `expected` field of the library's `ERR_JOIN` error if a seed is a gossip node. */
const OTHER_KIND = "a node of createNode, an agent or Serf";

/**
 * Returns a function that gives the reason why the agent must reject writes, or `undefined` if it
 * may accept them.
 */
export function watchGossipSeeds(node: HearsayNode): () => string | undefined {
  let reason: string | undefined;
  node.on("trouble", ({ error }) => {
    if (error.code === "ERR_JOIN")
      reason = error.expected === OTHER_KIND ? error.message : undefined;
  });
  return () => (node.readyBy === "joined" ? undefined : reason);
}
