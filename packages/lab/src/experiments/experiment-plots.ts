/**
 * The plots of an experiment.
 *
 *     curve        one measure against another, with the theoretical prediction
 *     histogram    the distribution of a measure's values
 *     sweep        the mean of each measure against the swept option
 *     tree         the links that carry payloads in the first run
 *
 * Curves and histograms have one line for each set of parameters.
 * @module
 */
import type { Cell } from "./arguments.ts";
import { cellName, ownMeasures, valueText } from "./experiment-report.ts";
import type { ExperimentReport, MeasuredCell } from "./experiment-report.ts";
import { curvePlot } from "./curve-plot.ts";
import { valuesOf } from "./experiment.ts";
import type { CurveSpec } from "./experiment.ts";
import { COLOURS } from "../figures/plot.ts";
import type { Picture, Plot, Series } from "../figures/plot.ts";
import { figure, finiteOrNone, summary } from "../figures/statistics.ts";
import { treePicture } from "./tree-picture.ts";

/**
 * The maximum number of columns in a histogram of whole numbers that has one column per number.
 * Beyond the limit, and for fractional values, the values are grouped into bins. This constant,
 * `COLUMNS` and `FEW` were chosen by eye.
 */
const MAX_COLUMNS = 64;
const COLUMNS = 32;
/** A histogram needs at least this many values. */
const FEW = 8;

export function experimentPlots({ experiment, cells }: ExperimentReport): Plot[] {
  const shown = cells.slice(0, COLOURS);
  const specs = experiment.plots ?? [];
  const curves = specs.filter((spec) => spec.kind === "curve");
  const named = specs.filter((spec) => spec.kind === "histogram");
  const own = ownMeasures(experiment, cells);
  const others = own.filter(([name]) => !named.some(({ of }) => of === name));
  return [
    ...curves
      .flatMap((spec) => curvePlots(spec, experiment.measures, shown))
      // A curve needs more than one point.
      .filter(({ x }) => x.length > 1),
    ...named.map(({ title, of }) => histogram(title, of, shown)),
    ...(cells.length > 1 ? sweepPlots(own, cells) : []),
    ...others
      .filter(([name]) => shown.every(({ values }) => isSpread(valuesOf(values, name))))
      .map(([name, meaning]) => histogram(meaning, name, shown)),
  ];
}

/** Returns the tree diagrams of an experiment, for its first set of parameters. */
export function experimentPictures({ experiment, cells }: ExperimentReport): Picture[] {
  const [{ values = {}, runs = 0 } = {}] = cells;
  return (experiment.plots ?? []).flatMap((spec) => {
    if (spec.kind !== "tree") return [];
    const all = valuesOf(values, spec.parents);
    const picture = treePicture(spec.title, all.slice(0, all.length / Math.max(1, runs)));
    return picture === undefined ? [] : [picture];
  });
}

/**
 * Draws all measures of a curve in one plot if there is a single set of parameters. If several sets
 * are compared, each measure gets its own plot.
 */
function curvePlots(
  spec: CurveSpec,
  measures: Readonly<Record<string, string>>,
  cells: readonly MeasuredCell[],
): Plot[] {
  const [only] = cells;
  const drawn = [spec.y, ...(spec.with ?? [])];
  if (cells.length === 1 && only !== undefined && drawn.length > 1) {
    const lines = drawn.map((measure, i) => ({
      ...only,
      name: measures[measure] ?? measure,
      measure,
      colour: spec.colours?.[i] ?? i,
    }));
    return [curvePlot(spec, measures, lines, "")];
  }
  return drawn.map((measure) => {
    const lines = cells.map((cell, colour) => ({
      ...cell,
      name: seriesName(cell),
      measure,
      colour,
    }));
    return curvePlot(spec, measures, lines, measures[measure] ?? measure);
  });
}

