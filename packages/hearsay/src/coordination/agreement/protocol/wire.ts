/**
 * The messages of the agreement protocol. They travel in sessions, each encoded as
 * `08 6d kind [fields]`, and share a channel id with the messages to members.
 *
 *     candidate     canvass (pre-vote, then vote) ──▶ ◀── status
 *     leader        announce ──▶ ◀── enrol, then wish, claim, release
 *                   publish, heartbeat ──▶ ◀── accepted;   commit, refusal, takeOver, farewell ──▶
 *                   heartbeats of several rings ──▶ ◀── answers
 *     any member    notice of a leader ──▶ ◀── noticed
 *                   dormant ──▶
 *                   ticks ──▶
 *     operator      dismiss ──▶ ◀── dismissed
 *
 * @see docs/protocols/agreement.md
 * @module
 */
import { bool, bytes, channelMessage, float64, int, list } from "../../../core/codec/index.ts";
import { optional, record, text } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { DecodeError, registeredChannel, Slab } from "../../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../../core/kernel/index.ts";
import { WHOLE_RING } from "../../../core/multicast/index.ts";
import { blockList } from "./block-list.ts";
import type {
  Grant,
  ReplicatedChange,
  StateEpoch,
  StateOrigin,
  StatePosition,
  ReplicatedRecord,
} from "./replicated-state.ts";
import type { MemberProcess, ViewMember } from "./replicated-state.ts";
import {
  MAX_BUNDLED,
  MAX_CLAIM_KEY_BYTES,
  MAX_CLAIMS,
  MAX_GRANTS,
  MAX_GROUP_BYTES,
} from "./limits.ts";

export const AGREEMENT_CHANNEL: Channel = registeredChannel("messaging");

/** The membership that a node requests in a ring. */
export interface MemberSettings {
  /** Whether the node wants to be a member. A node that is not eligible only follows the view. */
  readonly isEligible: boolean;
  readonly weight: number;
  readonly isClosing: boolean;
  /** The latest checkpoint that the node's store contains. */
  readonly kept?: string | undefined;
  readonly process?: MemberProcess | undefined;
  /** See `OpenRingCommand.claimsRows`. */
  readonly claimsRows?: boolean | undefined;
}

/** A request for a job, a lock or a tick. */
export interface KeyClaim {
  readonly id: number;
  /** The key, which starts with the kind of the claim: `job:`, `lock:` or `tick:`. */
  readonly key: string;
  /**
   * For a tick, the time to live that determines how long it is remembered. It is 0 for jobs and
   * locks.
   */
  readonly ttlMs: number;
  /**
   * The id of a claim of the same node whose grant passes to this claim with a new token, or 0 if
   * there is none.
   */
  readonly replaces: number;
  /**
   * Whether the job moves to this node from a member that comes later in the job's rendezvous
   * order.
   */
  readonly rebalances: boolean;
  /**
   * Whether the leader refuses the claim, instead of queueing it, while another claim holds the
   * lock.
   */
  readonly isTry?: boolean | undefined;
}

/** A claim as its node sends it to the leader. */
export interface ReportedClaim extends KeyClaim {
  /**
   * The time for which the claim has waited, which preserves its place in the queue when the leader
   * changes.
   */
  readonly waitedMs: number;
  /** The token with which the claim's work is running, or 0 if the work is not running. */
  readonly token: number;
}

interface OfRing<Type extends string> {
  readonly type: Type;
  readonly ring: string;
}

interface OfTerm<Type extends string> extends OfRing<Type> {
  readonly term: number;
}

/** Raft's RequestVote. With the term 0 it is a pre-vote, and binds no voter. */
export interface VoteRequest extends OfTerm<"canvass"> {
  readonly attempt: number;
  readonly rule: string;
  readonly position: StatePosition;
}

