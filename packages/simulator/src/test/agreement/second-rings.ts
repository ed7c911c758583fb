/**
 * The one case in which restarted instances may bootstrap a second ring beside a running one: they
 * start without the ring's state, outnumber their silent addresses, and a fault keeps every running
 * voter from them for 5 s. It is judged by the faults, and by what the public API shows: members,
 * leaders, and who serves.
 * @see docs/campaigns.md#starts
 * @module
 */
import type { Counted, Memory } from "./census.ts";
import { NEW_RING_MS } from "./setup.ts";

/** What the test has configured and done, and what the instances show to their user. */
export interface Surroundings<Instance> {
  /** How many rings each instance uses. */
  readonly rings: number;
  now(): number;
  running(): readonly Instance[];
  /** The seeds of an instance, its fixed list, or the address that it has joined. */
  addressesOf(name: string): readonly string[];
  /** Whether neither a fault nor a pause keeps an answer or a refusal from an instance. */
  connects(name: string, address: string): boolean;
  isDisturbed(): boolean;
  /** Whether an instance lists the other as a live member. */
  sees(instance: Instance, other: Instance): boolean;
  /** Whether a ring serves an instance, and names the other as its leader. */
  follows(instance: Instance, other: Instance): boolean;
  /** The rings that serve an instance now. */
  ringsOf(instance: Instance): readonly string[];
  /** The names of a ring's voters, as an instance lists them. */
  votersOf(instance: Instance, ring: string): readonly string[];
}

export interface SecondRing {
  readonly fromMs: number;
  /** Infinite until the rings have met, and the leases of the ring that yields have ended. */
  toMs: number;
  /** Whether an instance of this ring has seen an instance of another. */
  isMeeting: boolean;
  /** The names of the rings that have certainly acted twice. */
  readonly acted: Set<string>;
  /** The names of the rings that the other instances had before the meeting. */
  readonly contested: Set<string>;
  /** The names of the rings that its founders may have resumed from their disks. */
  readonly resumed: readonly string[];
  readonly founders: readonly Counted[];
  /** The instances that belonged to other rings at its start. */
  readonly others: readonly Counted[];
}

/** An instance that has started without the ring's state, and belongs to no ring yet. */
interface Newcomer {
  readonly startMs: number;
  /** The configured addresses that could neither answer nor refuse since the start. */
  readonly silent: Set<string>;
  /** Since when each instance that has the newcomer's address could reach it. */
  readonly reachableSince: Map<Counted, number>;
  /** The rings that it has continued from its disk. */
  readonly resumed: Set<string>;
  wasDisturbed: boolean;
  /** When it first saw an instance of a ring, or had been within reach of one for long enough. */
  foundMs: number;
}

/** Voters contact their seeds every 2 s, and a join takes a few round trips. */
const REACH_MS = 3000;
/** A bootstrap that has begun when a voter arrives too late may still complete. */
const IN_FLIGHT_MS = 1000;
/** From when all instances see each other without a fault: an election, and the end of leases. */
const YIELD_MS = 10_000;

export class SecondRings<Instance extends Counted> {
  readonly all: SecondRing[] = [];
  readonly #world: Surroundings<Instance>;
  readonly #newcomers = new Map<Instance, Newcomer>();
  /** The memories that belong to a second ring. All others belong to the first. */
  readonly #sides = new Map<Memory, SecondRing>();
  /** The names of the rings whose state a memory has. */
  readonly #states = new Map<Memory, Set<string>>();
  /** The rings whose state an instance has reported as given up, until it lists voters again. */
  readonly #yielded = new Map<Counted, Set<string>>();
  readonly #released = new Map<Memory, string>();
  /** The rings whose votes may still be on a disk, because a fault or a kill has disturbed the close. */
  readonly #unconfirmed = new Map<Memory, readonly string[]>();
  #unitedAt = Infinity;

  constructor(world: Surroundings<Instance>) {
    this.#world = world;
  }

  get isOpen(): boolean {
    return this.all.some(({ toMs }) => toMs === Infinity);
  }

