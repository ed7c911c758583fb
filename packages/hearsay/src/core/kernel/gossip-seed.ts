/**
 * The messages with which a node that has a member list detects and reports that its seed is a
 * gossip node.
 * @module
 */

/**
 * A gossip node's response to a join. Nodes of other versions match this string, so it must not
 * change.
 */
export const GOSSIP_SEED =
  "the seed is a node of createGossip, which a node with a member list cannot join";

export const OTHER_KIND_REMEDY =
  "The two kinds of node cannot join each other, so use seeds that run createNode, an agent or Serf. To inspect gossip nodes, read their metrics";

export function isGossipSeed({ detail }: { readonly detail?: string | undefined }): boolean {
  return detail?.includes(GOSSIP_SEED) === true;
}
