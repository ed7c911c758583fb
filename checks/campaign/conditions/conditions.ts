/**
 * The conditions of the guarantees that all features share: when a service was disturbed, and which
 * instances could reach each other. They follow from what the operator has done, and never from a
 * node's own account.
 * @module
 */
import { isStatic, seedMachines } from "../plan/plan.ts";
import { overlaps } from "../run/history.ts";
import type { Fault, History, Instance, Period } from "../run/history.ts";
import { isJob } from "../run/providers.ts";

/** The manual: a crash is detected within 10 s, and a majority takes over within 12 s. */
const CRASH_MS = 13_000;
/** The manual: after a mass loss, a single survivor needs about two minutes. */
const SOLE_SURVIVOR_MS = 120_000;
/** The number of members that a node watches. */
const WATCHED = 2;
/** After a fault, member lists heal within about 10 s, and a majority then needs its 12 s. */
const HEAL_MS = 22_000;
/** Separate clusters of gossip nodes merge through their seeds, which they contact once a minute. */
const GOSSIP_MERGE_MS = 75_000;
/** TCP doubles its pause after each lost segment, up to this time. */
const BACKOFF_MS = 120_000;
/** A new cluster waits this long for the members of an older cluster. */
export const NEW_RING_MS = 5000;

/** These faults separate their machines from all other machines. */
const SEPARATIONS = new Set(["partition", "cut", "offline", "reject"]);
/** These faults keep a process from running on time. */
const STALLS = new Set(["pause", "stall", "slow"]);
/** These faults leave the traffic between instances alone. */
const OFF_NETWORK = new Set(["crash", "disk", "store", "discovery"]);
/** The manual's assumptions allow these faults, or `clocks.ts` accounts for them. */
const HARMLESS = new Set(["clock", "drift"]);

/** A fault, until the service has had the time to recover from it. */
export interface Disturbance extends Period {
  readonly fault: Fault;
}

/** An instance that could reach no older instance at its start, and so may start another cluster. */
export interface Split extends Period {
  readonly founder: Instance;
}

export class Conditions {
  readonly history: History;
  readonly disturbances: Disturbance[] = [];
  readonly splits: Split[] = [];

