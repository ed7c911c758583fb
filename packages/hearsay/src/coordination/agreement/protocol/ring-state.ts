/**
 * All that a node knows of one ring, as plain data, and the step in which one input changes it.
 *
 * The state consists of parts. Each part has one owner, which is the only file that uses the part's writable type.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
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

/** Why discovery's list, or the list of seeds, forbids a bootstrap or a recovery. */
export type ListObstacle =
  | { readonly type: "noList" | "staleList" }
  | { readonly type: "unanswered" | "silentSeeds"; readonly addresses: readonly Address[] };

/** `roles.ts` has the transitions. A role reads as `undefined` in the fields of the other roles. */
type RingRole = Readonly<
  | { type: "leaderless"; leader?: never; election?: never; lead?: never }
  | { type: "candidate"; election: Election; leader?: never; lead?: never }
  | { type: "follower"; leader: string; election?: never; lead?: never }
  // `leader` is this node's name, as soon as the disk has the first replicated state of the term.
  | { type: "leader"; lead: LeaderState; leader?: string; election?: never }
>;

/** Read-only, so that the compiler refuses an assignment outside the file that owns the part. */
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
  /** The wall clock when the monotonic one was 0. */
  readonly wallOrigin: number;
  /** Owner: `arbiter/`. */
  readonly arbitration: Arbitration;
  /** Owner: `group/voter-state.ts`. Other files request a write with `persist`. */
  readonly disk: Disk;
  /** Messages in order. Each waits until the disk has `count` changes. */
  readonly outbox: {
    readonly to: string;
    readonly message: RingMessage;
    readonly count: number;
    /** See `bystandersOf`. */
    readonly mayWait: boolean;
  }[];
}

/** What the program has asked for. Owner: `ring-inputs.ts`. */
export interface RingSettings {
  /** See `OpenRingCommand.dropsUnlisted`. */
  dropsUnlisted: boolean;
  /** See `OpenRingCommand.takesStandbys`. */
  takesStandbys: boolean;
  /** See `OpenRingCommand.claimsRows`. */
  claimsRows: boolean;
  wanted: MemberSettings;
}

/** The node's part in the ring. Owner: `group/roles.ts`. */
export interface RoleState {
  role: RingRole;
  /** Since when the node has had no leader. */
  leaderlessSince: Instant;
  isDormant: boolean;
  hasLeft: boolean;
}

/** What the node has voted for and accepted. Owner: `consensus/acceptor.ts`. */
export interface AcceptorState {
  voterId: number;
  formerVoterId: number;
  /** Whether an absent member may still count on the former voter. The vote file is then kept. */
  mayBeAwaited: boolean;
  /** The node accepts nothing of an earlier term. */
  term: number;
  replicated: ReplicatedState | undefined;
  /** Voters that have continued the ring after this replicated state, while this node did not have it open. */
  successors: RingSuccessors | undefined;
  isCommitted: boolean;
  /** The view of the last replicated state that is known to be committed. */
  committed: readonly ViewMember[] | undefined;
  /** Records that have changed since then; `undefined` if any may have. */
  changedRecords: string[] | undefined;
}

/** What outlasts one election attempt. Owner: `consensus/campaign-state.ts`. */
export interface CampaignState {
  /** The election timer: when the node gives up its leader or its attempt, or begins one. */
  campaignAt: Instant;
  campaignedAt: Instant;
  /** Until then, this node keeps its leadership even if it is degraded. */
  transfersPausedUntil?: Instant;
  /** Attempts at an election in all, and failed ones since it last had a leader. */
  attempts: number;
  failures: number;
  highestTerm: number;
  /** Members that did not answer its last attempt, and have sent nothing since. */
  unanswered: Set<string>;
  /** Members that answered the last failed election, but may still open the ring. */
  starting: readonly string[];
  /** In a large cluster, the members that have shown that they have the ring open, since it had a leader. */
  readonly contacts: Set<string>;
}

/** Why the ring cannot start or recover yet. Owner: `recovery/findings.ts`. */
export interface RecoveryFindings {
  /** Members without which the node may not bootstrap the ring; empty if others have a replicated state, but no leader. */
  awaited: readonly string[] | undefined;
  obstacle: ListObstacle | undefined;
  /** While this node has no replicated state: a member that has shown one, and that state's history id. */
  sighted: { readonly name: string; readonly historyId: number } | undefined;
}

