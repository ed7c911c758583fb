/**
 * Messages of agreement in sessions, each `08 6d kind [fields]`. They share the channel id of
 * messages to members.
 *
 *     candidate     canvass (pre-vote, then vote)      ──▶ ◀── status
 *     leader   announce ──▶ ◀── enrol, then wish, claim, release
 *                   publish, beat ──▶ ◀── accepted;   commit, refusal, takeOver, farewell ──▶
 *     any member    notice of a leader ──▶ ◀── noticed
 *     operator      dismiss ──▶ ◀── dismissed
 *
 * @see docs/protocols/agreement.md
 * @module
 */
import { bool, bytes, channelMessage, float64, int, list } from "../../../core/codec/index.ts";
import { optional, record, text } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { DecodeError, registeredChannel } from "../../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../../core/kernel/index.ts";
import { WHOLE_RING } from "../../../core/multicast/index.ts";
import type {
  Grant,
  ReplicatedChange,
  StateEpoch,
  StateOrigin,
  StatePosition,
  ReplicatedRecord,
} from "./replicated-state.ts";
import type { MemberProcess, ViewMember } from "./replicated-state.ts";
import { MAX_CLAIM_KEY_BYTES, MAX_CLAIMS, MAX_GRANTS, MAX_GROUP_BYTES } from "./limits.ts";

export const AGREEMENT_CHANNEL: Channel = registeredChannel("messaging");

/** The membership that a node requests in a ring. */
export interface MemberSettings {
  /** Whether it wants to be a member. Others only follow the view. */
  readonly isEligible: boolean;
  readonly weight: number;
  readonly isClosing: boolean;
  /** The latest checkpoint that its store has. */
  readonly kept?: string | undefined;
  readonly process?: MemberProcess | undefined;
  /** See `OpenRingCommand.claimsRows`. */
  readonly claimsRows?: boolean | undefined;
}

/** A request for a job, a lock or a tick. */
export interface KeyClaim {
  readonly id: number;
  /** Begins with its kind: `job:`, `lock:` or `tick:`. */
  readonly key: string;
  /** How long a tick is remembered; 0 for the others. */
  readonly ttlMs: number;
  /** A claim of the same node whose grant passes to this one, with a new token; else 0. */
  readonly replaces: number;
  /** Whether the job moves here from a member that comes later in its line. */
  readonly rebalances: boolean;
  /** Whether the leader refuses it, instead of queueing it, while another claim holds the lock. */
  readonly isTry?: boolean | undefined;
}

/** A claim as its node sends it to the leader. */
export interface ReportedClaim extends KeyClaim {
  /** Keeps its place in the queue when the leader changes. */
  readonly waitedMs: number;
  /** The token with which its work runs; 0 if it does not. */
  readonly token: number;
  /** Set for each tick. Without it, a leader of 0.6 would let the claim wait while the ring is full. */
  readonly failsIfFull?: boolean | undefined;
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
  /** Empty if the node does not have the ring open. */
  readonly rule: string;
  /** It has promised this term to the candidate. */
  readonly isVote: boolean;
  readonly position: StatePosition;
  /** If the ring is not open: 0, or the voter id of a stored state that is not ahead of the candidate's. */
  readonly voterId: number;
  /** The voter id whose replicated state it has given up. */
  readonly formerVoterId: number;
  readonly run: number;
  readonly settings: MemberSettings;
  /** Within this time, all leases end that it has helped to grant. */
  readonly leasesMs: number;
  /** The one that it follows; if the ring is not open, the last one that it knows of. */
  readonly leaderName: string;
  /** Some voters of the last view that it knows of. */
  readonly witnesses: readonly string[];
  /** Its process is so young that it may yet open the ring, with its votes on a disk. */
  readonly isStarting: boolean;
  /** With a vote, or with an arbiter: see `RingState.ticks`. */
  readonly ticks: readonly Grant[];
  /** The period for which it knows all ticks; 0 if it knows of no earlier ring. */
  readonly memoryMs: number;
  /** No token that it can know of is greater. */
  readonly floor: number;
  /** See `Witnesses.processes`. */
  readonly processes: readonly string[];
  /** Set if the node has left the ring, and has kept its replicated state. */
  readonly copy?: StoredCopy | undefined;
  /** With the attempt 0 and a ring that is not open, this is the sender's own replicated state. */
  readonly crashed?: CrashedState | undefined;
  /** The announcement that has named the witnesses. Earlier releases omit it. */
  readonly announcedIn?: HistoryTerm | undefined;
}

