/**
 * The state of a leader during its term, as plain data.
 *
 * The state consists of parts. `LeaderState` is read-only, including its collections. Each part has
 * one owner, which is the only file that uses `Owning` with that part.
 * @module
 */
import type { Instant, Deadlines } from "../../../core/kernel/index.ts";
import { ClaimTable } from "./claim-table.ts";
import type { KeyClaim, MemberSettings, Witnesses } from "./wire.ts";
import type { Grant, ReplicatedChange, StateEpoch, ReplicatedRecord } from "./replicated-state.ts";

/** The leader's copy of a claim. */
export interface QueuedClaim extends KeyClaim {
  /**
   * For a claim with `isTry`, the heartbeat round that the lock's holder must answer, and the
   * deadline for that answer.
   */
  check?: { readonly round: number; readonly endsAt: Instant };
  readonly since: Instant;
  token: number;
}

/** A timestamp from a follower's clock, and the time when the leader received it. */
interface Stamp {
  readonly stamp: number;
  readonly at: Instant;
}

export interface Follower {
  readonly name: string;
  readonly voterId: number;
  readonly run: number;
  settings: MemberSettings;
  /** The latest version and the latest round of this term that the follower has acknowledged. */
  version: number;
  round: number;
  missedHeartbeats: number;
  /** The latest version that the follower may commit by itself. See `early-commit.ts`. */
  earlyVersion?: number;
  latest: Stamp;
  /** The timestamps that become a lease when a quorum has answered their `round`, oldest first. */
  readonly offers: (Stamp & { readonly round: number })[];
  /** The timestamp of a granted lease, which the next heartbeat delivers. */
  granted: number | undefined;
  /**
   * The time when the leader sent the latest heartbeat for which this follower has made a promise.
   */
  readStamp: number;
  readonly claims: ClaimTable<QueuedClaim>;
}

/** The values that are fixed at the election. */
interface TermConstants {
  readonly electedAt: Instant;
  /**
   * The leader grants no job or lock before this time, because a lost commit may have granted it to
   * another member.
   */
  readonly grantsAt: Instant;
  /** The time by which all leases of earlier terms have expired. */
  readonly inheritedEndAt: Instant;
}

/** The schedule of the leader's work. Owner: `consensus/leader-schedule.ts`. */
export interface LeaderSchedule {
  /** Whether the replicated state may need a change. */
  isDue: boolean;
  /** The time when the leader next checks its timeouts. */
  reviewAt: Instant;
}

