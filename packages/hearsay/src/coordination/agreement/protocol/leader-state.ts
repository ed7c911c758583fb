/**
 * What a leader keeps during its term, as plain data.
 *
 * The state consists of parts. `LeaderState` is read-only, including its collections. Each part has
 * one owner, which is the only file that uses `Owning` with that part.
 * @module
 */
import type { Instant, Deadlines } from "../../../core/kernel/index.ts";
import { ClaimTable } from "./claim-table.ts";
import type { KeyClaim, MemberSettings, Witnesses } from "./wire.ts";
import type { Grant, ReplicatedChange, StateEpoch, ReplicatedRecord } from "./replicated-state.ts";

/** A claim as the leader keeps it. */
export interface QueuedClaim extends KeyClaim {
  /** With `isTry`: the round that the lock's holder must answer, and until when. */
  check?: { readonly round: number; readonly endsAt: Instant };
  readonly since: Instant;
  token: number;
}

/** A stamp of a follower, and when the leader got it. */
interface Stamp {
  readonly stamp: number;
  readonly at: Instant;
}

export interface Follower {
  readonly name: string;
  readonly voterId: number;
  readonly run: number;
  settings: MemberSettings;
  /** The latest version and round of this term that it has answered. */
  version: number;
  round: number;
  missedHeartbeats: number;
  /** The last version that it commits by itself. See `early-commit.ts`. */
  earlyVersion?: number;
  latest: Stamp;
  /** Becomes a lease when a quorum has answered that round. */
  offer: (Stamp & { readonly round: number }) | undefined;
  /** The stamp of a lease that the next heartbeat brings. */
  granted: number | undefined;
  /** When the leader sent the latest heartbeat for which this follower has made a promise. */
  readStamp: number;
  readonly claims: ClaimTable<QueuedClaim>;
}

/** Fixed at the election. */
interface TermConstants {
  readonly electedAt: Instant;
  /** The leader grants no job or lock before this: a lost commit may have granted it to another member. */
  readonly grantsAt: Instant;
  /** When all leases of earlier terms have ended. */
  readonly inheritedEndAt: Instant;
}

/** When the leader has work to do. Owner: `consensus/leader-schedule.ts`. */
export interface LeaderSchedule {
  /** Whether the replicated state may need a change. */
  isDue: boolean;
  /** When the leader next checks its timeouts. */
  reviewAt: Instant;
}

/** Owner: `consensus/checkpoints.ts`. */
export interface CheckpointState {
  readonly checkpoint: {
    series: string;
    number: number;
    /** Records that leave the replicated state when all members have kept the next checkpoint; `undefined` if none is named. */
    covered: Set<string> | undefined;
    dueAt: Instant;
  };
}

/** The rounds of heartbeats, and the leases that they have granted. Owner: `grants/leases.ts`. */
export interface HeartbeatState {
  round: number;
  confirmedRound: number;
  leasedRound: number;
  heartbeats: number;
  unconfirmedHeartbeats: number;
  heartbeatAt: Instant;
  /** An extra round, for a follower without a lease. */
  extraRoundAt: Instant;
  /** Heartbeats that still renew the read lease, and about when the promises for it end. */
  readHeartbeats: number;
  promisesEndAt: Instant;
  /** By run, when the leases of this term end. */
  readonly leasesEndAt: Map<number, Instant>;
}

/** Owner: `grants/grant-index.ts`. */
export interface GrantIndex {
  /** By key, when a tick may be forgotten. */
  readonly ticksEndAt: Deadlines<string>;
  /** The keys of all grants other than taken ticks. */
  readonly openGrants: Set<string>;
}

/** What the next grants must respect, apart from the replicated state. Owner: `grants/next-grants.ts`. */
export interface GrantConstraints {
  /** New tokens must exceed this. */
  floor: number;
  /** The last token that a follower has brought from the other side of a split brain. */
  strangersFloor: number;
  /** Ticks of other replicated states that followers have brought. */
  offeredTicks: readonly Grant[];
}

