/**
 * Plots how a measure develops during a run: the mean over all runs, its standard error, and the
 * theoretical curve.
 * @module
 */
import { curveOf } from "./experiment.ts";
import type { Curve, CurveSpec, Sample } from "./experiment.ts";
import type { Plot, Series } from "../figures/plot.ts";
import { figure, finiteOrNone } from "../figures/statistics.ts";

/** One line of a plot, which shows one measure for the runs with one set of parameters. */
export interface CurveLine {
  readonly name: string;
  readonly measure: string;
  readonly parameters: object;
  readonly values: Sample;
  /** The index of the line's colour. */
  readonly colour: number;
}

/**
 * @param measures the description of each measure
 * @param yLabel the label of the y axis. If it is empty, the plot has its own legend; otherwise the
 * legend of the page names the lines.
 */
export function curvePlot(
  spec: CurveSpec,
  measures: Readonly<Record<string, string>>,
  lines: readonly CurveLine[],
  yLabel: string,
): Plot {
  const curves = lines.map(({ values, measure }) => curveOf(spec, values, measure));
  const x = [...new Set(curves.flatMap((curve) => curve.x))].toSorted((a, b) => a - b);
  const series = lines.flatMap(({ name, parameters, measure, colour }, index): Series[] => {
    const curve = curves[index] as Curve;
    const places = new Map(curve.x.map((place, i) => [place, i]));
    const at = (values: readonly number[]): (number | null)[] =>
      x.map((place) => finiteOrNone(values[places.get(place) ?? -1] ?? NaN));
    const own = { name, y: at(curve.y), errors: at(curve.errors), colour };
    const { theory } = spec;
    if (theory === undefined || measure !== spec.y) return [own];
    const wanted = theory.at(parameters, x).map((value) => finiteOrNone(value));
    return [own, { name: `${name}, ${theory.name}`, y: wanted, dashed: theory.name, colour }];
  });
  return {
    title: spec.title,
    group: "Curves",
    xLabel: measures[spec.x] ?? spec.x,
    yLabel,
    hasLegend: yLabel === "",
    x: x.map((_, index) => index),
    xNames: x.map((place) => figure(place, 6)),
    series,
    scale: spec.scale ?? "linear",
  };
}