  /** An instance that closes gives up its votes, also those on its disk, except in the given ring. */
  closing({ memory }: Instance, keptRing: string): void {
    this.#released.set(memory, keptRing);
    if (this.#world.isDisturbed()) this.#keepVotes(memory);
  }

  crashed({ memory }: Instance): void {
    if (this.#released.has(memory)) this.#keepVotes(memory);
  }

  /** An instance has reported that its ring has yielded to another. */
  yielded(instance: Instance, ring: string): void {
    this.#yielded.set(instance, (this.#yielded.get(instance) ?? new Set<string>()).add(ring));
  }

  /** Not for the first instances, which all meet before any fault. */
  started(instance: Instance): void {
    const { name, memory } = instance;
    const rings = this.#states.get(memory) ?? new Set();
    const keptRing = this.#released.get(memory);
    for (const ring of rings) if (ring !== (keptRing ?? ring)) rings.delete(ring);
    this.#released.delete(memory);
    if (rings.size === this.#world.rings) return;
    this.#sides.delete(memory);
    this.#newcomers.set(instance, {
      startMs: this.#world.now(),
      silent: new Set(this.#world.addressesOf(name).filter((address) => address !== name)),
      reachableSince: new Map(),
      resumed: new Set(),
      wasDisturbed: false,
      foundMs: Infinity,
    });
  }

  /** Called after each fault, before each verdict, and at short intervals. */
  review(): void {
    const running = this.#world.running();
    for (const [instance, newcomer] of this.#newcomers) {
      if (running.includes(instance)) this.#noteFaults(instance, newcomer, running);
      else this.#newcomers.delete(instance);
    }
    for (const instance of running) {
      const { memory } = instance;
      const yielded = this.#yielded.get(instance);
      for (const ring of yielded ?? []) {
        if (this.#world.votersOf(instance, ring).length > 0) yielded?.delete(ring);
      }
      const rings = this.#world.ringsOf(instance);
      if (rings.length === 0) continue;
      const isNew = (ring: string): boolean => !this.#hasResumed(instance, ring);
      if (this.#newcomers.has(instance) && rings.some(isNew)) this.#onServed(instance, running);
      this.#states.set(memory, new Set([...(this.#states.get(memory) ?? []), ...rings]));
    }
    for (const instance of this.#newcomers.keys()) this.#joinFinder(instance, running);
    if (this.isOpen) this.#noteMeetings(running);
  }

  /** The second ring that explains why two instances act at once now. */
  between(one: Instance, other: Instance): SecondRing | undefined {
    const sides = [one, other].map(({ memory }) => this.#sides.get(memory));
    if (sides[0] !== sides[1]) return sides[0] ?? sides[1];
    // While a ring yields, its instances change sides one by one.
    return this.all.find(({ isMeeting, toMs }) => isMeeting && toMs === Infinity);
  }

  /**
   * The second ring that explains why a call misses now what was acknowledged earlier. If the other
   * instances never had that ring, no two rings meet, and only the census can explain the loss.
   */
  since(acknowledgedMs: number, ring: string): SecondRing | undefined {
    return this.all.findLast(({ toMs, contested, acted }) => {
      return acknowledgedMs <= toMs && (contested.has(ring) || acted.has(ring));
    });
  }

  /** The second rings whose meeting must be reported: an instance of each side has lived to see it. */
  witnessed(): SecondRing[] {
    const running = new Set<Counted>(this.#world.running());
    return this.all.filter(({ founders, others }) =>
      [founders, others].every((side) => side.some((one) => running.has(one))),
    );
  }

  /** The rings that have served one of the instances, or whose voters one of them lists. */
  #ringsKnownTo(instances: readonly Counted[]): string[] {
    const running = this.#world.running().filter((one) => instances.includes(one));
    const served = instances.flatMap((one) => this.#statesOf(one));
    const all = new Set([...this.#states.values()].flatMap((rings) => Array.from(rings)));
    const listed = [...all].filter((ring) =>
      running.some((one) => this.#world.votersOf(one, ring).length > 0),
    );
    return [...served, ...listed];
  }

  #statesOf(instance: Counted): string[] {
    const rings = [...(this.#states.get(instance.memory) ?? [])];
    return rings.filter((ring) => this.#yielded.get(instance)?.has(ring) !== true);
  }

  #keepVotes(memory: Memory): void {
    this.#unconfirmed.set(memory, [...(this.#states.get(memory) ?? [])]);
  }

  /** Whether a newcomer's ring continues from its disk: only that can serve before the wait has ended. */
  #hasResumed(instance: Instance, ring: string): boolean {
    const { startMs, resumed } = this.#newcomers.get(instance) as Newcomer;
    const isEarly = this.#world.now() - startMs < NEW_RING_MS;
    if (isEarly && this.#unconfirmed.get(instance.memory)?.includes(ring)) resumed.add(ring);
    return resumed.has(ring);
  }

  #noteFaults(instance: Instance, newcomer: Newcomer, running: readonly Instance[]): void {
    const world = this.#world;
    const { name } = instance;
    const { silent, reachableSince } = newcomer;
    newcomer.wasDisturbed ||= world.isDisturbed();
    const isWaiting = world.now() - newcomer.startMs < NEW_RING_MS;
    for (const address of silent) {
      // A voter that answers late does not make a bootstrap legal.
      const isVoter = running.some((one) => one.name === address && !this.#newcomers.has(one));
      if (world.connects(name, address) && (isWaiting || !isVoter)) silent.delete(address);
    }
    for (const other of running) {
      const canReach =
        world.addressesOf(other.name).includes(name) && world.connects(name, other.name);
      if (!canReach) reachableSince.delete(other);
      else if (!reachableSince.has(other)) reachableSince.set(other, world.now());
    }
  }

  /** A newcomer belongs to the ring of an instance that it sees, or that had the time to reach it. */
  #joinFinder(instance: Instance, running: readonly Instance[]): void {
    const newcomer = this.#newcomers.get(instance) as Newcomer;
    const now = this.#world.now();
    const finder = running.find((other) => {
      if (this.#newcomers.has(other)) return false;
      const reachableMs = now - (newcomer.reachableSince.get(other) ?? Infinity);
      // A member stays listed for seconds after a partition, and may join a ring in that time.
      const isInTouch =
        this.#world.sees(instance, other) && this.#world.connects(instance.name, other.name);
      return reachableMs >= REACH_MS || isInTouch;
    });
    if (finder === undefined) return;
    newcomer.foundMs = Math.min(newcomer.foundMs, now);
    const isInTime = now - newcomer.startMs < NEW_RING_MS;
    if (isInTime || now >= newcomer.foundMs + IN_FLIGHT_MS) {
      this.#assign(instance, this.#sides.get(finder.memory));
    }
  }

  #onServed(instance: Instance, running: readonly Instance[]): void {
    const world = this.#world;
    const group = running.filter((one) => {
      return this.#newcomers.has(one) && (one === instance || world.sees(instance, one));
    });
    const others = running.filter((one) => !this.#newcomers.has(one));
    const leader = others.find((one) => world.follows(instance, one));
    const isSecond = others.length > 0 && leader === undefined && this.#isUnreached(group);
    const known = leader ?? others.find((one) => world.sees(instance, one));
    let side = known && this.#sides.get(known.memory);
    if (isSecond && side === undefined) {
      const fromMs = Math.min(...group.map((one) => this.#newcomers.get(one)?.startMs ?? 0));
      const state = { toMs: Infinity, isMeeting: false, acted: new Set<string>() };
      const contested = new Set(this.#ringsKnownTo(others));
      const resumed = group.flatMap(({ memory }) =>
        Array.from(this.#states.get(memory) ?? []).concat(this.#unconfirmed.get(memory) ?? []),
      );
      side = { fromMs, contested, resumed, founders: group, others, ...state };
      this.all.push(side);
      this.#unitedAt = Infinity;
    }
    for (const one of group) {
      this.#assign(one, side);
      this.#unconfirmed.delete(one.memory);
    }
  }

  #isUnreached(group: readonly Instance[]): boolean {
    const world = this.#world;
    return group.some((one) => {
      const { startMs, silent, wasDisturbed } = this.#newcomers.get(one) as Newcomer;
      return wasDisturbed && world.now() - startMs >= NEW_RING_MS && silent.size < group.length;
    });
  }

  #assign(instance: Instance, side: SecondRing | undefined): void {
    this.#newcomers.delete(instance);
    if (side !== undefined) this.#sides.set(instance.memory, side);
  }

  #noteMeetings(running: readonly Instance[]): void {
    const world = this.#world;
    const placed = running.filter((one) => !this.#newcomers.has(one));
    for (const instance of placed) {
      const side = this.#sides.get(instance.memory);
      if (side === undefined) continue;
      side.isMeeting ||= placed.some((other) => {
        // Rings can exchange messages before their members have exchanged lists.
        const hasMet =
          world.sees(instance, other) ||
          world.follows(instance, other) ||
          world.follows(other, instance);
        return this.#sides.get(other.memory) !== side && hasMet;
      });
      if (side.isMeeting) continue;
      for (const ring of this.#ringsKnownTo(side.others)) side.contested.add(ring);
      for (const ring of world.ringsOf(instance)) {
        const isKnown = side.others.some((one) => this.#statesOf(one).includes(ring));
        // An instance can join a ring of the others before it lists them as members.
        const voters = world.votersOf(instance, ring);
        const hasJoined = side.others.some(({ name }) => voters.includes(name));
        if (isKnown && !hasJoined && !side.resumed.includes(ring)) side.acted.add(ring);
      }
    }
    const isUnited =
      !world.isDisturbed() && running.every((one) => running.every((it) => world.sees(one, it)));
    this.#unitedAt = isUnited ? Math.min(this.#unitedAt, world.now()) : Infinity;
    if (world.now() < this.#unitedAt + YIELD_MS) return;
    for (const ring of this.all) ring.toMs = Math.min(ring.toMs, world.now());
    this.#sides.clear();
  }
}