/** Signs of a recovery without this node. Owner: `recovery/later-state.ts`. */
export interface LaterStateFields {
  /** A member that has shown a replicated state of a later term. See `later-state.ts`. */
  laterState: { readonly name: string; readonly position: StatePosition } | undefined;
  /** When this node last accepted a new record, in ms since 1970; 0 if never. */
  recordedAtMs: number;
}

/** The leases that the node holds or has helped to grant. Owner: `grants/follower-leases.ts`. */
export interface FollowerLeases {
  /** The end of its lease; `undefined` if it has none. */
  leaseUntil: Instant | undefined;
  /** The latest end of the leases that this node has helped to grant. */
  leasesEndAt: Instant;
  /** The longest `graceMs` of a leader. */
  graceMs: number;
  lastHeartbeat: { readonly term: number; readonly round: number };
  promise: LeasePromise | undefined;
}

/** What the node has asked of the leader. Owner: `grants/own-claims.ts`. */
export interface OwnRequests {
  /** Differs from `wanted` while the node still holds grants. */
  told: MemberSettings;
  /** The node has asked to be removed, and does not act until the removal is committed or cancelled. */
  isRetired: boolean;
  readonly claims: ClaimTable<OwnClaim>;
}

/** Lower bounds for fencing tokens. Owner: `grants/token-floor.ts`. */
export interface TokenFloors {
  /** New fencing tokens must exceed this: the last one of a replicated state that this node has given up. */
  floor: number;
  /** Like `floor`, for a replicated state from the other side of a split brain. */
  strangersFloor: number;
}

/** What the node remembers of earlier rings. Owner: `grants/tick-memory.ts`. */
export interface InheritedTicks {
  /** Ticks of other replicated states that no committed state of this ring is known to have. */
  ticks: readonly Grant[];
  readonly memory: TickMemory;
}

/** A voter's part of a read lease: it sends no vote before `endsAt`. See `read-lease.ts`. */
export interface LeasePromise {
  readonly holder: LeaseHolder;
  readonly term: number;
  endsAt: Instant;
  /** What waits for the end: a vote, or this node's own campaign. */
  vote: { readonly candidate: string; readonly term: number; readonly attempt: number } | undefined;
  isCampaignDue: boolean;
}

/** See `tick-memory.ts`. */
export interface TickMemory {
  /** Calls that began before this instant are skipped. */
  since: Instant;
  /** The policy of a ring that was seen with this name, and not seen to end; else empty. */
  heldUnder: string;
  /** An upper bound of that ring's tokens, extrapolated back to the monotonic time 0. */
  tokenOrigin: number;
  /** Members that this node has waited for, because they may have had the ring. */
  readonly awaited: Set<string>;
  /** The last ring that has ended. Late messages from its members are no evidence. */
  ended: Pick<StatePosition, "historyId" | "term">;
  /** When this node learned of that end. */
  endedAt?: Instant;
  /** For a node that claims rows: when it last saw a ring of this name with another policy, in ms since 1970. */
  otherPolicyAt?: number;
}

export interface OwnClaim extends KeyClaim {
  /** See the command `claim`. */
  readonly lookbackMs: number;
  readonly since: Instant;
  /** `ending`: it has lost its grant, and its work may still run. A tick is `held` until the replicated state says that it is taken. */
  phase: "waiting" | "held" | "ending";
  token: number;
}

export interface Election {
  /** 0 during the pre-vote. */
  readonly term: number;
  /** Whether all members of the cluster are asked. */
  readonly isWide: boolean;
  /** Its pre-vote has found no other ring, so a quorum need not wait for the slowest disk to store its vote. */
  readonly isUnrivaled: boolean;
  readonly startedAt: Instant;
  readonly asked: Set<string>;
  readonly pending: Set<string>;
  readonly answers: Map<string, RingStatus>;
  /** After a loss of voters: when any read lease has ended. */
  winsAt?: Instant;
  /** If the attempt fails, no further attempt can succeed before this time. */
  retryAt?: Instant;
}