export interface RingStatus extends OfTerm<"status"> {
  readonly attempt: number;
  /** The ring's policy, or an empty string if the sender does not have the ring open. */
  readonly rule: string;
  /** Whether the sender has voted for the candidate in this term. */
  readonly isVote: boolean;
  readonly position: StatePosition;
  /**
   * The sender's voter id. If the ring is not open, this is 0, or the voter id of a stored state
   * that is not ahead of the candidate's state.
   */
  readonly voterId: number;
  /** The voter id that the sender had before it discarded its replicated state. */
  readonly formerVoterId: number;
  readonly run: number;
  readonly settings: MemberSettings;
  /** The time within which all leases that the sender has helped to grant will expire. */
  readonly leasesMs: number;
  /**
   * The leader that the sender follows or, if the ring is not open, the last leader that the sender
   * knows of.
   */
  readonly leaderName: string;
  /** Some voters of the last view that the sender knows of. */
  readonly witnesses: readonly string[];
  /**
   * Whether the sender started so recently that it may still open the ring, with votes from its
   * disk.
   */
  readonly isStarting: boolean;
  /**
   * The inherited ticks, which are sent only with a vote or in a ring with an arbiter: see
   * `RingState.ticks`. If the ring is not open, these are the sender's kept ticks.
   */
  readonly ticks: readonly Grant[];
  /** The period for which the sender knows all ticks, or 0 if it knows of no earlier ring. */
  readonly memoryMs: number;
  /** An upper bound of all tokens that the sender can know of. */
  readonly floor: number;
  /** See `Witnesses.processes`. */
  readonly processes: readonly string[];
  /**
   * The sender's stored copy, if the sender has left the ring and has kept its replicated state.
   */
  readonly copy?: StoredCopy | undefined;
  /**
   * A state for which candidates must wait. If `attempt` is 0, this is the sender's own replicated
   * state.
   */
  readonly offline?: OfflineState | undefined;
  /** The history id and term of the announcement that named the witnesses, if there was one. */
  readonly announcedIn?: HistoryTerm | undefined;
  /** The lost seeds whose side may be the majority. See `ClusterState.outvotingSeeds`. */
  readonly lostSeeds?: readonly string[] | undefined;
  /** The silent members that were the majority of the cluster. See `lost-majority.ts`. */
  readonly lostMajority?: readonly string[] | undefined;
  /** The members that have recently become suspect or returned, which a candidate may not know. */
  readonly suspects?: readonly string[] | undefined;
}

/** Says that the sender has the ring open, and knows of no leader. See `dormant-peers.ts`. */
export interface DormantRing extends OfTerm<"dormant"> {
  /** The sender and the listed members that it knows, sorted by name. Empty in a large cluster. */
  readonly roster: readonly string[];
  /** Whether the sender lacks the receiver's roster. */
  readonly wantsReply: boolean;
}

export type HistoryTerm = Pick<StatePosition, "historyId" | "term">;

/**
 * A replicated state on the disk of a member that does not have the ring open, because its process
 * has crashed or because it was the ring's last member.
 */
export interface OfflineState {
  readonly name: string;
  readonly rule: string;
  readonly position: StatePosition;
}

/**
 * The voters with disks that have continued a ring without this node, and a term in which they did
 * so.
 */
export interface RingSuccessors {
  readonly term: number;
  readonly names: readonly string[];
}

/** The position of a replica's stored data in the history of its map. See `current-copy.ts`. */
export interface StoredCopy {
  readonly position: StatePosition;
  /** The epoch id of the copy's replicated state. */
  readonly epoch: number | undefined;
  readonly successors: RingSuccessors;
  /**
   * The records of the copy's replicated state, for a candidate that continues this copy. They are
   * needed because a map closes before its ring, so its snapshot can lack the last records.
   */
  readonly records?: readonly ReplicatedRecord[] | undefined;
}

/** What members outside a ring know of its voters. */
export interface Witnesses {
  /**
   * The names of some voters. While one of them is missing, the ring may still be running somewhere
   * that a node cannot reach.
   */
  readonly witnesses: readonly string[];
  /**
   * The process id of each witness, or an empty string if the exit of that process would not end
   * its vote.
   */
  readonly processes: readonly string[];
  /** See `standby-voters.ts`. */
  readonly wantsVoters: boolean;
}