  constructor(history: History) {
    this.history = history;
    for (const fault of history.faults.filter(({ kind }) => !HARMLESS.has(kind))) {
      this.disturbances.push({ fault, fromMs: fault.fromMs, toMs: this.#recoveredMs(fault) });
    }
    for (const founder of history.instances) {
      if (!this.#startsApart(founder)) continue;
      const fromMs = founder.startMs;
      const toMs = Math.max(this.calmFrom(fromMs + NEW_RING_MS), this.#mergedMs(fromMs));
      this.splits.push({ founder, fromMs, toMs });
    }
    for (const { founder, fromMs, toMs } of this.splits) {
      const fault = { kind: "split", machines: [founder.machine], details: [], fromMs, toMs };
      this.disturbances.push({ fault, fromMs, toMs });
    }
  }

  /** The faults that were active in a period, or from which the service was still recovering. */
  faultsAround(fromMs: number, toMs = fromMs): Fault[] {
    return this.disturbances.filter((it) => overlaps(it, fromMs, toMs)).map(({ fault }) => fault);
  }

  isCalm(fromMs: number, toMs = fromMs): boolean {
    return !this.disturbances.some((it) => overlaps(it, fromMs, toMs));
  }

  /** Whether nothing but crashes disturbed a period. */
  isConnected(fromMs: number, toMs = fromMs): boolean {
    return this.faultsAround(fromMs, toMs).every(({ kind }) => kind === "crash");
  }

  /** Whether a period was calm, and no instance was starting or closing. */
  isSteady(fromMs: number, toMs = fromMs): boolean {
    const isChanging = ({ startMs, readyMs, endMs, exitMs }: Instance): boolean =>
      overlaps({ fromMs: startMs, toMs: Math.min(readyMs, exitMs) }, fromMs, toMs) ||
      overlaps({ fromMs: endMs, toMs: exitMs }, fromMs, toMs);
    return this.isCalm(fromMs, toMs) && !this.history.instances.some(isChanging);
  }

  /** The first time from `fromMs` at which the service has been calm for `forMs`. */
  calmFrom(fromMs: number, forMs = 0): number {
    const ends = this.disturbances.filter((it) => it.fromMs <= fromMs + forMs && fromMs < it.toMs);
    if (ends.length === 0) return fromMs + forMs;
    return this.calmFrom(Math.max(...ends.map(({ toMs }) => toMs)), forMs);
  }

  /** Whether an instance may have run late in a period. */
  isStalled({ machine }: Instance, fromMs: number, toMs = fromMs): boolean {
    return this.history.faults.some(
      (it) => STALLS.has(it.kind) && it.machines.includes(machine) && overlaps(it, fromMs, toMs),
    );
  }

  /** Whether a fault may have hidden two machines from each other at some time in a period. */
  mayHide(one: string, other: string, fromMs: number, toMs = fromMs): boolean {
    return this.faultsAround(fromMs, toMs).some(({ kind, machines }) => {
      if (OFF_NETWORK.has(kind) || kind === "split") return false;
      const [hasOne, hasOther] = [machines.includes(one), machines.includes(other)];
      if (SEPARATIONS.has(kind) && kind !== "offline") return hasOne !== hasOther;
      return machines.length === 0 || hasOne || hasOther;
    });
  }

  /** Whether a machine certainly got no answer from another machine throughout a period. */
  isSilent(machine: string, asker: string, fromMs: number, toMs = fromMs): boolean {
    return [...this.history.faults, ...this.history.silences].some((fault) => {
      const { kind, machines } = fault;
      if (fromMs < fault.fromMs || fault.toMs <= toMs) return false;
      if (kind === "silent") return machines.includes(machine);
      const isBetween = machines.includes(machine) !== machines.includes(asker);
      return (kind === "partition" || kind === "offline") && isBetween;
    });
  }

  /** Whether an address that the instances look for may have been silent in a period. */
  hasSilentEntry(fromMs: number, toMs = fromMs): boolean {
    const { service, silences } = this.history;
    const seeds = seedMachines(service);
    const isListed = (silence: Fault): boolean =>
      isStatic(service)
        ? seeds.includes(silence.machines[0] as string)
        : fromMs <= silence.fromMs + Math.max(service.dropMs, 45_000);
    return service.retired > 0 || silences.some((it) => overlaps(it, fromMs, toMs) && isListed(it));
  }

  /** Whether a configured address had no process at some time in a period. */
  lacksSeed(fromMs: number, toMs = fromMs): boolean {
    const { service, instances } = this.history;
    const isUp = (seed: string) =>
      instances.some((it) => it.machine === seed && it.runs(fromMs, toMs));
    return !seedMachines(service).every(isUp);
  }

  /** Whether a provider has listed an instance that has exited, and no other that runs. */
  findsOnlyExited(by: Instance, atMs: number): boolean {
    const { service, instances } = this.history;
    const listed = instances.filter(
      (it) =>
        it !== by && this.listedMs(it) <= by.startMs && by.startMs < it.exitMs + service.dropMs,
    );
    return listed.length > 0 && !listed.some((it) => it.runs(atMs));
  }

  /** Whether an instance may belong to a second cluster in a period. */
  mayBeApart({ startMs }: Instance, fromMs: number, toMs = fromMs): boolean {
    return this.splits.some((split) => overlaps(split, startMs) && overlaps(split, fromMs, toMs));
  }

  /** From when the configuration or the provider names an instance. */
  listedMs({ machine, startMs }: Instance): number {
    const { service } = this.history;
    if (isStatic(service)) return seedMachines(service).includes(machine) ? startMs : Infinity;
    return service.kind === "gossip" && isJob(machine) ? Infinity : startMs + service.listMs;
  }

  #recoveredMs({ kind, fromMs, toMs }: Fault): number {
    if (kind === "crash") return toMs + (this.#isMassLoss(toMs) ? SOLE_SURVIVOR_MS : CRASH_MS);
    if (kind === "loss" || kind === "blackhole") {
      return toMs + HEAL_MS + Math.min(BACKOFF_MS, 2 * (toMs - fromMs));
    }
    return SEPARATIONS.has(kind) || STALLS.has(kind) ? this.#mergedMs(toMs) : toMs + HEAL_MS;
  }

  /** Whether one member has survived the crash of more members than it watches. */
  #isMassLoss(atMs: number): boolean {
    const { service, instances } = this.history;
    const crashed = instances.filter(
      ({ isCrash, exitMs }) => isCrash && atMs - CRASH_MS < exitMs && exitMs <= atMs,
    );
    const running = instances.filter((it) => it.runs(atMs, atMs + CRASH_MS));
    const isSole = running.length === 1 && (running[0] as Instance).startMs < atMs;
    return service.kind === "node" && isSole && crashed.length > WATCHED;
  }

  /** Separate clusters merge once a listed instance has run for long enough. */
  #mergedMs(fromMs: number): number {
    const mergeMs = this.history.service.kind === "gossip" ? GOSSIP_MERGE_MS : HEAL_MS;
    const times = this.history.instances.map((instance) => {
      const doneMs = Math.max(fromMs, this.listedMs(instance)) + mergeMs;
      return doneMs < instance.endMs ? doneMs : Infinity;
    });
    return Math.min(...times);
  }

  /** Whether DNS may have omitted a running instance in a period, although the manual forbids that. */
  #isDropped({ machine }: Instance, fromMs: number, toMs: number): boolean {
    const { service, faults } = this.history;
    const isOutage = (it: Fault): boolean =>
      it.kind === "offline" &&
      it.machines.includes(machine) &&
      it.fromMs + service.dropMs <= Math.min(toMs, it.toMs) &&
      fromMs <= it.toMs;
    return service.find === "dns" && faults.some(isOutage);
  }

  /** With a provider that lists all instances, a node of `createNode` knows whom it has not reached. */
  #startsApart(newcomer: Instance): boolean {
    const { service, instances } = this.history;
    const [fromMs, toMs] = [newcomer.startMs, newcomer.startMs + NEW_RING_MS];
    const elders = instances.filter(
      (it) => it !== newcomer && it.startMs <= fromMs && fromMs < it.endMs,
    );
    if (service.kind === "node" && !isStatic(service)) {
      const isDropped = (elder: Instance): boolean =>
        this.#isDropped(elder, fromMs, newcomer.readyMs);
      const ready = elders.filter(({ readyMs }) => readyMs <= fromMs);
      return (
        ready.length > 0 &&
        ready.every((it) => isDropped(it) || it.exitMs < newcomer.readyMs) &&
        ready.some(isDropped)
      );
    }
    // Members of `createNode` also call their seeds.
    const isCalled = service.kind === "node" && this.listedMs(newcomer) <= fromMs;
    const isMet = (elder: Instance): boolean =>
      (isCalled || this.listedMs(elder) <= fromMs) &&
      elder.runs(fromMs, Math.min(toMs, newcomer.endMs)) &&
      !this.mayBeApart(elder, fromMs) &&
      !this.mayHide(elder.machine, newcomer.machine, fromMs, toMs);
    // Instances that start together meet each other, which says nothing about the older instances.
    const ready = elders.filter(({ readyMs }) => readyMs <= fromMs);
    if (ready.length > 0) return !ready.some(isMet);
    const isListed = [newcomer, ...elders].some((it) => this.listedMs(it) <= toMs);
    return elders.length > 0 && !(isListed && this.isConnected(fromMs, toMs));
  }
}
