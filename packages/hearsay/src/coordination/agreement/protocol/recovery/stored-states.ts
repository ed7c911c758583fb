/**
 * Replicated states on the disk, of rings that are not open. No election may continue without those of an earlier process.
 *
 *     the disk is not read yet  the node does not answer a candidate that could bootstrap the ring
 *     the process crashed       its votes count until the program opens the ring
 *     it left gracefully        its snapshot has its updates, so lending that is enough. The voters that outlived it must answer too
 *     this process has left     the node answers every candidate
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
  /** How the node's part in the ring has ended. Only `closed` is of this process. */
  readonly end: "crashed" | "left" | "closed";
}

/** What the disk keeps of a ring that this process has left. */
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

/** The answer to a candidate while the vote files are not read, in place of `closed`. */
export function unreadStatus(
  { ring, rule, position }: VoteRequest,
  closed: RingStatus,
): RingStatus | undefined {
  if (ringKindOf(ring) !== "map" || rule === "all" || rule === "arbiter") return closed;
  return position.historyId === 0 ? undefined : { ...closed, isStarting: true };
}

/** `undefined` if the file has no replicated state. */
export function storedSummaryOf(name: string, bytes: Uint8Array): StoredStateSummary | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.replicated === undefined) return undefined;
  const { rule, voterId, successors } = state;
  const replicated = applyChange(emptyReplicatedState(), state.replicated);
  const end = replicated.members.some((member) => member.voterId === voterId) ? "crashed" : "left";
  return { rule, voterId, copy: storedCopyOf(replicated, successors), end };
}

/** An answer with the records of its copy, unless the vote file has lost that copy's replicated state. */
export function withRecords(status: RingStatus, bytes: Uint8Array | undefined): RingStatus {
  const { copy } = status;
  const replicated = bytes && decodeVoterState(bytes)?.replicated;
  if (copy === undefined || replicated?.position.id !== copy.position.id) return status;
  const records = replicated.records.filter(({ key }) => key !== CHECKPOINTS_KEY);
  return { ...status, copy: { ...copy, records } };
}

/** The successors of a stored state that an announcement shows; `undefined` if they are the known successors. */
export function announcedSuccessors(
  { copy: { position, successors }, end }: StoredStateSummary,
  { historyId, term, witnesses, processes }: Omit<Notice, "leaderName" | "serial">,
): RingSuccessors | undefined {
  if (end === "crashed" || historyId !== position.historyId || term < successors.term)
    return undefined;
  // A ring with a voter without a disk keeps no replicated state for which this node could wait.
  const names = processes.every((id) => id === "") ? witnesses : [];
  return names.join("\n") === successors.names.join("\n") ? undefined : { term, names };
}

/** The answer to a candidate, in place of `closed`. `undefined` if any answer would let it continue without updates that the disk has. */
export function storedStatus(
  { voterId, copy, end }: StoredStateSummary,
  isLent: boolean,
  candidate: StatePosition,
  closed: RingStatus,
): RingStatus | undefined {
  const isLater = isAhead(copy.position, candidate);
  // A node that is starting does not count as restarted without its votes.
  if (end === "crashed") return isLater ? undefined : { ...closed, isStarting: true };
  // The voter id shows that this voter has accepted nothing that the candidate lacks.
  if (!isLater) return { ...closed, copy, voterId };
  if (end === "left" && !isLent) return undefined;
  // The candidate takes a later term, so that this replicated state cannot replace its successor.
  const status = { ...closed, copy, term: copy.position.term };
  if (end === "closed" || closed.witnesses.length > 0) return status;
  // A candidate waits for witnesses, so the successors are named as witnesses. The exit of a process does not end a vote on a disk.
  const { names } = copy.successors;
  return { ...status, witnesses: names, processes: names.map(() => "") };
}