export const NO_WITNESSES: Witnesses = { witnesses: [], processes: [], wantsVoters: false };

/**
 * A leader's announcement. It goes to all members, directly or as a notice, so that no member
 * bootstraps the ring again.
 */
export interface RingAnnouncement extends OfTerm<"announce">, Witnesses {
  readonly rule: string;
  readonly historyId: number;
  /** Whether the ring has ended because its last member has left. */
  readonly hasEnded: boolean;
  /**
   * The last fencing token, which the next ring with this name inherits even under another policy.
   */
  readonly lastToken: number;
  /**
   * The period for which the ring knows all ticks. It is 0 if the ring knows of no earlier ring or,
   * with `hasEnded`, if `ticks` is omitted.
   */
  readonly memoryMs: number;
  /** The ticks that the next ring inherits. They are sent only with `hasEnded`. */
  readonly ticks: readonly Grant[];
}

export interface RingRegistration extends OfTerm<"enrol"> {
  readonly voterId: number;
  readonly run: number;
  readonly settings: MemberSettings;
  /** The id of the sender's replicated state. */
  readonly id: number;
  /** See `RingState.floor` and `RingState.strangersFloor`. */
  readonly floor: number;
  readonly strangersFloor: number;
  readonly stamp: number;
  readonly claims: readonly ReportedClaim[];
  /** See `RingState.ticks`. */
  readonly ticks: readonly Grant[];
  /** Always true, because a leader of 0.9 otherwise sends a heartbeat for each ring. */
  readonly readsBundles?: boolean | undefined;
}

/** The leader that has a read lease. See `read-lease.ts`. */
export interface LeaseHolder {
  readonly run: number;
  /**
   * The id by which evidence of an exit identifies the leader's process, or an empty string if the
   * process has no id.
   */
  readonly process: string;
  /** How long each promise lasts. */
  readonly graceMs: number;
}

export interface LeaseRequest {
  /** A timestamp from the leader's monotonic clock. */
  readonly stamp: number;
  readonly holder: LeaseHolder;
}

export interface RingHeartbeat extends OfTerm<"heartbeat"> {
  readonly round: number;
  /**
   * The receiver's own timestamp, from which its lease counts, or `undefined` if the heartbeat
   * grants no lease.
   */
  readonly stamp: number | undefined;
  /**
   * The version of the replicated state for which the lease is valid. A follower that has missed
   * this version must not use the lease, because the version may have evicted the follower.
   */
  readonly version: number;
  readonly leaseMs: number;
  readonly graceMs: number;
  readonly read?: LeaseRequest | undefined;
}

export interface Accepted extends OfTerm<"accepted"> {
  readonly version: number;
  readonly round: number;
  /** A timestamp from the sender's monotonic clock. */
  readonly stamp: number;
  /** The timestamp of the `LeaseRequest` for which the sender has made its promise. */
  readonly readStamp?: number | undefined;
}

export interface StateCommit extends OfTerm<"commit"> {
  readonly version: number;
  /**
   * Whether only a quorum of the previous view has accepted the change, and the leader cannot wait
   * for the new view.
   */
  readonly isPriorOnly: boolean;
}

export interface Publish extends OfTerm<"publish"> {
  readonly change: ReplicatedChange;
  /**
   * Whether the receiver completes a quorum, and therefore gets no `commit` message. See
   * `early-commit.ts`.
   */
  readonly completesQuorum?: boolean | undefined;
}

type SettingsMessage = OfTerm<"wish"> & { readonly settings: MemberSettings };
type ClaimMessage = OfTerm<"claim"> & { readonly claim: ReportedClaim };
type Release = OfTerm<"release"> & { readonly id: number };

