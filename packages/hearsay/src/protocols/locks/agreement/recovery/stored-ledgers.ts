/**
 * Ledgers on the disk, of rings that are not open. No election may continue without those of an earlier process.
 *
 *     the disk is not read yet  the node does not answer a candidate that could bootstrap the ring
 *     the process crashed       its votes count until the program opens the ring
 *     it left gracefully        its snapshot has its updates, so lending that is enough. The voters that outlived it must answer too
 *     this process has left     the node answers every candidate
 *
 * @see docs/protocols/recovery.md
 * @module
 */
import { keepsLedger } from "./kept-ledgers.ts";
import { applyChange, emptyLedger, isAhead, MAP_RING_PREFIX } from "../consensus/ledger.ts";
import type { LedgerPosition } from "../consensus/ledger.ts";
import type { RingState } from "../ring-state.ts";
import { decodeVoterState } from "../consensus/voter-state.ts";
import type { RingStatus, VoteRequest } from "../wire.ts";

export interface StoredLedger {
  readonly rule: string;
  readonly voterId: number;
  readonly position: LedgerPosition;
  /** The voters that remained when its process left; `undefined` if it crashed. */
  readonly successors: readonly string[] | undefined;
  readonly isOfThisProcess?: true;
}

/** What the disk keeps of a ring that this process has left. */
export function keptLedgerOf(ring: RingState): StoredLedger | undefined {
  const { ledger, voterId, rule } = ring;
  if (ledger === undefined || !keepsLedger(ring)) return undefined;
  return {
    rule: String(rule),
    voterId,
    position: ledger.position,
    successors: [],
    isOfThisProcess: true,
  };
}

/** The answer to a candidate while the vote files are not read, in place of `closed`. */
export function unreadStatus(
  { ring, rule, position }: VoteRequest,
  closed: RingStatus,
): RingStatus | undefined {
  if (!ring.startsWith(MAP_RING_PREFIX) || rule === "all" || rule === "arbiter") return closed;
  return position.historyId === 0 ? undefined : { ...closed, isStarting: true };
}

/** `undefined` if the file has no ledger. */
export function storedLedgerOf(name: string, bytes: Uint8Array): StoredLedger | undefined {
  const state = decodeVoterState(bytes);
  if (state?.ring !== name || state.ledger === undefined) return undefined;
  const { members, position } = applyChange(emptyLedger(), state.ledger);
  const hasCrashed = members.some(({ voterId }) => voterId === state.voterId);
  const voters = members.filter(({ isVoter }) => isVoter).map((voter) => voter.name);
  return {
    rule: state.rule,
    voterId: state.voterId,
    position,
    successors: hasCrashed ? undefined : voters,
  };
}

/** The answer to a candidate, in place of `closed`. `undefined` if any answer would let it continue without updates that the disk has. */
export function storedStatus(
  { voterId, position, successors, isOfThisProcess }: StoredLedger,
  isLent: boolean,
  candidate: LedgerPosition,
  closed: RingStatus,
): RingStatus | undefined {
  if (!isAhead(position, candidate)) {
    // A node that is starting does not count as restarted without its votes.
    if (successors === undefined) return { ...closed, isStarting: true };
    // The voter id shows that this voter has accepted nothing that the candidate lacks.
    return { ...closed, voterId };
  }
  if (successors === undefined || !(isLent || isOfThisProcess)) return undefined;
  // The candidate takes a later term, so that this ledger cannot replace its successor.
  const status = { ...closed, term: position.term };
  if (closed.witnesses.length > 0) return status;
  // The exit of a process does not end a vote on a disk.
  return { ...status, witnesses: successors, processes: successors.map(() => "") };
}
