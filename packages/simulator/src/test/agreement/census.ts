/**
 * Counts the instances of one ring that the test has started, closed and killed, and derives what the ring's policy
 * guarantees. It asks no node who votes.
 * @see docs/campaigns.md#agreement
 * @module
 */
import type { Setup } from "./setup.ts";

/** What a voter remembers: in its process, or on a disk that later processes use. */
export interface Memory {
  isLost: boolean;
  /** Whether it ends with its process. */
  readonly isVolatile: boolean;
}

export interface Counted {
  readonly name: string;
  readonly memory: Memory;
}

/** At one moment of this period, the ring may forget what it has acknowledged until then. */
export interface Loss {
  readonly cause: "majorityLost" | "allGone" | "rival";
  readonly fromMs: number;
  toMs: number;
  /** After a takeover through an arbiter: when a replica with the lost updates could first return. */
  returnMs?: number;
  /** The instances that certainly had the ring's state, and have stayed in the ring since. */
  readonly survivors: Set<Counted>;
}

type CensusSetup = Pick<Setup, "policy" | "least"> & Partial<Pick<Setup, "hasDisks">>;

/** After a crash or a fault, an instance can serve this long under an old lease. */
export const LEASES_END_MS = 6500;
/** An instance can serve just before it votes. */
const ADMISSION_MS = 700;
/** An acknowledgement can arrive after its sender has crashed. */
const IN_FLIGHT_MS = 100;

export class Census {
  readonly losses: Loss[] = [];
  /** When a late opener could copy the state from the last voters, which were closing. Nothing is lost. */
  readonly continuations: { readonly fromMs: number; readonly toMs: number }[] = [];
  readonly #closing = new Set<Counted>();
  readonly #setup: CensusSetup;
  readonly #now: () => number;
  /** The instances in the ring, with the start of their last successful call. */
  readonly #present = new Map<Counted, number>();
  /** The memories that have the ring's state. */
  readonly #keepers = new Set<Memory>();
  /** Disks that were offline while new instances could bootstrap a second ring. */
  readonly #bypassed = new Set<Memory>();
  /** The instances that can have such a ring: they have run without those disks, and have served or still run. */
  readonly #founders = new Set<Counted>();
  /** The instances that were in the cluster before they opened the ring, and so know of its disks. */
  readonly #lateOpeners = new Set<Counted>();
  /** The instances of the last steady state. The fields below describe what has happened since. */
  #steady = new Set<Counted>();
  #departures: { readonly instance: Counted; isCrash: boolean }[] = [];
  #disturbedAt: number | undefined;
  /** The instances whose disks have failed. They leave the voters, and their disks keep the state. */
  readonly #abstainers = new Set<Counted>();
  /** Losses whose moment the test cannot see: the end of a leave, or the meeting of two rings. */
  #open: Loss[] = [];
  /** Takeovers through an arbiter, since which no replica has returned. */
  readonly #takeovers: Loss[] = [];
  #quietAt = 0;
  #steadyAt = Infinity;
  /** Crashed instances that may still count as voters, because no instance has taken their place. */
  #unreplaced: Counted[] = [];

  constructor(setup: CensusSetup, now: () => number) {
    this.#setup = setup;
    this.#now = now;
  }

