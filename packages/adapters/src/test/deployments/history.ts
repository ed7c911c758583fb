/** What the instances of one run have done and seen. Times are those of the cluster. */
import type { VirtualInstance } from "hearsay/sim";
import type { DatabaseFault, Plan } from "./plan.ts";

/** The versions of a key count from 1, and end with its deletion. 0 is a key that a replica has never had. */
export const DELETED = Infinity;

export const ms = (time: number): string => `${Math.round(time)} ms`;
export const named = (key: string, version: number): string => {
  return version === DELETED ? `the deletion of ${key}` : `version ${version} of ${key}`;
};

export interface Call {
  readonly by: Life;
  readonly calledAt: number;
  returnedAt?: number;
  error?: string;
  /** What the error has said. */
  mayHaveRun?: boolean | undefined;
}

export interface Write extends Call {
  readonly key: string;
  readonly version: number;
  readonly copies: 0 | 1 | "all";
  confirmedAt?: number;
}

/** A call of `add`. */
export interface Addition extends Call {
  number?: number;
}

export interface SessionCall extends Call {
  readonly action: "login" | "logout" | "read";
  readonly id: string;
  /** Orders calls within one virtual instant. */
  callsBeforeReturn?: number;
  isFound?: boolean;
}

export interface Tick {
  readonly by: Life;
  /** The time for which the task was scheduled. */
  readonly slot: string;
  readonly askedAt: number;
  answeredAt?: number;
  ranAt?: number;
}

/** One instance. */
export class Life {
  readonly process: VirtualInstance;
  /** The versions that its replica has had of each key, in order. */
  readonly versions = new Map<string, { readonly version: number; readonly at: number }[]>();
  mapReadyAt = Infinity;
  topicReadyAt = Infinity;
  presenceReadyAt = Infinity;
  /** The keys in the room when presence was ready. */
  firstPresent: readonly string[] = [];
  /** The keys that it tracks. */
  tracked: readonly string[] = [];
  /** When it published each of its messages, which are numbered from 0. */
  readonly published: number[] = [];
  /** The numbers of the messages that it has received, by publisher. */
  readonly received = new Map<string, number[]>();
  /** How many messages it was told that it has missed, by publisher. */
  readonly missed = new Map<string, number>();
  readonly troubles: { readonly code: string; readonly message: string; readonly at: number }[] =
    [];

  constructor(process: VirtualInstance) {
    this.process = process;
  }

  get name(): string {
    return this.process.name;
  }

  /** Whether it was ready at the first time, and nobody had begun to end it at the second. */
  serves(from: number, to = from): boolean {
    return this.process.readyAt <= from && to < this.process.stoppingAt;
  }

  get survives(): boolean {
    return this.process.stoppingAt === Infinity;
  }

  versionAt(key: string, time: number): number {
    return this.versions.get(key)?.findLast(({ at }) => at <= time)?.version ?? 0;
  }
}

export class History {
  readonly plan: Plan;
  readonly lives: Life[] = [];
  readonly writes: Write[] = [];
  /** The latest write of each key. */
  readonly latest = new Map<string, Write>();
  readonly jobRuns: {
    readonly by: Life;
    readonly token: number;
    readonly from: number;
    to: number;
  }[] = [];
  readonly ticks: Tick[] = [];
  readonly sessionCalls: SessionCall[] = [];
  readonly additions: Addition[] = [];
  /** The episodes of faults of the database, until their last call has ended. */
  readonly faults: { readonly kind: DatabaseFault; readonly from: number; readonly to: number }[] =
    [];
  /** Calls that were rejected, other than those of sessions and durable maps. */
  readonly errors: { readonly by: Life; readonly message: string; readonly at: number }[] = [];

  constructor(plan: Plan) {
    this.plan = plan;
  }

  get survivors(): Life[] {
    return this.lives.filter(({ survives }) => survives);
  }

  /** Whether no instance is killed at once. Every run with a database kills them all. */
  get isGraceful(): boolean {
    return this.plan.end !== "sigkill" && !this.hasDatabase;
  }

  get hasDatabase(): boolean {
    return this.plan.database !== undefined;
  }

  /** Whether the database had a fault between two times. */
  isFaulty(from: number, to: number): boolean {
    return this.faults.some((fault) => fault.from <= to && from <= fault.to);
  }

  /**
   * Whether a call at `seenAt` may miss a tick or a session: only if an instance has stopped since the acknowledgement
   * and left no instance serving, and never with a database.
   */
  mayForget(acknowledgedAt: number, seenAt: number): boolean {
    if (this.hasDatabase) return false;
    return this.lives.some(({ process: { stoppingAt, exitedAt } }) => {
      const isBetween = acknowledgedAt <= exitedAt && stoppingAt <= seenAt;
      return isBetween && !this.lives.some((life) => life.serves(stoppingAt));
    });
  }

  /** Whether at least one instance was serving at every moment between two times. Data in memory lives no longer. */
  isContinuous(from: number, to = Infinity): boolean {
    const ends = this.lives.map(({ process }) => process.stoppingAt);
    const moments = [from, ...ends.filter((at) => from < at && at <= to && at < Infinity)];
    return moments.every((at) => this.lives.some((life) => life.serves(at)));
  }

  /** Whether every instance that exited between two times left one behind that had joined the cluster while it still served. */
  isWitnessed(from: number, to: number): boolean {
    return this.lives.every(({ process: { stoppingAt, exitedAt: at } }) => {
      const outlives = (life: Life) => life.mapReadyAt < stoppingAt && at < life.process.stoppingAt;
      return at < from || at > to || this.lives.some(outlives);
    });
  }
}

/** What a survivor shows when it is asked at the end. */
export interface FinalState {
  readonly life: Life;
  readonly at: number;
  readonly map: ReadonlyMap<string, number>;
  readonly present: readonly string[];
  /** Why its session store does not answer. */
  readonly sessionError: string | undefined;
  /** Why `add` fails, in a run with a database. */
  readonly additionError: string | undefined;
}
