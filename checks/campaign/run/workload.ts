/**
 * The contract of a workload: how a program uses one feature, and the checkers that judge that use.
 * @module
 */
import type { Conditions } from "../conditions/conditions.ts";
import type { Feature } from "./app.ts";
import type { Call, History, Instance } from "./history.ts";

export interface Violation {
  readonly text: string;
  /** When the violation was seen. */
  readonly atMs: number;
  /** When the thing happened that was lost, repeated or awaited. */
  readonly sinceMs?: number;
  readonly by?: Instance;
  /** The call that failed, or whose effect is missing. */
  readonly call?: Call;
}

/** Yields each violation, and the numbers of obligations that it has examined. */
export type Checker = () => Iterable<Violation | number>;

export interface Workload extends Feature {
  /** Whether the feature works again, or has had all the time that the manual gives it. */
  hasRecovered?(): boolean;
  /** Whether the manual allows a halt now that only an operator can end. */
  needsOperator?(): boolean;
  readonly checkers: Readonly<Record<string, Checker>>;
  /** Yields the samples of each cost. A campaign judges them over all its seeds. */
  readonly costs?: Readonly<Record<string, () => Iterable<number>>>;
}

/** @param given returns the conditions of the history so far */
export type MakeWorkload = (history: History, given: () => Conditions) => Workload;