/** What a leader keeps at an arbiter. The record is stored as JSON, so its field names cannot change. */
export interface LeaderRecord {
  readonly term: number;
  readonly round: number;
  /** The leader's name. */
  readonly coordinator: string;
  readonly run: number;
  /** The ids of the voters that have all commits. None if the ring has ended. */
  readonly seats: readonly number[];
  /** No greater token was given. */
  readonly ceiling: number;
  /** Missing in a record that 0.3 has stored. */
  readonly memory?: RecordedTicks | undefined;
  /** When a node that claims no rows may last have run a tick, in ms since 1970: see `tick-rows.ts`. */
  readonly sharedAt?: number;
  /** A candidate asks the leader to resign: see `contested-record.ts`. */
  readonly isContested?: boolean;
}

export interface RecordedTicks {
  /** The period before the write for which `ticks` is complete; absent if ticks are missing. */
  readonly memoryMs?: number;
  /** The writer's wall clock, by which the ticks of an abandoned record expire. */
  readonly wallMs?: number;
  /** Names by their `ttlMs`, the newest first. */
  readonly ticks?: Readonly<Record<string, readonly string[]>>;
}

export interface Arbitration {
  /** The latest record that this node has read or written, and since when it knows that value. */
  version: string | undefined;
  value: string | undefined;
  leader: LeaderRecord | undefined;
  seenAt: Instant;
  /** Whether members with more state may be alive although the record does not change. */
  isDoubted: boolean;
  /** When this node last wrote that value again, without a failed call since. */
  touchedAt: Instant | undefined;
  /** When its last successful swap as a leader began. */
  wroteAt: Instant;
  calls: number;
  /** The call in flight: a read, a touch, or a compare-and-swap for `leader`. */
  call:
    | { readonly leader: LeaderRecord | undefined; readonly isSwap: boolean; readonly at: Instant }
    | undefined;
  /** A swap without an answer, which may have taken effect. */
  inDoubt: LeaderRecord | undefined;
  /** After a failure, no call before this. */
  pausedUntil: Instant;
  /** The term whose leader has handed over to this node. */
  handedOver: number;
}

interface Disk {
  readonly isUsed: boolean;
  /** Whether the last write has failed. */
  isFailing: boolean;
  /** Whether the replicated state may outlive a graceful leave. See `kept-states.ts`. */
  keepsState: boolean;
  /** Changes so far, those that the disk is asked for, and those that it has. */
  count: number;
  asked: number;
  saved: number;
  /** When the write in flight began. */
  askedAt: Instant;
}

/** One input at one ring. */
export interface RingStep {
  readonly self: string;
  readonly ring: RingState;
  readonly cluster: ClusterState;
  readonly timing: AgreementTiming;
  readonly now: Instant;
  readonly rng: Rng;
  readonly notify: (event: RingEvent) => void;
  /** This node has begun or ceased to depend on that member. */
  readonly relink: (name: string) => void;
  /** Asks for evidence that the process of a member has exited. */
  readonly inquire: (name: string, process: string) => void;
  /** Sends all members a notice of this leader. */
  readonly spreadNotice: () => void;
}

/** What a function needs that only looks at a ring. */
export type RingFacts = Pick<RingStep, "ring" | "cluster" | "timing" | "now">;

/** The same for a function that judges an election. */
export type CandidateFacts = RingFacts & Pick<RingStep, "self">;

type Body<M> = M extends unknown ? Omit<M, "ring" | "term"> & { readonly term?: number } : never;

/** Sends a message of the present term, unless it names another. */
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

/** Marks the state as changed. Messages from now on wait until the disk has it. */
export function persist({ disk }: RingState): void {
  if (disk.isUsed) disk.count++;
}

export function statePositionOf({ replicated }: RingState): StatePosition {
  return replicated?.position ?? NO_POSITION;
}

/** A number of 48 bits, never 0. */
export function drawId(rng: Rng): number {
  return rng.below(0x1_0000) * 0x1_0000_0000 + rng.below(0xffff_ffff) + 1;
}

/**
 * Random low bits, because two sides of a partition can draw in the same ms. With 10 bits, the
 * numbers stay safe integers until the year 2248.
 */
export const DRAWS_PER_MS = 1024;

/** A number that grows with the wall clock. */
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
    told: settings,
    isRetired: false,
    role: { type: "leaderless" },
    leaderlessSince: now,
    isCommitted: false,
    committed: undefined,
    changedRecords: undefined,
    leaseUntil: undefined,
    leasesEndAt: now,
    graceMs: 0,
    lastHeartbeat: { term: 0, round: 0 },
    promise: undefined,
    claims: new ClaimTable(),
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
