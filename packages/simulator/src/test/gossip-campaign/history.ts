/**
 * What the processes of a history saw, and the faults that the test injected. The
 * checkers read nothing else. A time is `Infinity` until its event has happened.
 * @module
 */
import type { ClockStep } from "../clock-errors.ts";
import type { LineTransfer } from "../line-transfer.ts";
import type { GossipPlan, StepKind } from "./plan.ts";

export interface SeenError {
  readonly atMs: number;
  readonly code: string | undefined;
  readonly message: string;
}

export interface SeenCall {
  readonly method:
    | "start"
    | "ready"
    | "publish"
    | "close"
    | "map.ready"
    | "set"
    | "delete"
    | "copies";
  readonly calledMs: number;
  settledMs: number;
  error?: SeenError;
}

export interface Publication {
  /** The index in `publications`, which the payload contains. */
  readonly id: number;
  readonly publisher: Run;
  readonly bytes: number;
  readonly call: SeenCall;
}

export interface Receipt {
  readonly atMs: number;
  readonly id: number;
  readonly origin: string;
  /** The size of the payload, or -1 if its contents do not match its id. */
  readonly bytes: number;
}

export interface LossReport {
  readonly atMs: number;
  readonly topic: string;
  readonly origin: string;
  readonly count: number;
  readonly uncertain: boolean;
}

export interface Write {
  /** The index in `writes`, which the value contains. */
  readonly id: number;
  readonly writer: Run;
  readonly map: string;
  readonly key: string;
  /** 0 for a deletion, and `Infinity` for a value that does not expire. */
  readonly lifeMs: number;
  readonly call: SeenCall;
  /** The wait for copies counts as a second call, because its rejection does not undo the write. */
  readonly copies?: { readonly count: number; readonly call: SeenCall } | undefined;
}

/** For each key, the id of the write whose value the key has. */
export type Contents = Map<string, number | undefined>;

/** A map that a run has opened. */
export interface SeenMap {
  readonly run: Run;
  readonly name: string;
  readonly ready: SeenCall;
  /** The contents when the map was opened, followed by what its watcher saw. */
  readonly changes: [key: string, id: number | undefined, atMs: number][];
  atReady?: Contents;
  atClose?: Contents;
  atEnd?: Contents;
}

/** One run of a process. */
export interface Run {
  readonly name: string;
  readonly wantsHistory: boolean;
  readonly topics: readonly string[];
  readonly startMs: number;
  /** From when the seeds or the provider certainly list the run. Any listed run is called a seed. */
  readonly listedMs: number;
  readonly calls: SeenCall[];
  readonly receipts: Receipt[];
  readonly reports: LossReport[];
  readonly troubles: SeenError[];
  /** Periodic readings of `stats().silentSeeds`. */
  readonly silentSeeds: { readonly atMs: number; readonly count: number }[];
  /** When `topic.ready()` resolved. */
  readyMs: number;
  /** When `close()` was called. */
  closeMs: number;
  exitMs: number;
  /** When the address stopped refusing connections, after the exit. */
  silentMs: number;
  wasKilled: boolean;
  /** The run's own value, and the last result that it has read. */
  aggregate?: Record<"value" | "count" | "mean" | "max", number>;
}

export interface Fault {
  /** Without a seed node, newcomers are partitioned from the older nodes. */
  readonly kind: "partition" | "no seed" | "pause" | "kill" | "loss" | "slow link";
  readonly fromMs: number;
  toMs: number;
  /** The runs on one side of a partition, the paused or slow run, or the runs that started without a seed node. */
  readonly side: Set<Run>;
}

/** Yields a description of each violation, and the numbers of obligations that it has examined. */
export type Checker = (history: GossipHistory) => Iterable<string | number>;

export class GossipHistory {
  readonly plan: GossipPlan;
  readonly runs: Run[] = [];
  readonly publications: Publication[] = [];
  readonly writes: Write[] = [];
  readonly maps: SeenMap[] = [];
  readonly faults: Fault[] = [];
  readonly transfers: LineTransfer[] = [];
  /** The steps that were possible when their time came. */
  readonly performed: StepKind[] = [];
  /** Exceptions that would end a process. */
  readonly uncaught: string[] = [];
  readonly log: string[] = [];
  readonly clockSteps: ClockStep[] = [];
  /** When the survivors last read their maps and aggregates. */
  readMs: number = Infinity;

  constructor(plan: GossipPlan) {
    this.plan = plan;
  }

  get survivors(): Run[] {
    return this.runs.filter(({ exitMs, closeMs }) => Math.min(exitMs, closeMs) === Infinity);
  }

  /** The publications that were not rejected. */
  get accepted(): Publication[] {
    return this.publications.filter(({ call }) => call.error === undefined);
  }
}

export function nameOf({ name, startMs }: Run): string {
  return `${name} (started at ${Math.round(startMs)})`;
}
