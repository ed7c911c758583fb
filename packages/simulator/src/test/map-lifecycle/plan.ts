/**
 * What a seed decides about a history of the map lifecycle campaign: the deployment and the steps.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { drawLine } from "../line-transfer.ts";
import type { SlowLine } from "../line-transfer.ts";

const LEVELS = ["memory", "quorum", "database", "quorum"] as const;
const WRITES = ["set", "set with a copy", "set everywhere", "delete"] as const;
const UPDATES = ["add", "add", "update", "take", "latest"] as const;
const GRACEFUL = [
  "close map",
  "close all maps",
  "reopen",
  "join",
  "leave",
  "close",
  "restart",
  "restart all",
] as const;
const CRASHES = ["stop", "kill", "kill and restart", "kill all"] as const;
const DESTRUCTIONS = ["destroy", "destroy", "destroy and reuse"] as const;
/** The times to live of the writes that only plans with wrong clocks have. */
export const LIVES_MS = {
  "set for seconds": 2000,
  "set for minutes": 1_800_000,
  "set for hours": 10_800_000,
} as const;
/** The error that a machine's clock has after each step. */
export const CLOCK_ERRORS_MS = {
  "clock right": 0,
  "clock 4 s ahead": 4000,
  "clock 8 s ahead": 8000,
  "clock 35 s ahead": 35_000,
  "clock 8 s behind": -8000,
  "clock 1 h ahead": 3_600_000,
  "clock 1 h behind": -3_600_000,
} as const;
/** In this random stream, the seeds that once failed without wrong clocks draw none. */
const CLOCK_STREAM = 217;
/** In this random stream, the seeds that once failed without a quiet tenant draw none. */
const TENANT_STREAM = 125;
/** In this random stream, the seeds that once failed without `destroy()` draw none. */
const DESTRUCTION_STREAM = 220;
/** In this random stream, the seeds that once failed without a slow line draw none. */
const LINE_STREAM = 370;
const TRANSFERS = ["first copy", "writes", "repair", "hand-over"] as const;
/** Longer than the detection of a crash and the copy to a new spare replica. */
export const CALM_MS = 30_000;

export type ClockVerb = keyof typeof CLOCK_ERRORS_MS;
export type WriteVerb = (typeof WRITES)[number] | keyof typeof LIVES_MS;
export type UpdateVerb = (typeof UPDATES)[number];
type LifecycleVerb =
  | "open"
  | "start"
  | (typeof GRACEFUL | typeof CRASHES | typeof DESTRUCTIONS)[number];

export interface LifecycleStep {
  /** Unique in its plan. A write stores this number. */
  readonly id: number;
  /** The time since the previous step. No step waits for the result of a call. */
  readonly afterMs: number;
  readonly machine: string;
  readonly verb: WriteVerb | UpdateVerb | LifecycleVerb | ClockVerb;
}

/** The line of one machine throughout a history, and the bulk data that crosses it in the end. */
export interface MachineLine extends SlowLine {
  readonly machine: string;
  readonly transfer: (typeof TRANSFERS)[number];
}

export interface LifecyclePlan {
  readonly seed: number;
  readonly level: (typeof LEVELS)[number];
  readonly machines: readonly string[];
  /** The time of a disk access on each machine; `undefined` without snapshots. */
  readonly diskMs: readonly number[] | undefined;
  readonly databaseMs: number;
  readonly latencyMs: readonly [number, number];
  /** Whether discovery lists all instances and reports exits. Otherwise all machines are seeds. */
  readonly hasDiscovery: boolean;
  readonly opensAtStart: boolean;
  /** Whether the operator meets the conditions under which the manual guarantees updates. */
  readonly isCareful: boolean;
  readonly line?: MachineLine | undefined;
  readonly steps: readonly LifecycleStep[];
}