/**
 * Refuses a claim, because it has `isTry` and the lock is held, or because the ring has no capacity
 * for another tick.
 */
type Refusal = OfTerm<"refusal"> & { readonly id: number };

/** The messages that a follower sends to its leader. */
export type FollowerMessage =
  | RingRegistration
  | SettingsMessage
  | ClaimMessage
  | Release
  | Accepted;
/** The messages that a leader sends to its followers. */
export type LeaderMessage =
  | Publish
  | StateCommit
  | RingHeartbeat
  | Refusal
  | OfTerm<"takeOver">
  | OfTerm<"farewell">;
export type RingMessage =
  | VoteRequest
  | RingStatus
  | RingAnnouncement
  | DormantRing
  | FollowerMessage
  | LeaderMessage;

interface Dismiss {
  readonly type: "dismiss";
  readonly id: number;
  readonly name: string;
}

interface Dismissed {
  readonly type: "dismissed";
  readonly id: number;
  /** Whether any view that the sender knows contains the dismissed member. */
  readonly isKnown: boolean;
}

/** An announcement in the form in which other members relay it. */
export interface Notice extends Witnesses {
  readonly ring: string;
  readonly term: number;
  readonly historyId: number;
  readonly leaderName: string;
  /**
   * A sequence number that orders the notices of one leader, because they can arrive out of order.
   */
  readonly serial: number;
  readonly rule: string;
}

export interface NoticeMulticast {
  readonly type: "notice";
  readonly id: number;
  readonly reach: number;
  readonly notice: Notice;
}

export interface NoticeAck {
  readonly type: "noticed";
  readonly id: number;
  /**
   * A checksum: the sum of the hash ring positions of the members that have received the notice.
   */
  readonly sum: number;
}

/** The ticks of an ended ring, from a node that leaves the cluster. See `kept-ticks.ts`. */
export interface TickTransfer extends OfRing<"ticks"> {
  readonly ticks: readonly Grant[];
  /** The time until the last of the ticks expires. */
  readonly forMs: number;
}

interface BundleOf<Type extends string, Part> {
  readonly type: Type;
  readonly parts: readonly Omit<Part, "type">[];
}

/** Messages of several rings to the same member. See `bundler.ts`. */
export type Bundle = BundleOf<"heartbeats", RingHeartbeat> | BundleOf<"answers", Accepted>;

export type AgreementMessage =
  | RingMessage
  | Bundle
  | TickTransfer
  | Dismiss
  | Dismissed
  | NoticeMulticast
  | NoticeAck;

/** The state that a voter stores on its disk. */
export interface VoterState extends OfTerm<"voterState"> {
  readonly rule: string;
  readonly voterId: number;
  readonly formerVoterId: number;
  readonly floor: number;
  readonly replicated: ReplicatedChange | undefined;
  readonly ticks: readonly Grant[];
  /** The leader whose read lease may depend on this voter. */
  readonly promisedTo?: LeaseHolder | undefined;
  readonly recordedAtMs: number;
  /** The successors from an announcement that arrived after the node had left the ring. */
  readonly successors?: RingSuccessors | undefined;
  /** See `AcceptorState.mayBeAwaited`. */
  readonly mayBeAwaited?: boolean | undefined;
}

/**
 * The maximum number of members in any list in a ring's messages. A message with more members is
 * dropped. The limit is far above the size of any real ring.
 */
const MAX_MEMBERS = 65_536;
/**
 * The maximum number of records in a message about a ring's replicated state. A message with more
 * records is dropped. The limit is far above the size of a full state.
 */
const MAX_RECORDS: number = 1 << 22;
const RECORD_BYTES: number = 64 << 20;

/**
 * The largest term, version or token that is accepted from a peer. It leaves room for 2⁴⁰
 * increments within the safe integers.
 */
const MAX_COUNT: number = Number.MAX_SAFE_INTEGER - 0x100_0000_0000;

const count = int(0, MAX_COUNT);
/**
 * Reject NaN, because it differs from itself, so the leader would publish it as a change forever.
 */
