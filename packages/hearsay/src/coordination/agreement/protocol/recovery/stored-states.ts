/**
 * The replicated states on disk of rings that are not open. No election may proceed without the
 * states that an earlier process has stored. The node's answer to a candidate depends on the case:
 *
 * - If the disk has not been read yet, the node does not answer a candidate that could bootstrap
 *   the ring.
 * - If the earlier process crashed, its votes still count until the program opens the ring.
 * - If the earlier process left gracefully, its snapshot contains its updates, so it is enough to
 *   serve that snapshot to another node. The voters that stayed in the ring must also answer.
 * - If the current process has left the ring, the node answers every candidate.
 *
 * @see docs/protocols/recovery.md
 * @module
 */
import { keepsState, storedCopyOf } from "./kept-states.ts";
import { applyChange, emptyReplicatedState, isAhead, ringKindOf } from "../replicated-state.ts";
import type { StatePosition } from "../replicated-state.ts";
import type { RingState } from "../ring-state.ts";
import { CHECKPOINTS_KEY } from "../consensus/checkpoints.ts";
import { decodeVoterState } from "../consensus/vote-file.ts";
import type { Notice, RingStatus, RingSuccessors, StoredCopy, VoteRequest } from "../wire.ts";

export interface StoredStateSummary {
  readonly rule: string;
  readonly voterId: number;
  readonly copy: StoredCopy;
  /**
   * How the node's membership in the ring ended. `closed` refers to the current process, and the
   * other values to an earlier process.
   */
  readonly end: "crashed" | "left" | "closed";
}

/** Summarizes the state that stays on disk for a ring that this process has left. */
export function keptStateOf(ring: RingState): StoredStateSummary | undefined {
  const { replicated, voterId, rule } = ring;
  if (replicated === undefined || !keepsState(ring)) return undefined;
  return {
    rule: String(rule),
    voterId,
    copy: storedCopyOf(replicated, ring.successors),
    end: "closed",
  };
}

/**
 * Returns the answer to a candidate while the vote files have not been read yet, or `undefined` to
 * send no answer. `closed` is the usual status for a ring that is not open.
 */
export function unreadStatus(
  { ring, rule, position }: VoteRequest,
  closed: RingStatus,
): RingStatus | undefined {
  if (ringKindOf(ring) !== "map" || rule === "all" || rule === "arbiter") return closed;
  return position.historyId === 0 ? undefined : { ...closed, isStarting: true };
}

/** Summarizes a vote file. Returns `undefined` if the file has no replicated state. */
export function storedSummaryOf(name: string, bytes: Uint8Array): StoredStateSummary | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.replicated === undefined) return undefined;
  const { rule, voterId, successors } = state;
  const replicated = applyChange(emptyReplicatedState(), state.replicated);
  const end = replicated.members.some((member) => member.voterId === voterId) ? "crashed" : "left";
  return { rule, voterId, copy: storedCopyOf(replicated, successors), end };
}

/**
 * Adds the records from the vote file to the `copy` in a status, unless the file no longer has that
 * copy's replicated state.
 */
export function withRecords(status: RingStatus, bytes: Uint8Array | undefined): RingStatus {
  const { copy } = status;
  const replicated = bytes && decodeVoterState(bytes)?.replicated;
  if (copy === undefined || replicated?.position.id !== copy.position.id) return status;
  const records = replicated.records.filter(({ key }) => key !== CHECKPOINTS_KEY);
  return { ...status, copy: { ...copy, records } };
}

/**
 * Returns the new successors of a stored state according to an announcement, or `undefined` if they
 * are unchanged.
 */
export function announcedSuccessors(
  { copy: { position, successors }, end }: StoredStateSummary,
  { historyId, term, witnesses, processes }: Omit<Notice, "leaderName" | "serial">,
): RingSuccessors | undefined {
  if (end === "crashed" || historyId !== position.historyId || term < successors.term)
    return undefined;
  // If any voter has no disk, the ring keeps no replicated state that this node could wait for.
  const names = processes.every((id) => id === "") ? witnesses : [];
  return names.join("\n") === successors.names.join("\n") ? undefined : { term, names };
}

/**
 * Returns the answer to a candidate for a ring with a stored state, based on the usual status
 * `closed`. Returns `undefined` if any answer would let the candidate continue without updates that
 * are on this disk.
 */
export function storedStatus(
  { voterId, copy, end }: StoredStateSummary,
  isAcquired: boolean,
  candidate: StatePosition,
  closed: RingStatus,
): RingStatus | undefined {
  const isLater = isAhead(copy.position, candidate);
  // Report this node as starting, so that it does not count as a voter that restarted without its
  // votes.
  if (end === "crashed") return isLater ? undefined : { ...closed, isStarting: true };
  // The voter id shows that this voter has accepted nothing that the candidate lacks.
  if (!isLater) return { ...closed, copy, voterId };
  if (end === "left" && !isAcquired) return undefined;
  // Report the stored term, so that the candidate takes a later term and this replicated state
  // cannot replace its successor.
  const status = { ...closed, copy, term: copy.position.term };
  if (end === "closed" || closed.witnesses.length > 0) return status;
  // A candidate waits for witnesses, so name the successors as witnesses. Their process ids are
  // empty, because a vote on a disk survives the exit of its process.
  const { names } = copy.successors;
  return { ...status, witnesses: names, processes: names.map(() => "") };
}