export function planLifecycle(seed: number): LifecyclePlan {
  const rng = new Sfc32(seed, 74);
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  const level = LEVELS[seed % LEVELS.length] as LifecyclePlan["level"];
  const machines = ["a", "b", "c", "d"].slice(0, pick([2, 2, 3, 3, 3, 4]));
  const disks = pick([undefined, [1], [5, 20], [1, 20, 150]]);
  // Omitting some verbs makes long sequences of the remaining verbs likely.
  const enabled = [...GRACEFUL, ...pick([[], CRASHES, CRASHES])].filter(() => rng.below(2) === 0);
  const opensAtStart = rng.below(3) === 0;
  // With few replicas, the map often moves between instances through their disks.
  const closings = opensAtStart
    ? (["reopen"] as const)
    : (["close map", "close all maps"] as const);
  const verbs = [
    [...enabled, ...closings],
    ["open", "open", "start"],
    pick([WRITES, WRITES, UPDATES]),
    UPDATES,
  ] as const;
  const gapsMs = pick([
    [1, 1, 5, 30, 30, 200],
    [1, 5, 30, 200, 200, 2000],
  ]);
  const steps = Array.from({ length: 20 + rng.below(40) }, (_, i) => ({
    id: i + 1,
    afterMs: rng.below(rng.below(40) === 0 ? 15_000 : pick(gapsMs)),
    machine: pick(machines),
    verb: pick<LifecycleStep["verb"]>(pick(verbs)),
  }));
  // A final power failure shows what the disks really have.
  if (disks !== undefined && rng.below(2) === 0) {
    steps.push({ id: steps.length + 1, afterMs: rng.below(2000), machine: "a", verb: "kill all" });
  }
  const withTenant = opensAtStart
    ? steps
    : withQuietTenant(steps, machines, new Sfc32(seed, TENANT_STREAM));
  const withClocks = withWrongClocks(withTenant, machines, new Sfc32(seed, CLOCK_STREAM));
  return {
    seed,
    level,
    machines,
    diskMs: disks && machines.map(() => pick(disks)),
    databaseMs: pick([1, 10, 80]),
    latencyMs: [1, pick([1, 5, 40])],
    hasDiscovery: rng.below(3) > 0,
    opensAtStart,
    isCareful: level !== "database" && rng.below(3) > 0,
    line: lineOf(machines, new Sfc32(seed, LINE_STREAM)),
    steps: withDestructions(withClocks, machines, new Sfc32(seed, DESTRUCTION_STREAM)),
  };
}

export function isClockVerb(verb: string): verb is ClockVerb {
  return verb in CLOCK_ERRORS_MS;
}

/** Gives one machine a slow line in a quarter of the plans. */
function lineOf(machines: readonly string[], rng: Sfc32): MachineLine | undefined {
  if (rng.below(4) > 0) return undefined;
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  return { ...drawLine(rng), machine: pick(machines), transfer: pick(TRANSFERS) };
}

/**
 * Begins a quarter of the plans with the life of a quiet tenant's map: one instance opens it, writes
 * and may close it, and then every instance is replaced before the map is used again.
 */
function withQuietTenant(
  later: readonly LifecycleStep[],
  machines: readonly string[],
  rng: Sfc32,
): readonly LifecycleStep[] {
  if (rng.below(4) > 0) return later;
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  const steps: LifecycleStep[] = [];
  const add = (afterMs: number, machine: string, verb: LifecycleStep["verb"]): void =>
    void steps.push({ id: later.length + steps.length + 1, afterMs, machine, verb });
  const first = pick(machines);
  add(rng.below(5000), first, "open");
  add(4000, first, "set");
  if (rng.below(2) === 0) add(pick([0, 200, 5000]), first, "close map");
  for (const machine of machines)
    add(CALM_MS, machine, pick(["restart", "restart", "kill and restart"] as const));
  add(CALM_MS, pick(machines), "open");
  return [...steps, ...later];
}

/** Adds up to three calls of `destroy()` to a third of the plans. Half of the calls overlap no step. */
function withDestructions(
  basic: readonly LifecycleStep[],
  machines: readonly string[],
  rng: Sfc32,
): readonly LifecycleStep[] {
  if (rng.below(3) > 0) return basic;
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  const steps = [...basic];
  for (let left = 1 + rng.below(3); left > 0; left--) {
    const gapMs = pick([0, 30, 3000, 3000]);
    const verbs = [pick(DESTRUCTIONS), pick(["open", "set", "add"] as const)];
    const added = verbs.map((verb, i) => ({
      id: steps.length + i + 1,
      afterMs: gapMs,
      machine: pick(machines),
      verb,
    }));
    steps.splice(1 + rng.below(steps.length), 0, ...added);
  }
  return steps;
}

/** Adds steps of clocks, and keys that expire, to a third of the plans. */
function withWrongClocks(
  basic: readonly LifecycleStep[],
  machines: readonly string[],
  rng: Sfc32,
): readonly LifecycleStep[] {
  if (rng.below(3) > 0) return basic;
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  const errors = Object.keys(CLOCK_ERRORS_MS) as ClockVerb[];
  const writes = Object.keys(LIVES_MS) as WriteVerb[];
  const verbs = [
    ...Array.from({ length: 1 + rng.below(3) }, () =>
      pick(["clock 1 h ahead" as const, pick(errors), pick(errors)]),
    ),
    ...Array.from({ length: 10 }, () => pick(writes)),
  ];
  const steps = [...basic];
  for (const verb of verbs) {
    const step = {
      id: steps.length + 1,
      afterMs: pick([0, 200, 2000]),
      machine: pick(machines),
      verb,
    };
    steps.splice(rng.below(steps.length), 0, step);
  }
  return steps;
}