/** Owner: `grants/try-claims.ts`. */
export interface TryState {
  /** Whether a follower may have a claim with `isTry` that is not granted. */
  hasTries: boolean;
}

/** Owner: `grants/key-weights.ts`. */
export interface EvictionHistory {
  /** By run, its latest eviction for silence, while that is recent. */
  readonly evictions: Map<number, { readonly until: Instant; readonly isRepeated: boolean }>;
}

/** Up to which version the arbiter has the replicated state's ticks. Owner: `arbiter/arbitration.ts`. */
export interface RecordProgress {
  /** The version of the swap in flight. */
  recordingVersion: number;
  /** The version of the arbiter's record. */
  recordedVersion: number;
}

/** Owner: `group/next-view.ts`. */
export interface ViewProgress {
  /** The leader admits no member before this. */
  admitsAt: Instant;
  /** By run, the version in which its weight changed. */
  readonly reweighedIn: Map<number, number>;
}

/** What the leader has published and committed. Owner: `group/leadership.ts`. */
export interface PublicationState {
  /** The first change of this term, which followers that register can use in place of a snapshot. */
  opening: ReplicatedChange | undefined;
  /** The latest committed version; 0 before the first of this term. */
  committedVersion: number;
  isPriorCommitSent: boolean;
  /** The last version that granted a tick. */
  lastTickVersion: number;
  witnesses: Witnesses;
}

/** Owner: `group/leadership-transfer.ts`. */
export interface TransferState {
  /**
   * Under `all`, the earliest time of a planned transfer of leadership. While it is set, a map
   * answers no calls, and records the updates that it has answered without a commit.
   */
  resignsAt: Instant | undefined;
}

/** What the members have told the leader. Owner: `group/leader.ts`. */
export interface LeaderRoster {
  readonly followers: Map<string, Follower>;
  /** Members of the view that have said that they do not have the ring open. */
  readonly closed: Set<string>;
  /** Before the last member leaves: the members that were asked whether they have just opened the ring. */
  finalPoll: { readonly pending: Set<string>; readonly endsAt: Instant } | undefined;
  /** Members outside the ring that have it open, and get its ticks when it ends. */
  readonly heirs: Set<string>;
}

/** A command `record`. */
export interface QueuedWrite {
  readonly id: number;
  readonly records: readonly ReplicatedRecord[];
  readonly epoch?: StateEpoch | undefined;
}

/** Owner: `group/leader.ts`. */
export interface WriteQueue {
  /** The writes that wait for the next publication. */
  readonly writes: QueuedWrite[];
  /** The ids of the writes in the publication in flight. */
  writing: number[];
}

/** All parts, as their owners see them. */
export interface LeaderParts
  extends
    TermConstants,
    LeaderSchedule,
    CheckpointState,
    HeartbeatState,
    GrantIndex,
    GrantConstraints,
    TryState,
    EvictionHistory,
    RecordProgress,
    ViewProgress,
    PublicationState,
    TransferState,
    LeaderRoster,
    WriteQueue {}

/** `Readonly` alone would still allow `Map.set` and `Array.push`. The elements of a collection keep their type. */
type ReadOnly<T> =
  T extends Map<infer Key, infer Value>
    ? ReadonlyMap<Key, Value>
    : T extends Set<infer Item>
      ? ReadonlySet<Item>
      : T extends readonly (infer Item)[]
        ? readonly Item[]
        : T extends Deadlines<string>
          ? Readonly<Pick<T, "next">>
          : T extends number
            ? T
            : { readonly [Field in keyof T]: ReadOnly<T[Field]> };

/** Read-only, so that the compiler refuses a change outside the file that owns the part. */
export type LeaderState = ReadOnly<LeaderParts>;

/** The state as the owner of `Part` sees it: only that part is writable. */
export type Owning<Part> = Omit<LeaderState, keyof Part> & Part;
