/**
 * Imports the updates of a map's old ring. If the map had a policy, its latest updates may exist
 * only in the replicated states of its voters. A single voter's state can lack an acknowledged
 * update, and can contain an update that never committed. A durable replica therefore votes in the
 * old ring, if that ring is running or is stored in the replica's vote file:
 *
 *     the leader      no plain replica remains ──▶ a quorum confirms a read ──▶ import
 *                     ──▶ set the mark `~votes`
 *     all replicas    read the mark once a second ──▶ the mark is newer than the ring
 *                     ──▶ leave the ring, and delete the vote file
 *
 * The plain store stays open until then, so updates wait on all members.
 * @module
 */
import { databaseMs } from "./calls.ts";
import { isMarkIdle, readMark, writeMark } from "./marks.ts";
import { notify } from "./state.ts";
import type { DurableMap, OldVotes, Step } from "./state.ts";

/**
 * How long `ready()` waits for the old ring. The wait is limited because the ring's quorum may need
 * instances that start only after this instance is ready.
 */
export const VOTES_READY_MS = 10_000;

export function onRingFound(step: Step, map: DurableMap): void {
  if (map.migration?.hasVoted !== false) return;
  map.migration.hasVoted = true;
  map.votes = { foundedMs: databaseMs(step), readyAt: step.now, isDue: true, isConfirmed: false };
}

/** `isImported` is true if the database has all rows of the plain store. */
export function followVotes(
  step: Step,
  map: DurableMap,
  votes: OldVotes,
  isImported: boolean,
): void {
  if (map.plain.size > 0) votes.isConfirmed = false;
  if (!isMarkIdle(step, map, "~votes")) return;
  if (votes.isConfirmed && isImported) {
    votes.isConfirmed = false;
    writeMark(step, map, "~votes", true);
  } else if (votes.isDue) {
    votes.isDue = false;
    readMark(step, map, "~votes");
  }
}

/**
 * `markedMs` is the time at which the updates of an old ring were last imported, or 0. A mark that
 * is older than the ring was set before a rollback, and does not count.
 */
export function onVotesMark(step: Step, map: DurableMap, markedMs: number): void {
  if (map.votes === undefined) return;
  if (markedMs > map.votes.foundedMs) {
    map.votes = undefined;
    notify(step, { type: "votesImported", map: map.name });
  } else notify(step, { type: "votesWanted", map: map.name, mayConfirm: map.plain.size === 0 });
}
