/**
 * An experiment is a simulation that runs many times with different seeds and takes measurements.
 *
 *     parameters + seed ──▶ run ──▶ Sample        { firstMs: [12100], fullMs: [12480] }
 *                       × runs, on several threads
 *                       ──▶ merged ──▶ statistics, tables, plots, cases of the papers
 *
 * A run is a pure function. It uses the production state machines, with options that an application
 * can set.
 *
 * To add a protocol, write one file with these four parts, and add it to `experiments.ts`:
 *
 *     export const RUMOR_SPREAD = experiment(
 *       // 1. The table of options.
 *       { n: whole(1000, "nodes"), k: whole(2, "…"), ...NETWORK_OPTIONS },
 *       {
 *         name: "spread", description: "…",
 *         // 2. What is measured.
 *         measures: { residue: "share of nodes that …", hop: "…", reached: "…" },
 *         plots: [{ kind: "curve", title: "infection", x: "hop", y: "reached", theory }],
 *         run: (parameters, seed) => {
 *           // 3. How the tenants are created.
 *           const size = parameters.n;
 *           const crowd = new Crowd({ seed, size, ...networkOf(parameters), tenants });
 *           // 4. What a run does.
 *           …
 *           return { residue: [0.06], hop: [0, 1, 2], reached: [0.001, 0.4, 0.94] };
 *         },
 *       },
 *     );
 *
 * A curve consists of two measures whose values are paired by index. `flood/flood.ts` is a small,
 * complete example.
 * @module
 */
import { summary } from "../figures/statistics.ts";
import { defaultsOf } from "./option-table.ts";
import type { OptionTable, ParametersOf } from "./option-table.ts";

/** The values that a run has measured, keyed by the name of the measure. */
export type Sample = Readonly<Record<string, readonly number[]>>;

export interface Experiment<P extends object = object> {
  readonly name: string;
  /** What happens in a run, in one sentence. */
  readonly description: string;
  /** A few sentences that explain what the plots show. */
  readonly lesson?: string;
  /** The meaning of each measure, with its unit, in the order in which they are shown. */
  readonly measures: Readonly<Record<string, string>>;
  /** Every parameter with its default. The defaults show the effect in a short run. */
  readonly defaults: Readonly<P>;
  /** The allowed values of string parameters. */
  readonly choices?: Readonly<Partial<Record<keyof P & string, readonly string[]>>>;
  /**
   * The description of each parameter, except the membership options. It is used only if `options`
   * is absent.
   */
  readonly docs?: Readonly<Partial<Record<keyof P & string, string>>>;
  /**
   * Every parameter with its kind, bounds and description. If this table is absent, the kinds are
   * inferred from the defaults.
   */
  readonly options?: OptionTable;
  /** Returns the text that replaces `lesson` for these parameters, if there is one. */
  lessonOf?(parameters: P): string | undefined;
  /** Whether an option has no effect with these parameters, so that a sweep runs them only once. */
  ignores?(parameters: P, option: string): boolean;
  /** The plots that are shown in addition to the distributions of the measures. */
  readonly plots?: readonly PlotSpec<P>[];
  /**
   * Validates the parameters by creating the initial state of a run. Throws a `HearsayError` if the
   * parameters are inconsistent.
   */
  check?(parameters: P): object;
  run(parameters: P, seed: number): Sample;
}

export type PlotSpec<P extends object = object> = CurveSpec<P> | HistogramSpec | TreeSpec;

/**
 * A plot of the mean of one measure against another measure. The values of the two measures are
 * paired by index.
 */
export interface CurveSpec<P extends object = object> {
  readonly kind: "curve";
  readonly title: string;
  readonly x: string;
  readonly y: string;
  /** Further measures to draw in the same plot. */
  readonly with?: readonly string[];
  /** The colour indices for `y` and the measures in `with`. */
  readonly colours?: readonly number[];
  /** Use "log" for values that span several powers of ten. @default "linear" */
  readonly scale?: "linear" | "log";
  /**
   * Whether `y` keeps its last value after a run's curve has ended, as the fraction of nodes that
   * have a message does.
   * @default false
   */
  readonly stays?: boolean;
  /** The values that a formula predicts for the given values of x. */
  readonly theory?: {
    readonly name: string;
    at(parameters: P, x: readonly number[]): readonly number[];
  };
}

/** A plot of the distribution of a measure's values. */
export interface HistogramSpec {
  readonly kind: "histogram";
  readonly title: string;
  readonly of: string;
}

/** A diagram of the broadcast tree at the end of the first run. */
export interface TreeSpec {
  readonly kind: "tree";
  readonly title: string;
  /** The name of a measure that has one value per node: the number of the node's parent, or -1. */
  readonly parents: string;
}

/** An experiment whose parameters come from a table of options. */
export function experiment<const T extends OptionTable>(
  options: T,
  rest: Omit<Experiment<ParametersOf<T>>, "options" | "defaults" | "choices" | "docs">,
): Experiment<ParametersOf<T>> {
  return { ...rest, options, defaults: defaultsOf(options) };
}

/** Merges several samples by concatenating the values of each measure. */
export function merge(samples: readonly Sample[]): Sample {
  const merged: Record<string, number[]> = {};
  for (const sample of samples) {
    for (const [measure, values] of Object.entries(sample)) {
      const all = (merged[measure] ??= []);
      for (const value of values) all.push(value);
    }
  }
  return merged;
}

/** The values of a measure; an empty list if no run had any. */
export function valuesOf(sample: Sample, measure: string): readonly number[] {
  return sample[measure] ?? [];
}

export interface Curve {
  readonly x: readonly number[];
  readonly y: readonly number[];
  /** The standard error of each mean, or NaN where there is only one value. */
  readonly errors: readonly number[];
}

/** Returns the mean of a measure at each `x`, in ascending order of `x`. */
export function curveOf(spec: CurveSpec, sample: Sample, measure: string = spec.y): Curve {
  const ys = valuesOf(sample, measure);
  const xs = valuesOf(sample, spec.x);
  const values = new Map<number, number[]>();
  const add = (at: number, value: number): void => {
    const there = values.get(at);
    if (there === undefined) values.set(at, [value]);
    else there.push(value);
  };
  for (const [index, at] of xs.entries()) add(at, ys[index] as number);
  const x = [...values.keys()].toSorted((a, b) => a - b);
  if (spec.stays === true) {
    // One run's curve ends where `x` stops increasing. Extend the curve with its last value,
    // because otherwise the means at later points would cover only the slow runs.
    for (const [index, at] of xs.entries()) {
      const next = xs[index + 1];
      if (next !== undefined && next > at) continue;
      for (const later of x) if (later > at) add(later, ys[index] as number);
    }
  }
  const summaries = x.map((at) => summary(values.get(at) ?? []));
  return {
    x,
    y: summaries.map(({ mean }) => mean),
    errors: summaries.map(({ standardError }) => standardError),
  };
}
