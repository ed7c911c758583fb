/**
 * An experiment: a simulation that runs many times with different seeds, and measures something.
 *
 *     parameters + seed ──▶ run ──▶ Sample        { firstMs: [12100], fullMs: [12480] }
 *                       × runs, over threads
 *                       ──▶ merged ──▶ statistics, tables, plots, cases of the papers
 *
 * A run is a pure function. It uses production machines, with options that an application can set.
 *
 * To add a protocol, write one file with these four parts, and add it to `experiments.ts`:
 *
 *     export const RUMOR_SPREAD = experiment(
 *       { n: whole(1000, "nodes"), k: whole(2, "…"), ...NETWORK_OPTIONS },          its options, one table
 *       {
 *         name: "spread", description: "…",
 *         measures: { residue: "share of nodes that …", hop: "…", reached: "…" },    what is measured
 *         plots: [{ kind: "curve", title: "infection", x: "hop", y: "reached", theory }],
 *         run: (parameters, seed) => {
 *           const crowd = new Crowd({ seed, size: parameters.n, ...networkOf(parameters), tenants });   how tenants are made
 *           …                                                                        what a run does
 *           return { residue: [0.06], hop: [0, 1, 2], reached: [0.001, 0.4, 0.94] };
 *         },
 *       },
 *     );
 *
 * A curve is two measures whose values belong together by their index. `flood/flood.ts` is a small
 * complete example.
 * @module
 */
import { summary } from "../figures/statistics.ts";
import { defaultsOf } from "./option-table.ts";
import type { OptionTable, ParametersOf } from "./option-table.ts";

/** Values that a run has measured, by the name of the measure. */
export type Sample = Readonly<Record<string, readonly number[]>>;

export interface Experiment<P extends object = object> {
  readonly name: string;
  /** What happens in a run, in one sentence. */
  readonly description: string;
  /** What the pictures show, in some sentences. */
  readonly lesson?: string;
  /** The meaning of each measure, with its unit, in the order in which they are shown. */
  readonly measures: Readonly<Record<string, string>>;
  /** Every parameter with its default. The defaults show the effect in a short run. */
  readonly defaults: Readonly<P>;
  /** The allowed values of string parameters. */
  readonly choices?: Readonly<Partial<Record<keyof P & string, readonly string[]>>>;
  /** The meaning of each parameter that is no option of membership, if there are no `options`. */
  readonly docs?: Readonly<Partial<Record<keyof P & string, string>>>;
  /**
   * Every parameter with its kind, bounds and meaning. Without it, kinds follow from the defaults.
   */
  readonly options?: OptionTable;
  /** The lesson of these parameters, if it is not the usual one. */
  lessonOf?(parameters: P): string | undefined;
  /** Pictures beside the distributions of the measures. */
  readonly plots?: readonly PlotSpec<P>[];
  /**
   * Throws a `HearsayError` if these parameters do not go together. It creates what a run begins
   * with.
   */
  check?(parameters: P): object;
  run(parameters: P, seed: number): Sample;
}

export type PlotSpec<P extends object = object> = CurveSpec<P> | HistogramSpec | TreeSpec;

/** The mean of one measure over another. Their values belong together by index. */
export interface CurveSpec<P extends object = object> {
  readonly kind: "curve";
  readonly title: string;
  readonly x: string;
  readonly y: string;
  /** Other measures in the same picture. */
  readonly with?: readonly string[];
  /** Numbers of the colours, for `y` and the other measures. */
  readonly colours?: readonly number[];
  /** Use "log" for values that span several powers of ten. @default "linear" */
  readonly scale?: "linear" | "log";
  /**
   * Whether `y` keeps its last value after the end of a curve, like the share of nodes that have a
   * message. @default false
   */
  readonly stays?: boolean;
  /** The values that a formula predicts at these places. */
  readonly theory?: {
    readonly name: string;
    at(parameters: P, x: readonly number[]): readonly number[];
  };
}

/** How often a measure has each value. */
export interface HistogramSpec {
  readonly kind: "histogram";
  readonly title: string;
  readonly of: string;
}

/** The tree at the end of the first run. */
export interface TreeSpec {
  readonly kind: "tree";
  readonly title: string;
  /** A measure with a value for each node: the number of its parent, or -1. */
  readonly parents: string;
}

/** An experiment whose parameters come from a table of options. */
export function experiment<const T extends OptionTable>(
  options: T,
  rest: Omit<Experiment<ParametersOf<T>>, "options" | "defaults" | "choices" | "docs">,
): Experiment<ParametersOf<T>> {
  return { ...rest, options, defaults: defaultsOf(options) };
}

/** Joins several samples: the values of all runs, one after the other. */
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
  /** Standard errors of the means; NaN for a single value. */
  readonly errors: readonly number[];
}

/** The mean of a measure at each `x`, in the order of `x`. */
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
    // A curve ends where the next one begins. Without its last value, the mean would only cover the
    // slow ones.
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
