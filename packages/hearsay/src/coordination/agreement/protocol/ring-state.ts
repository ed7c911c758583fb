/**
 * A node's complete state for one ring, as plain data, and the context (`RingStep`) in which one
 * input changes that state.
 *
 * The state consists of parts. Each part has one owner, which is the only file that uses the part's
 * writable type.
 * @module
 */
import { LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { Address, Instant, Rng } from "../../../core/kernel/index.ts";
import type { OpenRingCommand, RingEvent } from "./events.ts";
import { NO_POSITION, ringKindOf } from "./replicated-state.ts";
import type {
  Grant,
  ReplicatedState,
  StatePosition,
  ViewMember,
  RingKind,
} from "./replicated-state.ts";
import type { QuorumRule } from "./quorums.ts";
import type { ClusterState } from "./cluster-state.ts";
import { ClaimTable } from "./claim-table.ts";
import type { AgreementTiming } from "./timing.ts";
import type {
  KeyClaim,
  LeaseHolder,
  RingMessage,
  RingStatus,
  RingSuccessors,
  MemberSettings,
} from "./wire.ts";
import type { LeaderState } from "./leader-state.ts";

/** The reason why discovery's list, or the list of seeds, forbids a bootstrap or a recovery. */
export type ListObstacle =
  | { readonly type: "noList" | "staleList" }
  | {
      readonly type: "unanswered" | "silentSeeds";
      readonly addresses: readonly Address[];
      /** The lost seeds, or the members of a lost majority, that cause the obstacle. */
      readonly lost?: readonly string[];
    };

/**
 * The node's role. `roles.ts` has the transitions. The fields of the other roles read as
 * `undefined`.
 */
type RingRole = Readonly<
  | { type: "leaderless"; leader?: never; election?: never; lead?: never }
  | { type: "candidate"; election: Election; leader?: never; lead?: never }
  | { type: "follower"; leader: string; election?: never; lead?: never }
  // `leader` is set to this node's name as soon as the first replicated state of the term is on
  // disk.
  | { type: "leader"; lead: LeaderState; leader?: string; election?: never }
>;

/**
 * The state of one ring. It is read-only, so that the compiler rejects an assignment outside the
 * file that owns the part.
 */
export interface RingState
  extends
    Readonly<RingSettings>,
    Readonly<RoleState>,
    Readonly<AcceptorState>,
    Readonly<CampaignState>,
    Readonly<RecoveryFindings>,
    Readonly<LaterStateFields>,
    Readonly<FollowerLeases>,
    Readonly<OwnRequests>,
    Readonly<TokenFloors>,
    Readonly<InheritedTicks> {
  readonly name: string;
  readonly kind: RingKind;
  readonly rule: QuorumRule;
  readonly run: number;
  /** The wall clock time at which the monotonic clock was 0. */
  readonly wallOrigin: number;
  /** Owner: `arbiter/`. */
  readonly arbitration: Arbitration;
  /** Owner: `recovery/dormant-peers.ts`. */
  readonly rosters: Rosters;
  /** Owner: `group/voter-state.ts`. Other files request a write with `persist`. */
  readonly disk: Disk;
  /** The outgoing messages, in order. Each message waits until `count` changes are on disk. */
  readonly outbox: {
    readonly to: string;
    readonly message: RingMessage;
    readonly count: number;
    /** See `bystandersOf`. */
    readonly mayWait: boolean;
  }[];
}

/** The settings that the program has requested. Owner: `ring-inputs.ts`. */
export interface RingSettings {
  /** See `OpenRingCommand.dropsUnlisted`. */
  dropsUnlisted: boolean;
  /** See `OpenRingCommand.takesStandbys`. */
  takesStandbys: boolean;
  /** See `OpenRingCommand.claimsRows`. */
  claimsRows: boolean;
  wanted: MemberSettings;
}

/** The node's role in the ring. Owner: `group/roles.ts`. */
export interface RoleState {
  role: RingRole;
  /** The time since which the node has had no leader. */
  leaderlessSince: Instant;
  isDormant: boolean;
  hasLeft: boolean;
}

/** What the node has voted for and accepted. Owner: `consensus/acceptor.ts`. */
export interface AcceptorState {
  voterId: number;
  formerVoterId: number;
  /**
   * Whether an absent member may still be waiting for the former voter. If so, the vote file is
   * kept.
   */
  mayBeAwaited: boolean;
  /** The current term. The node accepts nothing from an earlier term. */
  term: number;
  replicated: ReplicatedState | undefined;
  /**
   * The voters that have continued the ring after this replicated state, while this node did not
   * have the ring open.
   */
  successors: RingSuccessors | undefined;
  isCommitted: boolean;
  /** The view of the last replicated state that is known to be committed. */
  committed: readonly ViewMember[] | undefined;
  /**
   * The keys of the records that have changed since they were last reported, or `undefined` if any
   * record may have changed.
   */
  changedRecords: string[] | undefined;
}

/**
 * The state that persists from one election attempt to the next. Owner:
 * `consensus/campaign-state.ts`.
 */
export interface CampaignState {
  /**
   * The election timer. At this time, the node gives up on its leader or on its current attempt, or
   * starts a new attempt.
   */
  campaignAt: Instant;
  campaignedAt: Instant;
  /** Until this time, the node keeps its leadership even if it is degraded. */
  transfersPausedUntil?: Instant;
  /**
   * The total number of election attempts. `failures` counts the failed attempts since the node
   * last had a leader.
   */
  attempts: number;
  failures: number;
  highestTerm: number;
  /** The members that did not answer the node's last attempt, and have sent nothing since. */
  unanswered: Set<string>;
  /**
   * The members that answered in the last failed election, but are still starting and may yet open
   * the ring.
   */
  starting: readonly string[];
  /**
   * In a large cluster, the members that have shown that they have the ring open since this node
   * last had a leader.
   */
  readonly contacts: Set<string>;
}

/** The reasons why the ring cannot start or recover yet. Owner: `recovery/findings.ts`. */
export interface RecoveryFindings {
  /**
   * The members without which the node may not bootstrap the ring. The list is empty if other
   * members have a replicated state, but no leader.
   */
  awaited: readonly string[] | undefined;
  obstacle: ListObstacle | undefined;
  /**
   * A member that has reported a replicated state while this node had none, and that state's
   * history id.
   */
  sighted: { readonly name: string; readonly historyId: number } | undefined;
}

/** The rosters that members with a dormant ring exchange, by the name of the other member. */
interface Rosters {
  readonly sent: Map<string, string>;
  readonly received: Map<string, readonly string[]>;
  /** For each failed member whose roster was empty, the members that the cluster had at its loss. */
  readonly electorates: Map<string, readonly string[]>;
  /** When a node of a large cluster next sends its roster. */
  dueAt: Instant;
}

/** Evidence of a recovery that took place without this node. Owner: `recovery/later-state.ts`. */
export interface LaterStateFields {
  /** A member that has reported a replicated state with a later term. See `later-state.ts`. */
  laterState: { readonly name: string; readonly position: StatePosition } | undefined;
  /** The time when this node last accepted a new record, in ms since 1970, or 0 if it never has. */
  recordedAtMs: number;
}

/** The members that may continue without this node, and why. See `grants/fence.ts`. */
export interface Fence {
  readonly cause: "blocked" | "addressLost" | "unlisted";
  readonly names: readonly string[];
}

/** The leases that the node holds or has helped to grant. Owner: `grants/follower-leases.ts`. */
export interface FollowerLeases {
  /** The expiry time of this node's lease, or `undefined` if it has no lease. */
  leaseUntil: Instant | undefined;
  /** The expiry time of the latest lease, also after it has expired. */
  leasedUntil: Instant;
  /** When this node woke from a long block, and its last round then. The next lease clears it. */
  resumed: { readonly at: Instant; readonly term: number; readonly round: number } | undefined;
  /** From the time `from`, this node needs more than a quorum. The next lease clears it. */
  doubt: (Fence & { readonly from: number }) | undefined;
  /** The latest expiry time of the leases that this node has helped to grant. */
  leasesEndAt: Instant;
  /** The longest `graceMs` that any leader has sent. */
  graceMs: number;
  lastHeartbeat: { readonly term: number; readonly round: number };
  promise: LeasePromise | undefined;
}

/** The node's requests to the leader. Owner: `grants/own-claims.ts`. */
export interface OwnRequests {
  /**
   * The settings that the node has reported to the leader. They can differ from `wanted` while the
   * node still holds grants.
   */
  reported: MemberSettings;
  /**
   * Whether the node has asked to be removed. It then does not act until the removal is committed
   * or cancelled.
   */
  isRetired: boolean;
  readonly claims: ClaimTable<OwnClaim>;
  /** The keys of the locks whose claims the next commit reviews, or `undefined` for all locks. */
  changedLocks: Set<string> | undefined;
}

/** Lower bounds for fencing tokens. Owner: `grants/token-floor.ts`. */
export interface TokenFloors {
  /**
   * New fencing tokens must exceed this value, which is the last token of a replicated state that
   * this node has discarded.
   */
  floor: number;
  /** Like `floor`, for a replicated state from the other side of a split brain. */
  strangersFloor: number;
}

/** What the node remembers of earlier rings. Owner: `grants/tick-memory.ts`. */
export interface InheritedTicks {
  /**
   * The ticks from other replicated states that no committed state of this ring is known to
   * contain.
   */
  ticks: readonly Grant[];
  readonly memory: TickMemory;
}

/** A voter's part of a read lease: it sends no vote before `endsAt`. See `read-lease.ts`. */
export interface LeasePromise {
  readonly holder: LeaseHolder;
  readonly term: number;
  endsAt: Instant;
  /**
   * The vote that is held back until the promise ends. `isCampaignDue` marks that this node's own
   * campaign waits too.
   */
  vote: { readonly candidate: string; readonly term: number; readonly attempt: number } | undefined;
  isCampaignDue: boolean;
}

/** See `tick-memory.ts`. */
export interface TickMemory {
  /** Calls that began before this instant are skipped. */
  since: Instant;
  /**
   * The policy of a ring with this name that was seen and is not known to have ended. It is empty
   * if there is no such ring.
   */
  heldUnder: string;
  /** An upper bound of that ring's tokens, extrapolated back to the monotonic time 0. */
  tokenOrigin: number;
  /** The members that this node has waited for, because they may have been running the ring. */
  readonly awaited: Set<string>;
  /**
   * The last ring that has ended. Late messages from its members are no evidence of a running ring.
   */
  ended: Pick<StatePosition, "historyId" | "term">;
  /** The time when this node learned that the ring in `ended` had ended. */
  endedAt?: Instant;
  /**
   * For a node that claims rows, the time when it last saw a ring of this name with another policy,
   * in ms since 1970.
   */
  otherPolicyAt?: number;
}

export interface OwnClaim extends KeyClaim {
  /** See the command `claim`. */
  readonly lookbackMs: number;
  readonly since: Instant;
  /**
   * `ending` means that the claim has lost its grant, but its work may still be running. A tick
   * stays `held` until the replicated state marks it as taken.
   */
  phase: "waiting" | "held" | "ending";
  token: number;
}

export interface Election {
  /** The term of the vote, or 0 during the pre-vote. */
  readonly term: number;
  /** Whether all members of the cluster are asked. */
  readonly isWide: boolean;
  /**
   * Whether the pre-vote has found no rival ring. A quorum then need not wait for the slowest disk
   * to store its vote.
   */
  readonly isUnrivaled: boolean;
  readonly startedAt: Instant;
  readonly asked: Set<string>;
  readonly pending: Set<string>;
  readonly answers: Map<string, RingStatus>;
  /**
   * After a loss of voters, the time by which any read lease has expired, so that the candidate may
   * win.
   */
  winsAt?: Instant;
  /** If the attempt fails, no further attempt can succeed before this time. */
  retryAt?: Instant;
}

/**
 * The record that a leader stores at an arbiter. It is stored as JSON, so its field names cannot
 * change.
 */
export interface LeaderRecord {
  readonly term: number;
  readonly round: number;
  /** The leader's name. */
  readonly coordinator: string;
  readonly run: number;
  /** The ids of the voters that have all commits. The list is empty if the ring has ended. */
  readonly seats: readonly number[];
  /** An upper bound of the fencing tokens that have been granted. */
  readonly ceiling: number;
  /** The recent ticks. This field is missing in a record that version 0.3 wrote. */
  readonly memory?: RecordedTicks | undefined;
  /**
   * The last time when a node that does not claim rows may have run a tick, in ms since 1970: see
   * `tick-rows.ts`.
   */
  readonly sharedAt?: number;
  /** Whether a candidate asks the leader to resign: see `contested-record.ts`. */
  readonly isContested?: boolean;
}

export interface RecordedTicks {
  /**
   * The period before the write for which `ticks` is complete. It is absent if some ticks are
   * missing.
   */
  readonly memoryMs?: number;
  /**
   * The writer's wall clock time, which determines when the ticks of an abandoned record expire.
   */
  readonly wallMs?: number;
  /**
   * The names of the ticks, grouped by their `ttlMs`. In each group, the newest tick comes first.
   */
  readonly ticks?: Readonly<Record<string, readonly string[]>>;
}

export interface Arbitration {
  /**
   * The version and value of the latest record that this node has read or written. `leader` is the
   * parsed value, and `seenAt` is the time when this node first saw that value.
   */
  version: string | undefined;
  value: string | undefined;
  leader: LeaderRecord | undefined;
  seenAt: Instant;
  /** Whether members with a later state may be alive although the record does not change. */
  isDoubted: boolean;
  /** The time when this node last rewrote the unchanged value. A failed call clears it. */
  touchedAt: Instant | undefined;
  /** The start time of this node's last successful swap as the leader. */
  wroteAt: Instant;
  calls: number;
  /** The call in flight: a read, a touch, or a compare-and-swap for `leader`. */
  call:
    | { readonly leader: LeaderRecord | undefined; readonly isSwap: boolean; readonly at: Instant }
    | undefined;
  /** A swap that got no answer, and may or may not have taken effect. */
  inDoubt: LeaderRecord | undefined;
  /** After a failed call, the leader makes no further call before this time. */
  pausedUntil: Instant;
  /** The term whose leader has transferred leadership to this node. */
  handedOver: number;
}

interface Disk {
  readonly isUsed: boolean;
  /** Whether the last write has failed. */
  isFailing: boolean;
  /** Whether the replicated state may outlive a graceful leave. See `kept-states.ts`. */
  keepsState: boolean;
  /**
   * The number of changes so far. `asked` counts the changes whose write was requested, and `saved`
   * counts those that are on disk.
   */
  count: number;
  asked: number;
  saved: number;
  /** The time when the write in flight began. */
  askedAt: Instant;
}

/** The context in which one ring processes one input. */
export interface RingStep {
  readonly self: string;
  readonly ring: RingState;
  readonly cluster: ClusterState;
  readonly timing: AgreementTiming;
  readonly now: Instant;
  readonly rng: Rng;
  readonly notify: (event: RingEvent) => void;
  /** Reports that this node has started or stopped depending on a member. */
  readonly relink: (name: string) => void;
  /** Asks for evidence that the process of a member has exited. */
  readonly inquire: (name: string, process: string) => void;
  /** Sends all members a notice that this node is the leader. */
  readonly spreadNotice: () => void;
}

/** The part of `RingStep` that a read-only function needs. */
export type RingFacts = Pick<RingStep, "ring" | "cluster" | "timing" | "now">;

/** The part of `RingStep` that a function needs to evaluate an election. */
export type CandidateFacts = RingFacts & Pick<RingStep, "self">;

/** The part of `RingStep` that does not depend on the ring. */
export type NodeFacts = Omit<CandidateFacts, "ring">;

type Body<M> = M extends unknown ? Omit<M, "ring" | "term"> & { readonly term?: number } : never;

/** Sends a message with the current term, unless `body` has its own term. */
export function sendTo(step: RingStep, to: string, body: Body<RingMessage>): void {
  sendToEach(step, [to], body);
}

/** All receivers get the same object, which the node then encodes only once. */
export function sendToEach(
  { ring }: RingStep,
  names: readonly string[],
  body: Body<RingMessage>,
  bystanders?: ReadonlySet<string>,
): void {
  if (names.length === 0) return;
  const message = { ring: ring.name, term: ring.term, ...body } as RingMessage;
  for (const to of names)
    ring.outbox.push({
      to,
      message,
      count: ring.disk.count,
      mayWait: bystanders?.has(to) === true,
    });
}

/** Marks the state as changed. Later messages are held back until the change is on disk. */
export function persist({ disk }: RingState): void {
  if (disk.isUsed) disk.count++;
}

export function statePositionOf({ replicated }: RingState): StatePosition {
  return replicated?.position ?? NO_POSITION;
}

/** Returns a random 48-bit number that is never 0. */
export function drawId(rng: Rng): number {
  return rng.below(0x1_0000) * 0x1_0000_0000 + rng.below(0xffff_ffff) + 1;
}

/**
 * The number of distinct values of `drawTimed` in one millisecond. The low bits are random, because
 * two sides of a partition can draw a number in the same millisecond. With 10 bits, the numbers
 * stay safe integers until the year 2248.
 */
export const DRAWS_PER_MS = 1024;

/** Returns a number that increases with the wall clock, and has random low bits. */
export function drawTimed({ ring, now, rng }: RingStep): number {
  return Math.max(1, Math.floor(ring.wallOrigin + now)) * DRAWS_PER_MS + rng.below(DRAWS_PER_MS);
}

/** Only the rings of maps have data that an outdated node could serve. */
export function mayKeepState(kind: RingKind, hasDisk: boolean): boolean {
  return hasDisk && kind === "map";
}

export function newRingState(command: OpenRingCommand, now: Instant, rng: Rng): RingState {
  const { ring: name, rule, isEligible, weight, isDormant, claimsRows = false } = command;
  const kind = ringKindOf(name);
  const settings = { isEligible, weight, isClosing: false, ...(claimsRows && { claimsRows }) };
  const nothingRead = { version: undefined, leader: undefined, seenAt: now, handedOver: 0 };
  const never = -Infinity as Instant;
  const unwatched = { value: undefined, isDoubted: false, touchedAt: undefined, wroteAt: never };
  const noCall = { calls: 0, call: undefined, inDoubt: undefined, pausedUntil: now };
  return {
    name,
    kind,
    rule,
    run: drawId(rng),
    wallOrigin: command.wallMs - now,
    dropsUnlisted: command.dropsUnlisted === true,
    takesStandbys: command.takesStandbys === true,
    claimsRows,
    isDormant,
    hasLeft: false,
    voterId: drawId(rng),
    formerVoterId: 0,
    mayBeAwaited: false,
    term: 0,
    replicated: undefined,
    successors: undefined,
    floor: 0,
    ticks: [],
    recordedAtMs: 0,
    memory: {
      since: never,
      heldUnder: "",
      tokenOrigin: -Infinity,
      awaited: new Set(),
      ended: NO_POSITION,
    },
    strangersFloor: 0,
    wanted: settings,
    reported: settings,
    isRetired: false,
    role: { type: "leaderless" },
    leaderlessSince: now,
    isCommitted: false,
    committed: undefined,
    changedRecords: undefined,
    leaseUntil: undefined,
    leasedUntil: never,
    resumed: undefined,
    doubt: undefined,
    leasesEndAt: now,
    graceMs: 0,
    lastHeartbeat: { term: 0, round: 0 },
    promise: undefined,
    claims: new ClaimTable(),
    changedLocks: undefined,
    campaignAt: isDormant ? NEVER : now,
    campaignedAt: now,
    attempts: 0,
    failures: 0,
    highestTerm: 0,
    unanswered: new Set(),
    starting: [],
    contacts: new Set(),
    awaited: undefined,
    obstacle: undefined,
    sighted: undefined,
    laterState: undefined,
    rosters: {
      sent: new LazyMap(),
      received: new LazyMap(),
      electorates: new LazyMap(),
      dueAt: NEVER,
    },
    arbitration: { ...nothingRead, ...unwatched, ...noCall },
    disk: {
      isUsed: command.hasDisk,
      isFailing: false,
      keepsState: mayKeepState(kind, command.hasDisk),
      count: 0,
      asked: 0,
      saved: 0,
      askedAt: NEVER,
    },
    outbox: [],
  };
}