const weight: Field<number> = {
  ...float64(),
  read(reader) {
    const value = float64().read(reader);
    if (value >= 0 && value < Infinity) return value;
    throw new DecodeError("outOfRange", `weight ${value} is negative or not finite`);
  },
};
const name = text(1024);
const rule = text(16);
const names = list(name, MAX_MEMBERS);
const key = text(MAX_CLAIM_KEY_BYTES + "lock:".length);
const ring = text(MAX_GROUP_BYTES);
const head = { ring, term: count };

const process = optional(
  record<MemberProcess>({ id: name, hasDisk: bool(), hasExternalWork: bool() }),
);
const settings = record<MemberSettings>(
  {
    isEligible: bool(),
    weight,
    isClosing: bool(),
    kept: optional(text(64)),
    process,
    claimsRows: optional(bool()),
  },
  3,
);
const position = record<StatePosition>({
  historyId: count,
  term: count,
  version: count,
  id: count,
});
const claim = record<ReportedClaim>(
  {
    id: count,
    key,
    ttlMs: count,
    replaces: count,
    rebalances: bool(),
    waitedMs: count,
    token: count,
    isTry: optional(bool()),
  },
  1,
);
const member = record<ViewMember>(
  { name, voterId: count, run: count, weight, settledWeight: weight, isVoter: bool(), process },
  1,
);
const grant = record<Grant>(
  {
    key,
    run: count,
    claim: count,
    token: count,
    ttlMs: count,
    isRecalled: bool(),
    isTaken: bool(),
    grantedAtMs: optional(count),
  },
  1,
);
const grants = blockList(grant, MAX_GRANTS);
const entry = record<ReplicatedRecord>({
  key: text(RECORD_BYTES),
  // The slab is small, because a few records can stay in a replicated state.
  value: bytes(RECORD_BYTES, new Slab(4096)),
});
const epoch = record<StateEpoch>(
  { id: count, adopts: text(16), checkpoint: optional(text(64)), mergedIn: optional(count) },
  1,
);
const successors = record<RingSuccessors>({ term: count, names });
const change = record<ReplicatedChange>(
  {
    position,
    baseId: count,
    prior: optional(list(member, MAX_MEMBERS)),
    members: list(member, MAX_MEMBERS),
    removed: list(count, MAX_MEMBERS),
    grants,
    released: list(key, MAX_GRANTS),
    records: list(entry, MAX_RECORDS),
    lastToken: count,
    reserved: names,
    epoch: optional(epoch),
    origin: optional(record<StateOrigin>({ position, term: count })),
  },
  2,
);

const notice = record<Notice>({
  ...head,
  historyId: count,
  leaderName: name,
  serial: count,
  rule,
  witnesses: names,
  processes: names,
  wantsVoters: bool(),
});
const holder = record<LeaseHolder>({ run: count, process: name, graceMs: count });
const place = int(0, WHOLE_RING);
const heartbeat = {
  ...head,
  round: count,
  stamp: optional(float64()),
  version: count,
  leaseMs: count,
  graceMs: count,
  read: optional(record<LeaseRequest>({ stamp: float64(), holder })),
};
const accepted = {
  ...head,
  version: count,
  round: count,
  stamp: float64(),
  readStamp: optional(float64()),
};

const channel = AGREEMENT_CHANNEL;

