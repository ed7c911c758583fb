/**
 * The record of what the instances of a lifecycle history called and saw. The checkers read nothing else.
 * @module
 */
import type { Call } from "../agreement/linearizability.ts";
import type { ClockStep } from "../clock-errors.ts";
import type { LineTransfer } from "../line-transfer.ts";
import type { LifecyclePlan } from "./plan.ts";

export type MapContents = ReadonlyMap<string, number | undefined>;
export type SeenError = Error & { readonly code?: string; readonly mayHaveRun?: boolean };

export interface PublicCall {
  readonly instance: string;
  readonly method: string;
  readonly calledMs: number;
  settledMs?: number;
  /** `"killed"` if the process was killed during the call. */
  outcome: "pending" | "resolved" | "rejected" | "killed";
  error?: SeenError;
  /** Whether the program had closed neither the map nor the node when the call settled. */
  wasOpen?: boolean;
}

/** Each key is set once, and may then be deleted. */
export interface SeenWrite {
  readonly key: string;
  /** `undefined` for a deletion. */
  readonly value: number | undefined;
  /** `Infinity` without a time to live. */
  readonly lifeMs: number;
  readonly call: PublicCall;
  /** Whether the operator has removed every replica that was known to have the write. */
  isOrphaned: boolean;
}

export interface SeenDestruction {
  readonly call: PublicCall;
  /** The writes that had been acknowledged at the call. */
  readonly earlier: readonly SeenWrite[];
  /** The writes that the calling instance had at the call. */
  readonly seen: readonly SeenWrite[];
  /** When the call settled or its process was killed, and the number of writes until then. */
  end?: { readonly atMs: number; readonly writes: number };
  /** Whether the operator has removed every replica that was known to have the deletions. */
  isOrphaned: boolean;
}

/** The contents of a replica when `ready()` resolved. */
interface ReadyCopy {
  readonly call: PublicCall;
  readonly contents: MapContents;
  /** The keys that all ready replicas had at the call, if one of those replicas is still open. */
  readonly available: readonly string[];
  /** The keys that the cluster must still have, whether or not an instance has the map open. */
  readonly kept: readonly string[];
}

interface FinalCopy {
  readonly instance: string;
  readonly contents: MapContents;
  readonly watched: MapContents;
}

export class LifecycleHistory {
  readonly plan: LifecyclePlan;
  readonly calls: PublicCall[] = [];
  readonly writes: SeenWrite[] = [];
  readonly destructions: SeenDestruction[] = [];
  readonly updates: (Pick<Call, "key" | "f" | "value" | "seen"> & { call: PublicCall })[] = [];
  /** When the watcher of a ready replica last got each key. */
  readonly arrivedMs: Map<string, number> = new Map();
  /** When the watcher of a replica that was not ready yet last got each key. */
  readonly loadedMs: Map<string, number> = new Map();
  readonly readyCopies: ReadyCopy[] = [];
  readonly finalCopies: FinalCopy[] = [];
  readonly transfers: LineTransfer[] = [];
  /** `trouble` events, and exceptions that would end a process. */
  readonly troubles: SeenError[] = [];
  readonly log: string[] = [];
  readonly clockSteps: ClockStep[] = [];
  /** When each `ERR_CLOCK` was reported. */
  readonly clockReportsMs: number[] = [];
  /** When all instances had run for long enough to report their clocks, after writes of short-lived keys. */
  clocksDueMs: number = Infinity;
  /** When the final copies were read. */
  readMs: number = Infinity;
  hasCrash = false;
  /** From this time, all instances run and have had time to recover. */
  steadyMs: number = Infinity;

  constructor(plan: LifecyclePlan) {
    this.plan = plan;
  }
}