function histogram(title: string, of: string, cells: readonly MeasuredCell[]): Plot {
  const all = cells.map(({ values }) => valuesOf(values, of).filter((one) => Number.isFinite(one)));
  const flat = all.flat();
  const [min, max] = flat.reduce(
    ([low, high], value) => [Math.min(low, value), Math.max(high, value)],
    [Infinity, -Infinity],
  ) as [number, number];
  const areWhole = flat.every((value) => Number.isInteger(value));
  const isNarrow = areWhole && max - min < MAX_COLUMNS;
  const width = isNarrow ? 1 : roundStep((max - min) / COLUMNS);
  const first = isNarrow ? min : Math.floor(min / width) * width;
  const count = Math.floor((max - first) / width) + 1;
  const series = cells.map((cell, index) => {
    const counts = Array.from({ length: count }, () => 0);
    const values = all[index] as number[];
    for (const value of values) {
      const at = Math.min(count - 1, Math.floor((value - first) / width));
      counts[at] = (counts[at] as number) + 1;
    }
    return { name: seriesName(cell), y: counts.map((one) => one / values.length), colour: index };
  });
  return {
    title,
    group: "Distributions",
    xLabel: of,
    yLabel: "share",
    x: Array.from({ length: count }, (_, index) => index),
    xNames: Array.from({ length: count }, (_, index) => figure(first + index * width)),
    series,
    scale: "linear",
    bars: cells.length === 1,
  };
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundStep(min: number): number {
  if (!(min > 0)) return 1;
  const ten = 10 ** Math.floor(Math.log10(min));
  return ten * ([1, 2, 5].find((step) => step * ten >= min) ?? 10);
}

/**
 * Plots each measure against the first numeric option that all cells sweep, with a line for each
 * combination of the other options. Without such an option, each cell is a bar, because names have
 * no order that a line could show.
 */
function sweepPlots(measures: readonly [string, string][], cells: readonly MeasuredCell[]): Plot[] {
  const options = [...new Set(cells.flatMap(({ swept }) => Object.keys(swept)))];
  const axis = options.find((name) => cells.every(({ swept }) => typeof swept[name] === "number"));
  const bars = axis === undefined;
  const placeOf = ({ swept }: Cell): string => {
    if (!bars) return String(swept[axis]);
    return options.length === 1 ? valueText(Object.values(swept)[0]) : cellName({ swept });
  };
  const rest = ({ swept }: Cell): string => {
    if (bars) return "";
    const { [axis]: _, ...others } = swept;
    return cellName({ swept: others });
  };
  const places = [...new Set(cells.map(placeOf))];
  const lines = [...new Set(cells.map(rest))].slice(0, COLOURS);
  const xLabel = axis ?? options.join(", ");
  const plots = measures.map(([name, meaning]): Plot => ({
    title: meaning,
    group: `By ${xLabel}`,
    xLabel,
    yLabel: `mean ${name}`,
    x: places.map((_, index) => index),
    xNames: places,
    hasCategories: bars,
    series: lines.map((line, colour) => {
      const summaries = places.map((place) => {
        const cell = cells.find((one) => placeOf(one) === place && rest(one) === line);
        return summary(valuesOf(cell?.values ?? {}, name));
      });
      return {
        name: line === "" ? name : line,
        colour,
        y: summaries.map(({ mean }) => finiteOrNone(mean)),
        errors: summaries.map(({ standardError }) => finiteOrNone(standardError)),
      };
    }),
    scale: "linear",
    bars,
    hasLegend: lines.length > 1,
  }));
  return plots
    .filter(({ series }) => new Set(series.flatMap(({ y }) => y)).size > 1)
    .map((plot) => Object.assign(plot, { scale: bars ? "linear" : scaleFor(plot.series) }));
}

/**
 * The ratio of the largest to the smallest value at which small values would lie flat on a linear
 * axis. It was chosen by eye.
 */
const WIDE_RATIO = 50;

/** Chooses a logarithmic axis if the values are all positive and span orders of magnitude. */
export function scaleFor(series: readonly Pick<Series, "y">[]): Plot["scale"] {
  const values = series.flatMap(({ y }) => y.filter((value) => value !== null));
  const positive = values.filter((value) => value > 0);
  const isWide = Math.max(...positive) >= WIDE_RATIO * Math.min(...positive);
  return isWide && positive.length === values.length ? "log" : "linear";
}

function seriesName(cell: Cell): string {
  const name = cellName(cell);
  return name === "" ? "measured" : name;
}

function isSpread(values: readonly number[]): boolean {
  return values.length >= FEW && new Set(values).size > 2;
}
