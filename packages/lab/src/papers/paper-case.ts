/**
 * A case describes one claim of a paper, and how that claim is measured with the production state
 * machines.
 *
 *     case ─ variants × runs ─▶ experiment ─▶ Results ─▶ value ─▶ within tolerance?
 *
 * A value is compared with the paper's value. If it is known to differ from the paper, the case
 * gives the reason and its own expected value instead.
 *
 * Each paper has a list of cases. They run the experiments of `hearsay experiment`, with parameters
 * that any user can set.
 * @module
 */
import type { Experiment, Sample } from "../experiments/experiment.ts";
import { valuesOf } from "../experiments/experiment.ts";
import { summary, sum } from "../figures/statistics.ts";

export interface PaperCase {
  /** A short, stable name that selects the case on the command line. */
  readonly id: string;
  readonly claim: string;
  /** The section, table or figure of the paper that makes the claim. */
  readonly source: string;
  /** The protocol of the experiment. @default the paper's own protocol */
  readonly protocol?: string;
  readonly experiment: string;
  /**
   * The named sets of parameters whose results the case evaluates. A variant that is a list is a
   * grid, whose results are merged.
   */
  readonly variants: Readonly<Record<string, object | readonly object[]>>;
  /** Smaller variants for `--quick`, if a grid takes too long. */
  readonly quickVariants?: Readonly<Record<string, object | readonly object[]>>;
  /**
   * The number of runs of each set of parameters, each with its own seed. `quickRuns` is the number
   * with `--quick`.
   */
  readonly runs: number;
  readonly quickRuns: number;
  readonly values: readonly PaperValue[];
}

export interface PaperValue {
  readonly what: string;
  readonly unit?: string;
  /**
   * The paper's value, as printed or as read off a figure. It is absent if the paper gives only a
   * rule.
   */
  readonly paper?: string;
  /** The expected value. */
  readonly expected: number;
  /**
   * The allowed difference from `expected`. Four standard errors of the measured value are allowed
   * instead, if that is more.
   */
  readonly tolerance: number;
  /**
   * Makes `expected` a one-sided bound: `most` accepts any smaller value, and `least` accepts any
   * greater value.
   */
  readonly bound?: "most" | "least";
  /** The expected value and the tolerance that apply to the smaller `quickVariants`. */
  readonly quick?: { readonly expected: number; readonly tolerance: number };
  /**
   * The reason why the paper's value is not expected here. If it is set, `expected` is our own
   * value, so that a change is still noticed.
   */
  readonly why?: string;
  readonly ours: (results: Results) => Estimate | number;
}

/** A value with its standard error. */
export interface Estimate {
  readonly value: number;
  readonly standardError: number;
}

/**
 * The ratio of the standard error of the median to that of the mean, for normally distributed
 * values. It is √(π/2).
 */
const MEDIAN_ERROR = 1.2533;

/** The measured values of a case's variants. */
export class Results {
  readonly #samples: ReadonlyMap<string, Sample>;

  constructor(samples: ReadonlyMap<string, Sample>) {
    this.#samples = samples;
  }

  /** Returns the values of a measure. `variant` defaults to the first variant. */
  values(measure: string, variant?: string): readonly number[] {
    return valuesOf(this.sample(variant), measure);
  }

  /** Returns all measurements of a variant. */
  sample(variant?: string): Sample {
    const sample =
      variant === undefined ? [...this.#samples.values()][0] : this.#samples.get(variant);
    if (sample === undefined) throw new Error(`BUG: no variant ${variant}`);
    return sample;
  }

  mean(measure: string, variant?: string): Estimate {
    const { mean, standardError } = summary(this.values(measure, variant));
    return { value: mean, standardError };
  }

  /**
   * Returns the mean of a measure whose values are 0 or 1. The standard error assumes that
   * `expected` is the true proportion.
   */
  share(measure: string, expected: number, variant?: string): Estimate {
    const values = this.values(measure, variant);
    const standardError = Math.sqrt((expected * (1 - expected)) / values.length);
    return { value: summary(values).mean, standardError };
  }

  median(measure: string, variant?: string): Estimate {
    const { p50, standardError } = summary(this.values(measure, variant));
    return { value: p50, standardError: MEDIAN_ERROR * standardError };
  }

  p99(measure: string, variant?: string): number {
    return summary(this.values(measure, variant)).p99;
  }

  most(measure: string, variant?: string): number {
    return summary(this.values(measure, variant)).max;
  }

  least(measure: string, variant?: string): number {
    return -Math.max(...this.values(measure, variant).map((value) => -value));
  }

  /**
   * Returns the mean of the measure `y` at the point of a curve where the measure `x` equals
   * `place`.
   */
  at(x: string, place: number, y: string, variant?: string): Estimate {
    const ys = this.values(y, variant);
    const places = this.values(x, variant);
    const { mean, standardError } = summary(ys.filter((_, index) => places[index] === place));
    return { value: mean, standardError };
  }

  sum(measures: readonly string[], variant?: string): number {
    return sum(measures.flatMap((measure) => this.values(measure, variant)));
  }

  /**
   * Returns the sum of some measures in `variant`, as a percentage of the same sum in the variant
   * `of`.
   */
  percent(measures: readonly string[], variant: string, of: string): number {
    return (100 * this.sum(measures, variant)) / this.sum(measures, of);
  }
}

export interface Verdict {
  readonly value: PaperValue;
  readonly ours: number;
  /** The standard error of `ours`, or NaN if there was only a single run. */
  readonly standardError: number;
  /** The allowed difference from the expected value. */
  readonly allowed: number;
  readonly passed: boolean;
}

/** The results of a case whose runs are complete. */
export interface CaseOutcome {
  readonly paperCase: PaperCase;
  readonly experiment: Experiment;
  readonly results: Results;
  /** The number of runs of each set of parameters. */
  readonly runs: number;
  /** A description of the number of runs, and of what `--quick` has reduced. */
  readonly size: string;
  readonly verdicts: readonly Verdict[];
}

/** @param quick whether the results are those of the quick variants */
export function judge(given: PaperValue, results: Results, quick: boolean): Verdict {
  const value = quick && given.quick !== undefined ? { ...given, ...given.quick } : given;
  const found = value.ours(results);
  const { value: ours, standardError } =
    typeof found === "number" ? { value: found, standardError: 0 } : found;
  const chance = Number.isNaN(standardError) ? 0 : 4 * standardError;
  const allowed = Math.max(value.tolerance, chance);
  const away = ours - value.expected;
  // Allow an extra millionth, because a different order of additions can change the last digits.
  const limit = allowed + 1e-6 * Math.abs(value.expected);
  const passed =
    value.bound === "most"
      ? away <= limit
      : value.bound === "least"
        ? away >= -limit
        : Math.abs(away) <= limit;
  return { value, ours, standardError, allowed, passed };
}
