/**
 * Injects the faults of a plan, and records each with its duration. Faults of different kinds
 * overlap freely, and so do partitions.
 * @see docs/campaigns.md#plans
 * @module
 */
import { around, way } from "hearsay/sim";
import { clockErrorMs } from "../conditions/clocks.ts";
import type { Fault } from "./history.ts";
import type { Machines } from "./machines.ts";

/** Begins a fault, and returns the function that ends it. */
type Inject = (machines: Machines, fault: Fault) => (() => void) | void;

/** How often a database with reordered commits changes their delay. */
const REORDER_MS = 40;

/** Applies a fault to each of its machines. */
function each(
  inject: (all: Machines, machine: string, ...details: string[]) => () => void,
): Inject {
  return (all, { machines, details }) => {
    const ends = machines.map((machine) => inject(all, machine, ...details));
    return () => ends.forEach((end) => end());
  };
}

/** `Faults` derives the cut links from all active faults. */
const CUTS: Inject = () => {};

const INJECTIONS: Readonly<Record<string, Inject>> = {
  partition: CUTS,
  cut: CUTS,
  offline: CUTS,
  discovery: () => {},
  reject: ({ cluster: { links } }, { machines, details: [answer = "reset"] }) => {
    links.reject(answer as "reset" | "icmp", around(...machines));
    return () => links.unblock(undefined, around(...machines));
  },
  proxy: ({ cluster }, { machines, fromMs, toMs }) => {
    for (const machine of machines) cluster.restartProxy(machine, Math.min(toMs - fromMs, 60_000));
  },
  block: ({ cluster: { links } }, { machines, details: [protocol = "udp"] }) => {
    links.block(protocol as "udp" | "tcp", around(...machines));
    return () => links.unblock(protocol as "udp" | "tcp", around(...machines));
  },
  silence: ({ cluster }, { machines }) => cluster.links.silence(around(...machines)),
  clog: ({ cluster: { links } }, { machines }) => {
    links.clog(around(...machines));
    return () => links.unclog(around(...machines));
  },
  blackhole: ({ cluster: { links } }, { machines, details: [bytes = "1400"] }) => {
    links.setBlackHole(Number(bytes), around(...machines));
    return () => links.setBlackHole(undefined, around(...machines));
  },
  loss: ({ cluster: { links } }, { machines, details: [percent] }) => {
    const place = machines.length > 0 ? around(...machines) : undefined;
    links.setLoss(Number(percent) / 100, place);
    return () => links.setLoss(0, place);
  },
  delay: ({ cluster: { links }, history: { service } }, { machines, details: [ms] }) => {
    const place = machines.length > 0 ? around(...machines) : undefined;
    links.setLatency(Number(ms), place);
    return () => links.setLatency([service.latencyMs / 4, service.latencyMs], place);
  },
  line: each(({ cluster: { links } }, machine, kbits) => {
    links.setLine(machine, 1000 * Number(kbits));
    return () => links.setLine(machine, undefined);
  }),
  pause: each(({ cluster }, machine, queue) => {
    cluster.pause(machine, undefined, { fullAcceptQueue: queue === "full" });
    return () => cluster.resume(machine);
  }),
  stall: each(({ cluster }, machine, ms = "500") => {
    cluster.stall(machine, Number(ms));
    return () => cluster.stall(machine, 0);
  }),
  slow: each(({ cluster }, machine, ms = "5") => {
    cluster.slow(machine, Number(ms));
    return () => cluster.slow(machine, 0);
  }),
  drift: each(({ cluster }, machine, percent) => {
    cluster.drift(machine, Number(percent) / 100);
    return () => cluster.drift(machine, 0);
  }),
  clock: ({ cluster, history }, { machines, details: [errorMs] }) => {
    for (const machine of machines) {
      cluster.stepClock(machine, Number(errorMs) - clockErrorMs(history, machine, cluster.now()));
    }
  },
  disk: each(({ cluster, history }, machine, state) => {
    const disk = cluster.disk(machine);
    if (state === "slow") disk.delayMs = 500;
    else disk[state === "full" ? "isFull" : "isDenied"] = true;
    return () => {
      disk.mend();
      disk.delayMs = history.service.diskMs;
    };
  }),
  store: ({ cluster, database, arbiter, history }, { machines, details: [state, ms] }) => {
    let cancel = (): void => {};
    const reorder = (): void => {
      database.commitDelayMs = Number(ms) * cluster.random() ** 3;
      cancel = cluster.setTimeout(reorder, REORDER_MS);
    };
    for (const store of [database, arbiter]) {
      if (state === "down") store.isDown = true;
      else if (state === "lossy") store.losesAnswers = true;
      else if (state === "slow") store.delayMs = Number(ms);
    }
    if (state === "paused") database.isPaused = true;
    else if (state === "late") database.commitDelayMs = Number(ms);
    else if (state === "reordered") reorder();
    else if (state === "refusing") for (const machine of machines) database.refused.add(machine);
    return () => {
      cancel();
      database.mend();
      arbiter.mend();
      database.delayMs = history.service.databaseMs || 1;
    };
  },
};