  started(instance: Counted, isLate = false): void {
    if (isLate) this.#lateOpeners.add(instance);
    const hasVoter = this.#present.keys().some(({ memory }) => this.#hasState(memory));
    if (isLate && !hasVoter && this.#closing.size > 0)
      this.continuations.push({ fromMs: this.#now(), toMs: this.#now() + IN_FLIGHT_MS });
    this.#present.set(instance, -Infinity);
    this.#unsettle(0);
    const meetsRival = this.#bypassed.delete(instance.memory) && this.#founders.size > 0;
    if (meetsRival) this.#open.push(this.#lose("rival"));
    else this.#checkAllGone();
  }

  /** A call that needs the ring has succeeded on an instance. */
  served(instance: Counted, calledMs: number): void {
    if (!this.#present.has(instance)) return;
    this.#present.set(instance, calledMs);
    this.#keepers.add(instance.memory);
  }

  /** Called for as long as an instance is paused, or the network, a disk or the arbiter has a fault. */
  disturbed(): void {
    this.#disturbedAt ??= this.#now();
    this.#unsettle(LEASES_END_MS);
  }

  /** An instance leaves the ring. Unless `exited` follows, its process continues. */
  leaving(instance: Counted, keepsState = false): void {
    if (!this.#depart(instance)) return;
    if (keepsState) this.#closing.add(instance);
    else this.#keepers.delete(instance.memory);
    const known = this.losses.length;
    this.#count();
    this.#open.push(...this.losses.slice(known));
  }

  exited(instance: Counted, isCrash: boolean): void {
    this.#closing.delete(instance);
    this.#depart(instance);
    const departure = this.#departures.findLast((one) => one.instance === instance);
    if (departure === undefined) return;
    departure.isCrash = isCrash;
    if (isCrash) this.#unsettle(LEASES_END_MS);
    this.#count();
    this.#extendOpenLosses();
    this.#open = [];
  }

  diskFailed(instance: Counted): void {
    if (this.#steady.has(instance)) this.#abstainers.add(instance);
  }

  diskErased(memory: Memory): void {
    if (this.#departures.some(({ instance }) => instance.memory === memory)) this.#count();
  }

  /** An operator has given up the missing majority. */
  forced(): void {
    this.#lose("majorityLost");
  }

  /** An arbiter stores no data, so during a fault it can pass the ring to an instance that lacks updates. */
  lossReported(isTakeover = false): void {
    if (this.#setup.policy !== "arbiter" || this.#disturbedAt === undefined) return;
    const loss = this.#lose("majorityLost", this.#disturbedAt);
    if (isTakeover) this.#takeovers.push(loss);
  }

  /** A fault has ended, or an instance has started with a snapshot. */
  replicaReturned(): void {
    for (const loss of this.#takeovers.splice(0)) loss.returnMs = this.#now();
  }

  /** Starts a new count when every instance has served in a period without faults and changes. */
  advance(): void {
    const now = this.#now();
    this.#extendOpenLosses();
    const calls = [...this.#present.values()];
    if (calls.length === 0 || calls.some((calledMs) => calledMs < this.#quietAt)) return;
    this.#steadyAt = Math.min(this.#steadyAt, now + ADMISSION_MS);
    if (now < this.#steadyAt) return;
    this.#unreplaced = calls.length < 3 ? this.#missing : [];
    this.#steady = new Set(this.#present.keys());
    this.#departures = [];
    this.#abstainers.clear();
    this.#open = [];
    this.#disturbedAt = undefined;
  }

  /** The losses that can make a call at `seenMs` miss what was acknowledged at `acknowledgedMs`. */
  lossesBetween(acknowledgedMs: number, seenMs: number): Loss[] {
    return this.losses.filter(({ fromMs, toMs }) => acknowledgedMs <= toMs && fromMs <= seenMs);
  }

  /** Whether the ring must continue without an operator, once the given instances reach each other. */
  hasQuorum(running: readonly Counted[]): boolean {
    // "none" needs every voter, so it cannot commit a leave beside a crash.
    const isStuck =
      this.#setup.policy === "none" && this.#departures.some(({ isCrash }) => isCrash);
    const gone = isStuck ? this.#departures.map(({ instance }) => instance) : [];
    const missing = [...this.#missing, ...gone].filter((one) =>
      running.every((it) => it.memory !== one.memory),
    );
    if (missing.every(({ name }) => running.some((one) => one.name === name))) return true;
    if (this.#setup.policy === "none" || this.#unreplaced.length > 0) return false;
    // A fixed quorum counts members, and silence can leave fewer voters.
    if (this.#setup.policy === "quorum" && this.#disturbedAt !== undefined) return false;
    const departed = new Set(this.#departures.map(({ instance }) => instance));
    const abstainers = [...this.#abstainers].filter((one) => !departed.has(one));
    return !this.#mayBeQuorum(missing.length, abstainers.length);
  }

  /** During a fault, the others may not hear of a graceful leave. */
  get #vanished(): Counted[] {
    return this.#departures
      .filter(({ isCrash }) => isCrash || this.#disturbedAt !== undefined)
      .map(({ instance }) => instance);
  }

  get #missing(): Counted[] {
    return [...this.#unreplaced, ...this.#vanished];
  }

  #depart(instance: Counted): boolean {
    if (this.#present.get(instance) === -Infinity) this.#founders.delete(instance);
    if (!this.#present.delete(instance)) return false;
    this.#departures.push({ instance, isCrash: false });
    for (const { survivors } of this.losses) survivors.delete(instance);
    this.#unsettle(0);
    return true;
  }

  #count(): void {
    if (this.#checkAllGone()) return;
    const lost = this.#vanished.filter(({ memory }) => !this.#hasState(memory));
    if (this.#mayBeQuorum(lost.length)) this.#lose("majorityLost");
  }

  #hasState(memory: Memory): boolean {
    return !memory.isLost && this.#keepers.has(memory);
  }

  /** The disks of earlier instances do not help new instances that run without them, and cannot know of them. */
  #checkAllGone(): boolean {
    const present = [...this.#present.keys()].map(({ memory }) => memory);
    const knowsDisks = [...this.#present.keys()].some((one) => this.#lateOpeners.has(one));
    const memories = present.length > 0 && !knowsDisks ? present : [...this.#keepers];
    if (this.#departures.length === 0 || memories.some((one) => this.#hasState(one))) return false;
    for (const memory of this.#keepers) this.#bypassed.add(memory);
    for (const instance of this.#present.keys()) this.#founders.add(instance);
    const loss = this.#lose("allGone");
    // An arbiter's ring keeps no state on disks, but the snapshots of its map can return.
    if (this.#setup.policy === "arbiter" && this.#setup.hasDisks) this.#takeovers.push(loss);
    return true;
  }

  /** Whether so many of the departed instances may have been a quorum, after the other departures. */
  #mayBeQuorum(count: number, abstainers = 0): boolean {
    if (count === 0) return false;
    const voters = this.#fewestVoters - (this.#departures.length - count) - abstainers;
    const { policy } = this.#setup;
    if (policy === "none" || policy === "arbiter") return count >= voters;
    return 2 * count >= voters || (policy === "oldest" && count >= 2);
  }

  /** How far silence alone may have reduced the voters. */
  get #fewestVoters(): number {
    const { policy, least } = this.#setup;
    const { size } = this.#steady;
    if (this.#disturbedAt === undefined || policy === "none") return size;
    const isMajority =
      policy === "majority" || policy === "listed-majority" || policy === "default";
    return Math.min(size, isMajority ? 3 : least);
  }

  #lose(cause: Loss["cause"], fromMs = this.#now()): Loss {
    const stayed = (one: Counted) => this.#departures.every(({ instance }) => instance !== one);
    const survivors = new Set([...this.#steady].filter(stayed));
    const loss = { cause, fromMs, toMs: this.#now() + IN_FLIGHT_MS, survivors };
    this.losses.push(loss);
    return loss;
  }

  #extendOpenLosses(): void {
    for (const loss of this.#open) loss.toMs = this.#now() + IN_FLIGHT_MS;
  }

  #unsettle(forMs: number): void {
    this.#quietAt = Math.max(this.#quietAt, this.#now() + forMs);
    this.#steadyAt = Infinity;
  }
}
