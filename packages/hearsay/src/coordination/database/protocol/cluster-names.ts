/**
 * Detects members that use different database rows than this node because their cluster name
 * differs. A node without a cluster name joins any cluster, but reads and writes the rows of the
 * empty name.
 * @see docs/protocols/durable-maps.md#members-with-other-rows
 * @module
 */
import type { PeerId } from "../../../core/kernel/index.ts";
import { hasOtherSchema } from "./schemas.ts";
import { notify } from "./state.ts";
import type { DurableParts, Step } from "./state.ts";

type Reader = Pick<Step, "parts">;

/** The cluster name of a member with a database, if it differs from this node's. */
export function otherClusterOf(parts: DurableParts, peer: PeerId): string | undefined {
  const theirs = parts.peers.has(peer) ? parts.clusterOf(parts.peers.nameOf(peer)) : undefined;
  return theirs === parts.cluster ? undefined : theirs;
}

/**
 * Whether a member uses another cluster name or schema, so that its rows, cursors and clean-ups do
 * not apply to this node.
 */
export function hasOtherRows(step: Reader, peer: PeerId): boolean {
  return otherClusterOf(step.parts, peer) !== undefined || hasOtherSchema(step, peer);
}

/** The members with a database and a cluster name, if this node has no cluster name. */
export function namedMembers({ parts }: Reader): PeerId[] {
  if (parts.cluster !== "") return [];
  return [...parts.directory.members].filter((peer) => otherClusterOf(parts, peer) !== undefined);
}

/** Reports the first of these members that has another cluster name. */
export function reportOtherCluster(step: Step, peers: Iterable<PeerId>): void {
  const { parts } = step;
  for (const peer of peers) {
    const received = otherClusterOf(parts, peer);
    if (received === undefined) continue;
    const member = parts.peers.nameOf(peer);
    return notify(step, { type: "clusterDiffers", member, expected: parts.cluster, received });
  }
}