export type HistoryTerm = Pick<StatePosition, "historyId" | "term">;

/** The replicated state of a crashed process, on the disk of a member that has not opened the ring again. */
export interface CrashedState {
  readonly name: string;
  readonly rule: string;
  readonly position: StatePosition;
}

/** Voters with disks that have continued a ring without this node, and a term in which they did. */
export interface RingSuccessors {
  readonly term: number;
  readonly names: readonly string[];
}

/** The place of a replica's stored data in the history of its map. See `current-copy.ts`. */
export interface StoredCopy {
  readonly position: StatePosition;
  /** The id of its replicated state's epoch. */
  readonly epoch: number | undefined;
  readonly successors: RingSuccessors;
  /** For a candidate that continues this copy. A map closes before its ring, so its snapshot can lack the last records. */
  readonly records?: readonly ReplicatedRecord[] | undefined;
}

/** What members outside a ring know of its voters. */
export interface Witnesses {
  /** Some voters. While one of them is missing, the ring may continue where a node cannot see it. */
  readonly witnesses: readonly string[];
  /** For each witness, the id of its process; empty if its exit would not end its vote. */
  readonly processes: readonly string[];
  /** See `standby-voters.ts`. */
  readonly wantsVoters: boolean;
}

export const NO_WITNESSES: Witnesses = { witnesses: [], processes: [], wantsVoters: false };

/** Goes to all members, itself or as a notice, so that none bootstraps the ring again. */
export interface RingAnnouncement extends OfTerm<"announce">, Witnesses {
  readonly rule: string;
  readonly historyId: number;
  /** The last member has left the ring. */
  readonly isOver: boolean;
  /** For the ring that follows it, also under another policy. */
  readonly lastToken: number;
  /**
   * The period for which the ring knows all ticks. 0 if it knows of no earlier ring; with `isOver`,
   * 0 if `ticks` is left out.
   */
  readonly memoryMs: number;
  /** With `isOver`: the ticks that the next ring inherits. */
  readonly ticks: readonly Grant[];
}

export interface RingRegistration extends OfTerm<"enrol"> {
  readonly voterId: number;
  readonly run: number;
  readonly settings: MemberSettings;
  /** The id of its replicated state. */
  readonly id: number;
  /** See `RingState.floor` and `RingState.strangersFloor`. */
  readonly floor: number;
  readonly strangersFloor: number;
  readonly stamp: number;
  readonly claims: readonly ReportedClaim[];
  /** See `RingState.ticks`. */
  readonly ticks: readonly Grant[];
}

/** The leader that has a read lease. See `read-lease.ts`. */
export interface LeaseHolder {
  readonly run: number;
  /** Evidence of its exit names this id; empty if there is none. */
  readonly process: string;
  /** How long each promise lasts. */
  readonly graceMs: number;
}

export interface LeaseRequest {
  /** The leader's monotonic clock. */
  readonly stamp: number;
  readonly holder: LeaseHolder;
}

export interface RingHeartbeat extends OfTerm<"beat"> {
  readonly round: number;
  /** The receiver's own stamp, from which its lease counts; `undefined` if it gets none. */
  readonly stamp: number | undefined;
  /** The lease is for this replicated state. A follower that has missed it may have been evicted by it. */
  readonly version: number;
  readonly leaseMs: number;
  readonly graceMs: number;
  readonly read?: LeaseRequest | undefined;
}

export interface Accepted extends OfTerm<"accepted"> {
  readonly version: number;
  readonly round: number;
  /** The sender's monotonic clock. */
  readonly stamp: number;
  /** The stamp of a `LeaseRequest` for which the sender has made its promise. */
  readonly readStamp?: number | undefined;
}

export interface StateCommit extends OfTerm<"commit"> {
  readonly version: number;
  /** Only the view before has given its quorum, and the leader cannot wait for the new one. */
  readonly isPriorOnly: boolean;
}

export interface Publish extends OfTerm<"publish"> {
  readonly change: ReplicatedChange;
  /** The receiver completes a quorum, and gets no `commit`. See `early-commit.ts`. */
  readonly completesQuorum?: boolean | undefined;
}

type SettingsMessage = OfTerm<"wish"> & { readonly settings: MemberSettings };
type ClaimMessage = OfTerm<"claim"> & { readonly claim: ReportedClaim };
type Release = OfTerm<"release"> & { readonly id: number };

