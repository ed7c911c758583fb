/**
 * Formats the results of an experiment as text or as JSON.
 *
 *     one set of parameters    a row for each measure, followed by the curves
 *     a sweep                  a row for each measure, and a column for each set of parameters
 *     a large sweep            a row for each set of parameters, and a column for each measure
 *
 * @module
 */
import { columns } from "@hearsay/terminal/tables";
import type { Cell } from "./arguments.ts";
import { curveOf, valuesOf } from "./experiment.ts";
import type { CurveSpec, Experiment, Sample } from "./experiment.ts";
import { figure, summary } from "../figures/statistics.ts";

export interface ExperimentReport {
  readonly protocol: string;
  readonly experiment: Experiment;
  /** The seed of the first run of each cell. */
  readonly seed: number;
  readonly cells: readonly MeasuredCell[];
}

export interface MeasuredCell extends Cell {
  /** The number of runs that completed. */
  readonly runs: number;
  readonly values: Sample;
}

/**
 * The maximum number of parameter sets that are shown side by side. This constant and the next two are
 * chosen to fit a terminal.
 */
const SETS_ABREAST = 6;
/** The maximum number of points of a curve that are printed. */
const POINTS = 30;
const BAR = 32;

export function titleOf({ protocol, experiment, cells, seed }: ExperimentReport): string {
  const [{ runs = 0 } = {}] = cells;
  const each = cells.length > 1 ? " of each" : "";
  return `${protocol} ${experiment.name}: ${experiment.description}; ${runs} ${runs === 1 ? "run" : "runs"}${each} from seed ${seed} on`;
}

export function reportText(report: ExperimentReport): string {
  const { experiment, cells } = report;
  const [only] = cells;
  const body =
    cells.length > 1
      ? sweepText(experiment, cells)
      : [measuresText(experiment, only?.values ?? {}), ...curvesText(experiment, only)].join(
          "\n\n",
        );
  return `${titleOf(report)}\n\n${body}`;
}

export function reportJson({ protocol, experiment, seed, cells }: ExperimentReport): object {
  const head = { protocol, experiment: experiment.name, seed };
  const bodies = cells.map(({ parameters, swept, runs, values }) => ({
    parameters,
    ...(cells.length > 1 && { swept }),
    runs,
    measures: summaries(experiment, values),
    values,
  }));
  return cells.length === 1 ? { ...head, ...bodies[0] } : { ...head, cells: bodies };
}

/**
 * Returns the measures that have values and get their own statistics. Measures that make up a curve
 * or a tree are left out: the x of a curve, for example, is a position and not a measured value.
 */
export function ownMeasures(
  { measures, plots = [] }: Experiment,
  cells: readonly Pick<MeasuredCell, "values">[],
): [string, string][] {
  const axes = new Set(
    plots.flatMap((plot) => {
      if (plot.kind === "tree") return [plot.parents];
      return plot.kind === "curve" ? [plot.x, plot.y, ...(plot.with ?? [])] : [];
    }),
  );
  const hasValues = (name: string): boolean =>
    cells.some(({ values }) => valuesOf(values, name).length > 0);
  return Object.entries(measures).filter(([name]) => !axes.has(name) && hasValues(name));
}

/** The options whose values are names that need no label. */
const NAMING = new Set(["protocol", "config"]);

/** The name of a cell: its values of the swept options. */
export function cellName({ swept }: Pick<Cell, "swept">): string {
  return Object.entries(swept)
    .map(([name, value]) => (NAMING.has(name) ? valueText(value) : `${name} ${valueText(value)}`))
    .join(", ");
}

/** Formats the value of an option as the command line gives it. */
export function valueText(value: unknown): string {
  return Array.isArray(value) ? value.join("..") : String(value);
}

function summaries(experiment: Experiment, all: Sample): object {
  const names = ownMeasures(experiment, [{ values: all }]).map(([name]) => name);
  return Object.fromEntries(names.map((name) => [name, summary(valuesOf(all, name))]));
}

function measuresText(experiment: Experiment, all: Sample): string {
  const rows = ownMeasures(experiment, [{ values: all }]).map(([name, meaning]) => {
    const { count, mean, deviation, p50, p99, max } = summary(valuesOf(all, name));
    const figures = [mean, deviation, p50, p99, max].map((value) => figure(value));
    return [name, String(count)].concat(figures, meaning);
  });
  return columns(["MEASURE", "VALUES", "MEAN", "SD", "P50", "P99", "MAX", "MEANING"], rows);
}

function curvesText(experiment: Experiment, cell: MeasuredCell | undefined): string[] {
  if (cell === undefined) return [];
  const curves = (experiment.plots ?? []).filter((plot) => plot.kind === "curve");
  return curves.map((spec) => curveText(spec, experiment, cell));
}

function curveText(spec: CurveSpec, { measures }: Experiment, cell: MeasuredCell): string {
  const { x, y } = curveOf(spec, cell.values);
  const further = (spec.with ?? []).map((measure) => curveOf(spec, cell.values, measure));
  const title = `${spec.title}: ${measures[spec.y] ?? ""}, by ${measures[spec.x] ?? spec.x}`;
  if (new Set(y).size === 1) return `${title}: always ${figure(y[0] as number)}`;
  const theory = spec.theory?.at(cell.parameters, x);
  const max = Math.max(...y, 0);
  const every = Math.ceil(x.length / POINTS);
  const rows = x.flatMap((at, index) => {
    if (index % every !== 0) return [];
    const value = y[index] as number;
    const bar = "#".repeat(max === 0 ? 0 : Math.round((BAR * value) / max));
    const others = further.map((curve) => figure(curve.y[curve.x.indexOf(at)] ?? NaN));
    const expected = theory === undefined ? [] : [figure(theory[index] as number)];
    return [[figure(at, 6), figure(value), ...others, ...expected, bar]];
  });
  const head = [spec.x, spec.y, ...(spec.with ?? [])].map((name) => name.toUpperCase());
  if (spec.theory !== undefined) head.push(spec.theory.name.toUpperCase());
  return `${title}\n\n${columns(head, rows)}`;
}

function sweepText(experiment: Experiment, cells: readonly MeasuredCell[]): string {
  const measures = ownMeasures(experiment, cells);
  const mean = ({ values }: MeasuredCell, name: string): string => meanText(valuesOf(values, name));
  if (cells.length <= SETS_ABREAST) {
    const rows = measures.map(([name, meaning]) =>
      [name].concat(
        cells.map((cell) => mean(cell, name)),
        meaning,
      ),
    );
    return columns(["MEAN (SD)", ...cells.map(cellName), "MEANING"], rows);
  }
  const names = measures.map(([name]) => name);
  const rows = cells.map((cell) => [cellName(cell)].concat(names.map((name) => mean(cell, name))));
  return `${columns(["MEAN (SD)", ...names], rows)}\n\n${columns(["MEASURE", "MEANING"], measures)}`;
}

export function meanText(values: readonly number[]): string {
  const { mean, deviation } = summary(values);
  return Number.isNaN(deviation) ? figure(mean) : `${figure(mean)} (${figure(deviation)})`;
}
