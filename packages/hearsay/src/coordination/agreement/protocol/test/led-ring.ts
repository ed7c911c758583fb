/**
 * The state of the leader `a`, for tests of single rules. Nothing runs by itself: a test changes the
 * state, and calls one function. The members a, b, c, ... have the voter ids 1, 2, 3, ... and the
 * runs 11, 12, 13, ... A heartbeat takes 500 ms, and the clock starts at 0.
 * @module
 */
import { Deadlines, NEVER, NO_PEER, Sfc32 } from "../../../../core/kernel/index.ts";
import type {
  Address,
  InstanceListing,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  Rng,
} from "../../../../core/kernel/index.ts";
import { ClusterState } from "../cluster-state.ts";
import { markLockDue } from "../grants/due-locks.ts";
import { emptyReplicatedState, isLock } from "../replicated-state.ts";
import type { Grant, ReplicatedState, ReplicatedChange, ViewMember } from "../replicated-state.ts";
import type { QuorumRule } from "../quorums.ts";
import type { RingEvent } from "../events.ts";
import { ClaimTable } from "../claim-table.ts";
import { newRingState } from "../ring-state.ts";
import type { Election, RingState, RingStep } from "../ring-state.ts";
import type { Follower, QueuedClaim, LeaderParts } from "../leader-state.ts";
import { timingOf } from "../timing.ts";
import type { AgreementTiming } from "../timing.ts";
import type { RingAnnouncement, RingStatus } from "../wire.ts";

type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

const START = 0 as Instant;
const PEERS = { has: () => true, understands: () => true, addressOf: String } as unknown as Peers;
const SETTINGS = { isEligible: true, weight: 1, isClosing: false };
const idOf = (name: string): number => " abcdefghijklmnopqrstu".indexOf(name);

/** A row of a test table: a condition, and how to establish it. */
export type RingCase = [condition: string, arrange: (step: LedRing) => unknown];

export const SAMPLE_RECORD: { key: string; value: Uint8Array } = {
  key: "k",
  value: Uint8Array.of(1),
};

export class LedRing implements RingStep {
  readonly self = "a";
  readonly rng: Rng = new Sfc32(1);
  readonly timing: AgreementTiming = timingOf(1000);
  readonly degraded: Set<string> = new Set();
  readonly cluster: ClusterState = new ClusterState(PEERS, false, false, {
    names: this.degraded,
    isEnabled: true,
  });
  readonly lead: Writable<LeaderParts> = newLead();
  readonly replicated: ReplicatedState = emptyReplicatedState();
  readonly ring: Writable<RingState>;
  readonly events: RingEvent[] = [];
  /** The processes for whose exit the node has requested evidence. */
  readonly inquiries: string[] = [];
  now: Instant = START;

  constructor(rule: QuorumRule = "majority", names = "abc") {
    const { replicated, lead } = this;
    replicated.position = { historyId: 5, term: 1, version: 1, id: 1 };
    replicated.lastToken = 100;
    replicated.members = Array.from(names, (name) => this.register(name));
    const command = {
      type: "open",
      ring: "r",
      rule,
      wallMs: 0,
      isDormant: false,
      hasDisk: true,
      saved: undefined,
      ...SETTINGS,
    } as const;
    this.ring = {
      ...newRingState(command, START, this.rng),
      role: { type: "leader", lead, leader: "a" },
      run: 11,
      voterId: 1,
      term: 1,
      replicated,
      isCommitted: true,
      committed: replicated.members,
      leaseUntil: 5000 as Instant,
    };
  }

  readonly notify = (event: RingEvent): void => void this.events.push(event);
  relink(): void {}
  inquire(_name: string, process: string): void {
    this.inquiries.push(process);
  }
  spreadNotice(): void {}

  at(ms: number): this {
    this.now = ms as Instant;
    return this;
  }

  follower(name: string): Writable<Follower> {
    return this.lead.followers.get(name)!;
  }