/** The lock of a claim with `isTry` is held, or the ring has no room for a tick. */
type Refusal = OfTerm<"refusal"> & { readonly id: number };

/** What a follower sends its leader. */
export type FollowerMessage =
  | RingRegistration
  | SettingsMessage
  | ClaimMessage
  | Release
  | Accepted;
/** What a leader sends its followers. */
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
  /** Whether a view that it knows has the name. */
  readonly isKnown: boolean;
}

/** An announcement as other members pass it on. */
export interface Notice extends Witnesses {
  readonly ring: string;
  readonly term: number;
  readonly historyId: number;
  readonly leaderName: string;
  /** Orders the notices of one leader, which can overtake each other. */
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
  /** Of the ring places of the members that have the notice. */
  readonly sum: number;
}

export type AgreementMessage = RingMessage | Dismiss | Dismissed | NoticeMulticast | NoticeAck;

/** What a voter keeps on its disk. */
export interface VoterState extends OfTerm<"voterState"> {
  readonly rule: string;
  readonly voterId: number;
  readonly formerVoterId: number;
  readonly floor: number;
  readonly replicated: ReplicatedChange | undefined;
  readonly ticks: readonly Grant[];
  /** A leader whose read lease may rest on this voter. */
  readonly promisedTo?: LeaseHolder | undefined;
  readonly recordedAtMs: number;
  /** From an announcement that came after the node had left. */
  readonly successors?: RingSuccessors | undefined;
  /** See `AcceptorState.mayBeAwaited`. */
  readonly mayBeAwaited?: boolean | undefined;
}

/**
 * Members in a list of a ring. A message with more is dropped. The limit is far above any real
 * ring.
 */
const MAX_MEMBERS = 65_536;
/**
 * Records in a message about a ring's replicated state. A message with more is dropped. The limit
 * is far above the size of a full state.
 */
const MAX_RECORDS: number = 1 << 22;
const RECORD_BYTES: number = 64 << 20;

/**
 * The largest term, version or token that is accepted from a peer. It leaves room for 2⁴⁰
 * increments within the safe integers.
 */
const MAX_COUNT: number = Number.MAX_SAFE_INTEGER - 0x100_0000_0000;

const count = int(0, MAX_COUNT);
/** NaN would differ from itself, so the leader would publish it for ever. */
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
    failsIfFull: optional(bool()),
  },
  2,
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
const entry = record<ReplicatedRecord>({ key: text(RECORD_BYTES), value: bytes(RECORD_BYTES) });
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
    grants: list(grant, MAX_GRANTS),
    released: list(key, MAX_GRANTS),
    records: list(entry, MAX_RECORDS),
    lastToken: count,
    elders: names,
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
      crashed: optional(record<CrashedState>({ name, rule, position })),
      announcedIn: optional(record<HistoryTerm>({ historyId: count, term: count })),
    },
    undefined,
    1,
  ),
  channelMessage<RingAnnouncement>(channel, 34, "announce", {
    ...head,
    rule,
    historyId: count,
    witnesses: names,
    isOver: bool(),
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
  channelMessage<RingHeartbeat>(channel, 41, "beat", {
    ...head,
    round: count,
    stamp: optional(float64()),
    version: count,
    leaseMs: count,
    graceMs: count,
    read: optional(record<LeaseRequest>({ stamp: float64(), holder })),
  }),
  channelMessage<Accepted>(channel, 42, "accepted", {
    ...head,
    version: count,
    round: count,
    stamp: float64(),
    readStamp: optional(float64()),
  }),
  channelMessage<OfTerm<"takeOver">>(channel, 43, "takeOver", head),
  channelMessage<OfTerm<"farewell">>(channel, 44, "farewell", head),
  channelMessage<Dismiss>(channel, 45, "dismiss", { id: count, name }),
  channelMessage<Dismissed>(channel, 46, "dismissed", { id: count, isKnown: bool() }),
  channelMessage<Refusal>(channel, 47, "refusal", { ...head, id: count }),
  // The directory has the kinds 48 to 53.
  channelMessage<NoticeMulticast>(channel, 54, "notice", { id: count, reach: place, notice }),
  channelMessage<NoticeAck>(channel, 55, "noticed", { id: count, sum: place }),
];

/** Never sent. Its kind is the version of the file's format. */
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
    ticks: list(grant, MAX_GRANTS),
    promisedTo: optional(holder),
    recordedAtMs: count,
    successors: optional(successors),
    mayBeAwaited: optional(bool()),
  },
);
