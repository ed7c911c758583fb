/**
 * Checks aggregates. One epoch after the faults, every live node must know the mean, the count, the
 * minimum and the maximum of all live nodes.
 *
 *     calm ── an epoch with loss and crashes ── a fault-free epoch ──▶ result within tolerance
 *
 * @module
 */
import type {
  Aggregated,
  AggregateResult,
} from "../../../hearsay/src/gossip/aggregation/protocol/index.ts";
import type { NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * The allowed error of a mean, relative to the range of values. A correct epoch stays below this
 * error.
 */
const MEAN_ERROR = 0.01;
/**
 * The allowed relative error of a count. It is larger because a count converges more slowly than a
 * mean.
 */
const COUNT_ERROR = 0.05;

/** The source from which the checker reads the values and the results of aggregates. */
export interface TotalsSubject {
  /** The value that a node contributes. */
  valueOf(node: string): number;
  /** The latest result of a node. */
  resultOf(node: string): AggregateResult | undefined;
}

export class Totals {
  readonly name = "totals";
  /** The number of results that were checked. */
  looks = 0;
  readonly #subject: TotalsSubject;

  constructor(subject: TotalsSubject) {
    this.#subject = subject;
  }

  /**
   * Checks that the result in an event is plausible: the minimum does not exceed the maximum, the
   * mean is finite, the variance is not negative, and the count is positive. This must hold even
   * during faults.
   */
  event(event: NodeEvent): string | undefined {
    if (event.type !== "aggregated") return undefined;
    this.looks++;
    const { min, max, mean, variance, count = 1 } = (event as Aggregated).result;
    const isSound = min <= max && Number.isFinite(mean) && variance >= 0 && count > 0;
    return isSound ? undefined : `reports mean ${mean}, min ${min}, max ${max}, count ${count}`;
  }

  /** Describes each live node whose result is wrong or missing. */
  wrong(live: readonly string[]): string[] {
    const values = live.map((node) => this.#subject.valueOf(node));
    const [min, max] = [Math.min(...values), Math.max(...values)];
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
    return live.flatMap((node) => {
      this.looks++;
      const result = this.#subject.resultOf(node);
      if (result === undefined) return [`${node} has no result`];
      const { count = 0 } = result;
      const off = [
        Math.abs(result.mean - mean) > MEAN_ERROR * (max - min) &&
          `mean ${result.mean}, not ${mean}`,
        Math.abs(count - live.length) > COUNT_ERROR * live.length &&
          `count ${count}, not ${live.length}`,
        result.min !== min && `min ${result.min}, not ${min}`,
        result.max !== max && `max ${result.max}, not ${max}`,
      ].filter((text) => text !== false);
      return off.length === 0 ? [] : [`${node} in epoch ${result.epoch}: ${off.join(", ")}`];
    });
  }
}