export const AGREEMENT_MESSAGES: readonly MessageType<AgreementMessage>[] = [
  channelMessage<VoteRequest>(channel, 32, "canvass", { ...head, attempt: count, rule, position }),
  channelMessage<RingStatus>(
    channel,
    33,
    "status",
    {
      ...head,
      attempt: count,
      rule,
      isVote: bool(),
      position,
      voterId: count,
      formerVoterId: count,
      run: count,
      settings,
      leasesMs: count,
      leaderName: name,
      witnesses: names,
      isStarting: bool(),
      ticks: list(grant, MAX_GRANTS),
      memoryMs: count,
      floor: count,
      processes: names,
      copy: optional(
        record<StoredCopy>({
          position,
          epoch: optional(count),
          successors,
          records: optional(list(entry, MAX_RECORDS)),
        }),
      ),
      offline: optional(record<OfflineState>({ name, rule, position })),
      announcedIn: optional(record<HistoryTerm>({ historyId: count, term: count })),
      lostSeeds: optional(names),
      lostMajority: optional(names),
      suspects: optional(names),
    },
    undefined,
    4,
  ),
  channelMessage<RingAnnouncement>(channel, 34, "announce", {
    ...head,
    rule,
    historyId: count,
    witnesses: names,
    hasEnded: bool(),
    lastToken: count,
    processes: names,
    memoryMs: count,
    ticks: list(grant, MAX_GRANTS),
    wantsVoters: bool(),
  }),
  channelMessage<RingRegistration>(channel, 35, "enrol", {
    ...head,
    voterId: count,
    run: count,
    settings,
    id: count,
    floor: count,
    strangersFloor: count,
    stamp: float64(),
    claims: list(claim, MAX_CLAIMS),
    ticks: list(grant, MAX_GRANTS),
    readsBundles: optional(bool()),
  }),
  channelMessage<SettingsMessage>(channel, 36, "wish", { ...head, settings }),
  channelMessage<ClaimMessage>(channel, 37, "claim", { ...head, claim }),
  channelMessage<Release>(channel, 38, "release", { ...head, id: count }),
  channelMessage<Publish>(channel, 39, "publish", {
    ...head,
    change,
    completesQuorum: optional(bool()),
  }),
  channelMessage<StateCommit>(channel, 40, "commit", {
    ...head,
    version: count,
    isPriorOnly: bool(),
  }),
  channelMessage<RingHeartbeat>(channel, 41, "heartbeat", heartbeat),
  channelMessage<Accepted>(channel, 42, "accepted", accepted),
  channelMessage<OfTerm<"takeOver">>(channel, 43, "takeOver", head),
  channelMessage<OfTerm<"farewell">>(channel, 44, "farewell", head),
  channelMessage<Dismiss>(channel, 45, "dismiss", { id: count, name }),
  channelMessage<Dismissed>(channel, 46, "dismissed", { id: count, isKnown: bool() }),
  channelMessage<Refusal>(channel, 47, "refusal", { ...head, id: count }),
  // The directory uses the kinds 48 to 53.
  channelMessage<NoticeMulticast>(channel, 54, "notice", { id: count, reach: place, notice }),
  channelMessage<NoticeAck>(channel, 55, "noticed", { id: count, sum: place }),
  channelMessage<DormantRing>(channel, 56, "dormant", {
    ...head,
    roster: names,
    wantsReply: bool(),
  }),
  channelMessage<TickTransfer>(channel, 57, "ticks", {
    ring,
    ticks: list(grant, MAX_GRANTS),
    forMs: count,
  }),
  channelMessage<BundleOf<"heartbeats", RingHeartbeat>>(channel, 58, "heartbeats", {
    parts: list(record<Omit<RingHeartbeat, "type">>(heartbeat), MAX_BUNDLED),
  }),
  channelMessage<BundleOf<"answers", Accepted>>(channel, 59, "answers", {
    parts: list(record<Omit<Accepted, "type">>(accepted), MAX_BUNDLED),
  }),
];

/**
 * The encoding of a vote file. It is never sent as a message, and its kind is the version of the
 * file format.
 */
export const VOTER_STATE: MessageType<VoterState> = channelMessage<VoterState>(
  channel,
  1,
  "voterState",
  {
    ...head,
    rule,
    voterId: count,
    formerVoterId: count,
    floor: count,
    replicated: optional(change),
    ticks: grants,
    promisedTo: optional(holder),
    recordedAtMs: count,
    successors: optional(successors),
    mayBeAwaited: optional(bool()),
  },
);