/** A partition also applies to the machines that it names before they exist. */
const SEPARATES = new Set(["partition", "cut", "offline"]);

export class Faults {
  readonly #machines: Machines;
  /** The active faults, each with the function that ends it. */
  readonly #active = new Map<Fault, () => void>();
  /** The directed links that are cut, as `m1 m2`. */
  readonly #cut = new Set<string>();

  constructor(machines: Machines) {
    this.#machines = machines;
  }

  /** A fault replaces the active fault of its kind, unless both can hold at once. */
  begin(kind: string, named: readonly string[], details: readonly string[], forMs: number): void {
    const all = this.#machines;
    const { cluster, history } = all;
    const exists = (machine: string): boolean =>
      kind === "pause" || kind === "slow"
        ? all.running(machine) !== undefined
        : SEPARATES.has(kind) || all.instances.has(machine);
    const machines = named.filter(exists);
    if (machines.length === 0 && named.length > 0) return;
    const isRival = (other: Fault): boolean =>
      other.kind === kind &&
      !SEPARATES.has(kind) &&
      (!["pause", "drift"].includes(kind) || other.machines.some((it) => machines.includes(it)));
    this.end(isRival);
    const fromMs = cluster.now();
    const fault = { kind, machines, details, fromMs, toMs: fromMs + forMs };
    const end = (INJECTIONS[kind] as Inject)(all, fault);
    history.faults.push(fault);
    this.#active.set(fault, end ?? (() => {}));
    if (forMs < Infinity) cluster.setTimeout(() => this.end((it) => it === fault), forMs);
    this.apply();
  }

  end(isChosen: (fault: Fault) => boolean): void {
    const { cluster, history } = this.#machines;
    for (const [fault, end] of this.#active) {
      if (!isChosen(fault)) continue;
      this.#active.delete(fault);
      // The simulator ends the restart of a proxy by itself.
      if (fault.kind !== "proxy") fault.toMs = cluster.now();
      history.note("operator", `${[fault.kind, ...fault.machines].join(" ")} ends`);
      end();
    }
    this.apply();
  }

  /** Cuts exactly the links that an active fault or a lost host cuts. */
  apply(): void {
    const { cluster, instances, database, arbiter, history } = this.#machines;
    const active = [...this.#active.keys()];
    const isLost = (machine: string): boolean => {
      const { exitMs = Infinity } = instances.get(machine) ?? {};
      const isOfLoss = (it: Fault): boolean => it.details[0] === "lose" && it.toMs === exitMs;
      return history.faults.some((it) => isOfLoss(it) && it.machines[0] === machine);
    };
    const lost = new Set(instances.keys().filter(isLost));
    const cuts = ({ kind, machines }: Fault, from: string, to: string): boolean => {
      const [hasFrom, hasTo] = [machines.includes(from), machines.includes(to)];
      return kind === "cut" ? hasFrom && !hasTo : SEPARATES.has(kind) && hasFrom !== hasTo;
    };
    for (const from of instances.keys()) {
      for (const to of instances.keys().filter((it) => it !== from)) {
        const link = `${from} ${to}`;
        const isCut = lost.has(from) || lost.has(to) || active.some((it) => cuts(it, from, to));
        if (isCut === this.#cut.has(link)) continue;
        this.#cut[isCut ? "add" : "delete"](link);
        cluster.links[isCut ? "cut" : "repair"](way([from], [to]));
      }
      const isCutOff = active.some(
        ({ kind, machines, details }) =>
          machines.includes(from) && (kind === "offline" || details[0] === "unreachable"),
      );
      for (const { cutOff } of [database, arbiter]) cutOff[isCutOff ? "add" : "delete"](from);
    }
  }
}
