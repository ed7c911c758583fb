/**
 * A case: one claim of a paper, and how it is measured with the production machines.
 *
 *     case ─ variants × runs ─▶ experiment ─▶ Results ─▶ value ─▶ within tolerance?      reproduced, or not
 *                                                              └▶ or: differs, and why   with an expected value of our own
 *
 * The cases of a protocol are a list of these. They run experiments of `hearsay experiment`, with
 * parameters that everyone can set.
 * @module
 */
import type { Experiment, Sample } from "../experiments/experiment.ts";
import { valuesOf } from "../experiments/experiment.ts";
import { summary, sum } from "../figures/statistics.ts";

export interface PaperCase {
  /** A short name for the command line, which does not change. */
  readonly id: string;
  readonly claim: string;
  /** The place in the paper. */
  readonly source: string;
  /** The protocol of the experiment. @default the paper's own protocol */
  readonly protocol?: string;
  readonly experiment: string;
  /**
   * Parameters by name. A case compares the results of one set or of several. A list is a grid.
   */
  readonly variants: Readonly<Record<string, object | readonly object[]>>;
  /** Smaller variants for `--quick`, if a grid takes too long. */
  readonly quickVariants?: Readonly<Record<string, object | readonly object[]>>;
  /** Runs of each set of parameters, each with its own seed; and with `--quick`. */
  readonly runs: number;
  readonly quickRuns: number;
  readonly values: readonly PaperValue[];
}

export interface PaperValue {
  readonly what: string;
  readonly unit?: string;
  /**
   * The paper's value, as printed or read off its figure. Missing if the paper only has a rule.
   */
  readonly paper?: string;
  /** The expected value. */
  readonly expected: number;
  /**
   * The allowed difference: this, or four standard errors of the measured value, whichever is
   * larger.
   */
  readonly tolerance: number;
  /** Whether smaller values, or greater ones, are fine as well. */
  readonly bound?: "most" | "least";
  /** The expected value for smaller `quickVariants`. */
  readonly quick?: { readonly expected: number; readonly tolerance: number };
  /**
   * Why the paper's value is not expected here. `expected` is then our own value, so that a change
   * is noticed.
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
 * The standard error of a median, relative to that of the mean, for normally distributed values. It
 * is √(π/2).
 */
const MEDIAN_ERROR = 1.2533;

/** The measured values of a case's variants. */
export class Results {
  readonly #samples: ReadonlyMap<string, Sample>;

  constructor(samples: ReadonlyMap<string, Sample>) {
    this.#samples = samples;
  }

  /** Without a name: the first variant. */
  values(measure: string, variant?: string): readonly number[] {
    return valuesOf(this.sample(variant), measure);
  }

  /** All that was measured in a variant. */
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

  /** The mean of zeros and ones. Its error assumes that `expected` is the true share. */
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

  /** The values of `y` at one `x` of a curve. */
  at(x: string, place: number, y: string, variant?: string): Estimate {
    const ys = this.values(y, variant);
    const places = this.values(x, variant);
    const { mean, standardError } = summary(ys.filter((_, index) => places[index] === place));
    return { value: mean, standardError };
  }

  sum(measures: readonly string[], variant?: string): number {
    return sum(measures.flatMap((measure) => this.values(measure, variant)));
  }

  /** The sum of some measures in one variant, in per cent of the same sum in another. */
  percent(measures: readonly string[], variant: string, of: string): number {
    return (100 * this.sum(measures, variant)) / this.sum(measures, of);
  }
}

export interface Verdict {
  readonly value: PaperValue;
  readonly ours: number;
  /** What chance may have added to it; NaN after a single run. */
  readonly standardError: number;
  /** The allowed difference from the expected value. */
  readonly allowed: number;
  readonly passed: boolean;
}

/** A case after its runs. */
export interface CaseOutcome {
  readonly paperCase: PaperCase;
  readonly experiment: Experiment;
  readonly results: Results;
  /** Of each set of parameters. */
  readonly runs: number;
  /** Describes the number of runs, and what `--quick` has reduced. */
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
  // A millionth, because another order of additions can change the last digits.
  const limit = allowed + 1e-6 * Math.abs(value.expected);
  const passed =
    value.bound === "most"
      ? away <= limit
      : value.bound === "least"
        ? away >= -limit
        : Math.abs(away) <= limit;
  return { value, ours, standardError, allowed, passed };
}