  /** Adds a follower, and returns the entry that it would have in the view. */
  register(name: string): ViewMember {
    const ids = { name, voterId: idOf(name), run: 10 + idOf(name) };
    const process = { id: name, hasDisk: false, hasExternalWork: false };
    this.lead.followers.set(name, {
      ...ids,
      settings: { ...SETTINGS, process },
      version: 1,
      round: 0,
      missedHeartbeats: 0,
      latest: { stamp: 0, at: START },
      offers: [],
      granted: undefined,
      readStamp: -Infinity,
      claims: new ClaimTable(),
    });
    if (name !== "a")
      this.cluster.handle({ type: "peerUp", peer: idOf(name) } as NodeSignal, name, START);
    return { ...ids, weight: 1, settledWeight: 1, isVoter: true, process };
  }

  silence(name: string): void {
    this.follower(name).missedHeartbeats = 4;
  }

  configure(name: string, settings: Partial<Follower["settings"]>): void {
    Object.assign(this.follower(name).settings, settings);
  }

  /** Queues a follower's claim, by default with the id 1. A tick's `ttlMs` is 1000. */
  claim(name: string, key: string, more: Partial<QueuedClaim> = {}): QueuedClaim {
    const claim = {
      id: 1,
      key,
      ttlMs: ttlOf(key),
      replaces: 0,
      rebalances: false,
      since: this.now,
      token: 0,
      ...more,
    };
    this.follower(name).claims.put(claim);
    markLockDue(this.lead, key);
    return claim;
  }

  /** Puts a grant into the replicated state, by default for the claim 1 and with the token 100. */
  grant(name: string, key: string, more: Partial<Grant> = {}): Grant {
    const grant = {
      key,
      run: 10 + idOf(name),
      claim: 1,
      token: 100,
      ttlMs: ttlOf(key),
      isRecalled: false,
      isTaken: false,
      ...more,
    };
    this.replicated.grants.set(key, grant);
    if (!grant.isTaken) (isLock(key) ? this.lead.heldLocks : this.lead.openGrants).add(key);
    markLockDue(this.lead, key);
    return grant;
  }

  /** The answer of a member that has the same replicated state, and no leader. */
  status(name: string, more: Partial<RingStatus> = {}): RingStatus {
    return {
      type: "status",
      ring: "r",
      term: 1,
      attempt: 1,
      rule: String(this.ring.rule),
      isVote: false,
      position: this.replicated.position,
      voterId: idOf(name),
      formerVoterId: 0,
      run: 10 + idOf(name),
      settings: SETTINGS,
      leasesMs: 0,
      leaderName: "",
      witnesses: [],
      isStarting: false,
      ticks: [],
      memoryMs: 0,
      floor: 0,
      processes: [],
      ...more,
    };
  }

  following(leader: string): this {
    this.ring.role = { type: "follower", leader };
    return this;
  }

  leaderless(): this {
    this.ring.role = { type: "leaderless" };
    return this;
  }

  /** Makes `a` a node that has just opened the ring. */
  withoutState(): this {
    Object.assign(this.ring, {
      replicated: undefined,
      committed: undefined,
      isCommitted: false,
      leaseUntil: undefined,
    });
    return this.leaderless();
  }

  /** The failure detector reports a member as dead or left. */
  down(name: string, reason = "dead"): void {
    this.cluster.handle(
      { type: "peerDown", peer: idOf(name), reason } as NodeSignal,
      name,
      this.now,
    );
  }

  exit(name: string): void {
    this.cluster.onExit(name, name, this.now);
  }

  /** The member's watch was closed just now, and the member is declared dead. */
  crash(name: string): void {
    this.down(name);
    this.cluster.onCrash(name, name, this.now);
  }

  /** A member list or a claim names a node that does not become a member. */
  hearOf(name: string, why: "left" | "dead" | "otherCluster", at: string = name): void {
    const address = String(idOf(at)) as Address;
    this.cluster.onNonMember({ type: "nonMember", peer: NO_PEER, name, address, why });
  }

  /** A new member joins at the address of another member. */
  replace(name: string, successor: string): void {
    this.cluster.onUp(
      successor,
      idOf(successor) as PeerId,
      String(idOf(name)) as Address,
      this.now,
    );
  }

  /** Gives the ring the default policy. */
  listedMajority(): this {
    Object.assign(this.ring, { dropsUnlisted: true, leasedUntil: this.ring.leaseUntil });
    return this;
  }

