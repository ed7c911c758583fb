/**
 * Plumtree beside nodes of c5a98ea.
 *
 * They read neither a `batch` nor an announcement of a run, so they get one message for each
 * publication. They do not send the fields `tree`, `askAfterMs`, `ageMs`, `isLate` and `more`,
 * and ignore them.
 * @module
 */
import { registeredChannel } from "../../kernel/index.ts";
import type { Channel, PeerId, Peers } from "../../kernel/index.ts";

/** The capability of nodes that read batches and announcements of runs. c5a98ea lacks it. */
export const PLUMTREE_RUNS: Channel = registeredChannel("plumtreeRuns");

/** Without a table of peers, each neighbour counts as a node of c5a98ea. */
export function readsBatches(peers: Pick<Peers, "understands"> | undefined, peer: PeerId): boolean {
  return peers?.understands(peer, PLUMTREE_RUNS) === true;
}