/** Owner: `consensus/checkpoints.ts`. */
export interface CheckpointState {
  readonly checkpoint: {
    series: string;
    number: number;
    /**
     * The keys of the records that are removed from the replicated state when all members have
     * stored the next checkpoint. It is `undefined` if no checkpoint is pending.
     */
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
  /** The heartbeats since the last confirmed round. After a slow election, it starts below zero. */
  unconfirmedHeartbeats: number;
  heartbeatAt: Instant;
  /** The time of an extra round for a follower that has no lease. */
  extraRoundAt: Instant;
  /**
   * The number of further heartbeats that renew the read lease. `promisesEndAt` is the approximate
   * time when the voters' promises for that lease expire.
   */
  readHeartbeats: number;
  promisesEndAt: Instant;
  /** The expiry time of each lease of this term, keyed by the member's `run` id. */
  readonly leasesEndAt: Map<number, Instant>;
}

/** Owner: `grants/grant-index.ts`. */
export interface GrantIndex {
  /** The time when each tick expires, indexed by the tick's key. */
  readonly ticksEndAt: Deadlines<string>;
  /** The earlier time from which a full ring may forget each lasting tick. */
  readonly ticksExpendableAt: Deadlines<string>;
  /** How long an expired tick waits for another change to remove it: the shortest `ttlMs`. */
  tickGraceMs: number;
  /** The keys of the granted jobs, and of the granted ticks that are not taken yet. */
  readonly openGrants: Set<string>;
  /** The keys of the granted locks. */
  readonly heldLocks: Set<string>;
}

/** Owner: `grants/deferred-releases.ts`. */
export interface DeferredReleases {
  /** The locks and ticks that their holders have released, but whose grants are unchanged. */
  readonly releasedKeys: Set<string>;
  /** The time when these releases are published, unless another change comes first. */
  releasesAt: Instant;
  /** A claim that arrives before this time closely follows a release. */
  busyUntil: Instant;
  /** Whether the latest claim has closely followed a release. */
  isBusy: boolean;
}

/** Owner: `grants/due-locks.ts`. */
export interface DueLocks {
  /** The keys of the locks whose grants may need a change. */
  dueLocks: Set<string>;
  /**
   * The `run` ids of the view for which all other locks were last reviewed. The id of a member that
   * could not get grants is negated.
   */
  reviewedView: readonly number[];
}

/**
 * The constraints on the next grants that are not part of the replicated state. Owner:
 * `grants/next-grants.ts`.
 */
export interface GrantConstraints {
  /** New tokens must exceed this value. */
  floor: number;
  /** The last token that a follower has brought from the other side of a split brain. */
  strangersFloor: number;
  /** The ticks that followers have brought from other replicated states. */
  offeredTicks: readonly Grant[];
}

/** Owner: `grants/try-claims.ts`. */
export interface TryState {
  /** The keys for which a follower may have a claim with `isTry` that is not granted. */
  triedKeys: Set<string>;
}

/** Owner: `grants/key-weights.ts`. */
export interface EvictionHistory {
  /** The latest recent eviction of each silent member, keyed by the member's `run` id. */
  readonly evictions: Map<number, { readonly until: Instant; readonly isRepeated: boolean }>;
}

/**
 * Tracks the version up to which the arbiter has the ticks of the replicated state. Owner:
 * `arbiter/arbitration.ts`.
 */
export interface RecordProgress {
  /** The version of the replicated state whose ticks the swap in flight writes. */
  recordingVersion: number;
  /** The version of the replicated state whose ticks the arbiter's record contains. */
  recordedVersion: number;
}

/** Owner: `group/next-view.ts`. */
export interface ViewProgress {
  /** The leader admits no member before this time. */
  admitsAt: Instant;
  /** The version in which each member's weight changed, keyed by the member's `run` id. */
  readonly reweighedIn: Map<number, number>;
}

/** What the leader has published and committed. Owner: `group/leadership.ts`. */
export interface PublicationState {
  /**
   * The first change of this term. A follower that registers may get this change instead of a full
   * snapshot.
   */
  opening: ReplicatedChange | undefined;
  /** The latest committed version, or 0 before the first commit of this term. */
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

/** The information that the members have reported to the leader. Owner: `group/leader.ts`. */
export interface LeaderRoster {
  readonly followers: Map<string, Follower>;
  /** The members of the view that have reported that they do not have the ring open. */
  readonly closed: Set<string>;
  /**
   * The poll before the last member leaves, which asks the other members whether they have just
   * opened the ring.
   */
  finalPoll: { readonly pending: Set<string>; readonly endsAt: Instant } | undefined;
  /**
   * The members outside the view that have the ring open. They inherit the ring's ticks when it
   * ends.
   */
  readonly heirs: Set<string>;
}

/** A queued `record` command. */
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

/** All parts of the leader's state, in their writable form. */
export interface LeaderParts
  extends
    TermConstants,
    LeaderSchedule,
    CheckpointState,
    HeartbeatState,
    GrantIndex,
    DueLocks,
    DeferredReleases,
    GrantConstraints,
    TryState,
    EvictionHistory,
    RecordProgress,
    ViewProgress,
    PublicationState,
    TransferState,
    LeaderRoster,
    WriteQueue {}

/**
 * `Readonly` alone would still allow `Map.set` and `Array.push`. The elements of a collection keep
 * their type.
 */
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

/**
 * The leader's state. It is read-only, so that the compiler rejects a change outside the file that
 * owns the part.
 */
export type LeaderState = ReadOnly<LeaderParts>;

/** The state as the owner of `Part` sees it: only that part is writable. */
export type Owning<Part> = Omit<LeaderState, keyof Part> & Part;
