/**
 * What the operator has done, and what the instances have seen through the public API. Checkers
 * read nothing else. A time is `Infinity` until its event has happened.
 * @module
 */
import type { Service } from "../plan/plan.ts";

export interface SeenError {
  readonly atMs: number;
  readonly code: string | undefined;
  readonly message: string;
  readonly mayHaveRun: boolean | undefined;
}

/** One process, from its start to its exit. */
export class Instance {
  /** Such as `m2.3`, for the third process of the machine `m2`. */
  readonly label: string;
  /** The name of its node. */
  name = "";
  readonly machine: string;
  readonly release: Service["release"];
  readonly startMs: number;
  /** When its program had opened everything, so that it began to serve requests. */
  readyMs = Infinity;
  closeMs = Infinity;
  exitMs = Infinity;
  /** Whether it exited without a complete `close()`. */
  isCrash = false;
  /** When it first listed each other member, by name. */
  readonly metMs = new Map<string, number>();
  /** Its `trouble` events. */
  readonly reports: SeenError[] = [];

  constructor(label: string, machine: string, release: Service["release"], startMs: number) {
    this.label = label;
    this.machine = machine;
    this.release = release;
    this.startMs = startMs;
  }

  get endMs(): number {
    return Math.min(this.closeMs, this.exitMs);
  }

  get survives(): boolean {
    return this.endMs === Infinity;
  }

  runs(fromMs: number, toMs = fromMs): boolean {
    return this.startMs <= fromMs && toMs < this.endMs;
  }

  serves(fromMs: number, toMs = fromMs): boolean {
    return this.readyMs <= fromMs && toMs < this.endMs;
  }

  hasReported(code: string, fromMs = 0, toMs = Infinity): boolean {
    return this.reports.some((it) => it.code === code && fromMs <= it.atMs && it.atMs <= toMs);
  }

  toString(): string {
    return this.label;
  }
}

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Fault extends Period {
  /** The verb of the step, or `crash`. */
  readonly kind: string;
  readonly machines: readonly string[];
  /** The other words of the step, such as a variant or an amount. */
  readonly details: readonly string[];
  toMs: number;
}

/** The conditions under which the manual lets a call fail or wait. */
export interface Terms {
  /** The documented timeout. A call without a timeout may wait while the service is disturbed. */
  readonly timeoutMs?: number;
  /** Whether what the call needs, beyond a healthy cluster, may have been missing in a period. */
  readonly mayLack?: (fromMs: number, toMs: number) => boolean;
}

export interface Call<Result = unknown> extends Terms {
  readonly by: Instance;
  /** Such as `flags.set(k3)`. */
  readonly what: string;
  readonly calledMs: number;
  settledMs: number;
  error?: SeenError;
  result?: Result;
}

/** What the manual allows one ring, given the operator's steps. */
export interface RingConditions {
  mayHalt(fromMs: number, toMs: number): boolean;
  mayReportLoss(atMs: number): boolean;
}

export class History {
  readonly service: Service;
  readonly instances: Instance[] = [];
  readonly faults: Fault[] = [];
  /** The periods in which the address of a machine without a process answered nothing. */
  readonly silences: Fault[] = [];
  /** When a machine got an empty disk, or the operator removed members with `forceLeave`. */
  readonly interventions: {
    readonly what: string;
    readonly atMs: number;
    readonly member?: string;
  }[] = [];
  /** The instances whose halts the operator has ended, although they had reported none. */
  readonly silentHalts: Instance[] = [];
  readonly calls: Call[] = [];
  readonly rings: RingConditions[] = [];
  /** Exceptions that would have ended a process. */
  readonly uncaught: string[] = [];
  readonly log: string[] = [];
  readonly now: () => number;
  /** When the instances were read for the last time. */
  endMs = Infinity;

  constructor(service: Service, now: () => number) {
    this.service = service;
    this.now = now;
  }

  get survivors(): Instance[] {
    return this.instances.filter(({ survives }) => survives);
  }

  note(who: Instance | string, text: string): void {
    this.log.push(`${ms(this.now()).padStart(10)}  ${String(who).padEnd(8)}  ${text}`);
  }

  errorOf(error: unknown): SeenError {
    const { code, message, mayHaveRun } = error as Partial<SeenError>;
    return { atMs: this.now(), code, message: message ?? String(error), mayHaveRun };
  }
}

export function hasSucceeded({ settledMs, error }: Call): boolean {
  return settledMs < Infinity && error === undefined;
}

export function overlaps(period: Period, fromMs: number, toMs = fromMs): boolean {
  return period.fromMs <= toMs && fromMs <= period.toMs;
}

export function ms(time: number): string {
  return `${Math.round(time)} ms`;
}

export function describeCall({ what, by, calledMs }: Call): string {
  return `${what} on ${by} at ${ms(calledMs)}`;
}