  /** Discovery lists this node and these members, whose addresses are their voter ids. */
  list(names: string, more: Partial<InstanceListing> = {}): boolean {
    const addresses = Array.from(names, (name) => this.cluster.addressOf(name)!);
    return this.cluster.instances.update({
      askedAt: this.now,
      asOf: this.now,
      hasSelf: true,
      addresses,
      refusing: [],
      overdue: [],
      ...more,
    });
  }

  /** A complete election in the current term, with the votes of these members. */
  election(votes: Record<string, Partial<RingStatus>>): Election {
    const { term } = this.ring;
    const answers = new Map(
      Object.entries(votes).map(([name, more]) => [
        name,
        this.status(name, { isVote: true, term, ...more }),
      ]),
    );
    return {
      term,
      isWide: true,
      isUnrivaled: false,
      startedAt: this.now,
      asked: new Set(answers.keys()),
      pending: new Set(),
      answers,
    };
  }

  /** The announcement of the leader of term 2. */
  announcement(more: Partial<RingAnnouncement> = {}): RingAnnouncement {
    return {
      type: "announce",
      ring: "r",
      term: 2,
      rule: String(this.ring.rule),
      historyId: 5,
      hasEnded: false,
      lastToken: 100,
      memoryMs: 0,
      ticks: [],
      witnesses: [],
      processes: [],
      wantsVoters: false,
      ...more,
    };
  }

  /** The change from version 1 to version 2. */
  change(more: Partial<ReplicatedChange> = {}): ReplicatedChange {
    return {
      position: { historyId: 5, term: 1, version: 2, id: 2 },
      baseId: 1,
      prior: undefined,
      members: [],
      removed: [],
      grants: [],
      released: [],
      records: [],
      lastToken: 100,
      reserved: [],
      ...more,
    };
  }

  /** Makes `a` the holder of a lock. */
  hold(key: string): void {
    this.grant("a", key);
    this.ring.claims.put({ ...this.claim("a", key), lookbackMs: 0, phase: "held", token: 100 });
  }

  eventsOf(type: RingEvent["type"]): RingEvent[] {
    return this.events.filter((event) => event.type === type);
  }

  /** Takes all messages since the last call, and returns those for one member. */
  sentTo(name: string): object[] {
    return this.ring.outbox
      .splice(0)
      .filter(({ to }) => to === name)
      .map(({ message }) => message);
  }

  /** Takes the messages since the last call. */
  sent(): object[] {
    return this.ring.outbox.splice(0).map(({ to, message }) => Object.assign({ to }, message));
  }
}

function ttlOf(key: string): number {
  return key.startsWith("tick:") ? 1000 : 0;
}

function newLead(): LeaderParts {
  return {
    electedAt: START,
    followers: new Map(),
    closed: new Set(),
    opening: undefined,
    committedVersion: 1,
    isDue: false,
    isPriorCommitSent: false,
    resignsAt: undefined,
    reviewAt: NEVER,
    witnesses: { witnesses: [], processes: [], wantsVoters: false },
    triedKeys: new Set(),
    floor: 0,
    strangersFloor: 0,
    reweighedIn: new Map(),
    evictions: new Map(),
    ticksEndAt: new Deadlines(),
    ticksExpendableAt: new Deadlines(),
    tickGraceMs: Infinity,
    openGrants: new Set(),
    heldLocks: new Set(),
    dueLocks: new Set(),
    reviewedView: [],
    releasedKeys: new Set(),
    releasesAt: NEVER,
    busyUntil: -Infinity as Instant,
    isBusy: false,
    offeredTicks: [],
    heirs: new Set(),
    lastTickVersion: 0,
    recordingVersion: 0,
    recordedVersion: 0,
    writes: [],
    writing: [],
    checkpoint: { series: "", number: 0, covered: undefined, dueAt: START },
    round: 0,
    confirmedRound: 0,
    leasedRound: 0,
    heartbeats: 0,
    unconfirmedHeartbeats: 0,
    heartbeatAt: START,
    extraRoundAt: NEVER,
    readHeartbeats: 0,
    promisesEndAt: START,
    finalPoll: undefined,
    admitsAt: START,
    grantsAt: START,
    inheritedEndAt: START,
    leasesEndAt: new Map(),
  };
}
