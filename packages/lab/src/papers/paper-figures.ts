/**
 * The figures of a paper's lesson, drawn from the runs of the paper's cases.
 *
 *     values    the results of several cases side by side, together with the paper's values
 *     curve     the development of a measure during the runs
 *     tree      the broadcast tree at the end of a run
 *
 * A figure is left out if none of its cases has run.
 * @module
 */
import { curvePlot } from "../experiments/curve-plot.ts";
import type { CurveLine } from "../experiments/curve-plot.ts";
import type { CurveSpec, Experiment } from "../experiments/experiment.ts";
import { treePicture } from "../experiments/tree-picture.ts";
import type { Picture, Plot, Series } from "../figures/plot.ts";
import { finiteOrNone } from "../figures/statistics.ts";
import type { CaseOutcome } from "./paper-case.ts";

/** Identifies a value by the ID of its case and by its `what`. */
export type ValuePlace = readonly [caseId: string, what: string];

export interface ValuesFigure {
  readonly kind: "values";
  readonly title: string;
  readonly xLabel: string;
  readonly yLabel: string;
  readonly x: readonly string[];
  /** The lines by name. Each line has one value for each `x`. */
  readonly lines: Readonly<Record<string, readonly ValuePlace[]>>;
  /** @default "linear" */
  readonly scale?: Plot["scale"];
  /**
   * Whether to draw bars, which suits categories that have no order.
   * @default false
   */
  readonly bars?: boolean;
}

export interface CurveFigure {
  readonly kind: "curve";
  readonly spec: CurveSpec;
  readonly yLabel: string;
  readonly lines: Readonly<Record<string, CurvePlace>>;
  /**
   * The colour index of each line.
   * @default the index of the line
   */
  readonly colours?: readonly number[];
}

export interface CurvePlace {
  readonly of: string;
  /** @default the first variant of the case */
  readonly variant?: string;
  /** @default the `y` measure of the figure's `spec` */
  readonly measure?: string;
}

export interface TreeFigure {
  readonly kind: "tree";
  readonly title: string;
  readonly of: string;
}

export type PaperFigure = ValuesFigure | CurveFigure | TreeFigure;

type Outcomes = readonly CaseOutcome[];

export function paperPlots(figures: readonly PaperFigure[], outcomes: Outcomes): Plot[] {
  return figures.flatMap((figure) => {
    if (figure.kind === "values") return valuesPlot(figure, outcomes);
    return figure.kind === "curve" ? curvesPlot(figure, outcomes) : [];
  });
}

export function paperPictures(figures: readonly PaperFigure[], outcomes: Outcomes): Picture[] {
  return figures.flatMap((figure) => {
    const outcome = figure.kind === "tree" && outcomeOf(figure.of, outcomes);
    if (figure.kind !== "tree" || !outcome) return [];
    const parents = outcome.results.values("parent");
    const picture = treePicture(figure.title, parents.slice(0, parents.length / outcome.runs));
    return picture === undefined ? [] : [picture];
  });
}

function outcomeOf(id: string, outcomes: Outcomes): CaseOutcome | undefined {
  return outcomes.find(({ paperCase }) => paperCase.id === id);
}

function valuesPlot(figure: ValuesFigure, outcomes: Outcomes): Plot[] {
  const { title, xLabel, yLabel, x, lines, scale = "linear", bars = false } = figure;
  const series = Object.entries(lines).flatMap(([name, places], colour): Series[] => {
    const verdicts = places.map(([id, what]) =>
      outcomeOf(id, outcomes)?.verdicts.find(({ value }) => value.what === what),
    );
    if (verdicts.every((verdict) => verdict === undefined)) return [];
    const ours = {
      name,
      colour,
      y: verdicts.map((verdict) => finiteOrNone(verdict?.ours ?? NaN)),
      errors: verdicts.map((verdict) => finiteOrNone(verdict?.standardError ?? NaN)),
    };
    const printed = verdicts.map((verdict) =>
      finiteOrNone(Number.parseFloat(verdict?.value.paper ?? "")),
    );
    if (printed.every((value) => value === null)) return [ours];
    return [ours, { name: `${name}, paper`, colour, y: printed, dashed: "the paper" }];
  });
  if (series.length === 0) return [];
  const hasLegend = Object.keys(lines).length > 1;
  const places = x.map((_, index) => index);
  return [
    { title, group: "", xLabel, yLabel, x: places, xNames: x, series, scale, bars, hasLegend },
  ];
}

function curvesPlot({ spec, yLabel, lines, colours }: CurveFigure, outcomes: Outcomes): Plot[] {
  let measures: Experiment["measures"] = {};
  const drawn = Object.entries(lines).flatMap(([name, place], index): CurveLine[] => {
    const outcome = outcomeOf(place.of, outcomes);
    if (outcome === undefined) return [];
    const { experiment, paperCase, results } = outcome;
    const variant = place.variant ?? (Object.keys(paperCase.variants)[0] as string);
    measures = experiment.measures;
    const parameters = { ...experiment.defaults, ...paperCase.variants[variant] };
    const { measure = spec.y } = place;
    const colour = colours?.[index] ?? index;
    return [{ name, measure, parameters, values: results.sample(variant), colour }];
  });
  if (drawn.length === 0) return [];
  return [{ ...curvePlot(spec, measures, drawn, yLabel), group: "", hasLegend: drawn.length > 1 }];
}
