/**
 * The results of an experiment as a page with plots.
 * @module
 */
import { ownTable } from "./arguments.ts";
import { experimentPictures, experimentPlots } from "./experiment-plots.ts";
import { cellName, meanText, ownMeasures, reportJson, titleOf } from "./experiment-report.ts";
import type { ExperimentReport } from "./experiment-report.ts";
import { valuesOf } from "./experiment.ts";
import { htmlPage, thisMachine } from "../figures/html.ts";
import type { PageTable } from "../figures/html.ts";
import { COLOURS } from "../figures/plot.ts";
import { figure, summary } from "../figures/statistics.ts";

export function experimentPage(report: ExperimentReport, command: string): string {
  const { protocol, experiment, cells } = report;
  const isSweep = cells.length > 1;
  const lesson = experiment.lessonOf?.(cells[0]?.parameters ?? {}) ?? experiment.lesson;
  const omitted =
    cells.length > COLOURS
      ? ` A plot has at most ${COLOURS} lines; the table has all results.`
      : "";
  return htmlPage({
    title: `${protocol} ${experiment.name}`,
    ...(lesson !== undefined && { lesson }),
    about: `${titleOf(report)}. The protocol code is the same as in production, and runs in virtual time.${omitted}`,
    command,
    machine: thisMachine(),
    legend: isSweep ? cells.slice(0, COLOURS).map((cell) => cellName(cell)) : [],
    plots: experimentPlots(report),
    pictures: experimentPictures(report),
    tables: [isSweep ? sweepTable(report) : measuresTable(report), parametersTable(report)],
    data: reportJson(report),
  });
}

function measuresTable({ experiment, cells }: ExperimentReport): PageTable {
  const rows = ownMeasures(experiment, cells).map(([name, meaning]) => {
    const { count, mean, deviation, p50, p99, max } = summary(
      valuesOf(cells[0]?.values ?? {}, name),
    );
    const figures = [mean, deviation, p50, p99, max].map((value) => figure(value));
    return [`${name}: ${meaning}`, String(count)].concat(figures);
  });
  const head = ["measure", "values", "mean", "sd", "p50", "p99", "max"];
  return { title: "Measures", note: "Over the values of all runs.", head, rows };
}

function sweepTable({ experiment, cells }: ExperimentReport): PageTable {
  const rows = ownMeasures(experiment, cells).map(([name, meaning]) =>
    [`${name}: ${meaning}`].concat(cells.map(({ values }) => meanText(valuesOf(values, name)))),
  );
  const note = "Mean and standard deviation over the values of all runs.";
  return { title: "Measures", note, head: ["measure", ...cells.map(cellName)], rows };
}

function parametersTable({ experiment, cells }: ExperimentReport): PageTable {
  const table = ownTable(experiment);
  const rows = Object.keys(experiment.defaults)
    .flatMap((name) => {
      const affected = cells.filter(({ parameters }) => !experiment.ignores?.(parameters, name));
      const values = affected.map(({ parameters }) =>
        JSON.stringify(Reflect.get(parameters, name)),
      );
      return new Set(values).size === 1 ? [[name, values[0] as string] as const] : [];
    })
    .map(([name, value]) => [
      name,
      value,
      table[name]?.doc ?? "membership options that differ from the defaults",
    ]);
  return {
    title: "Parameters",
    note: "The same in all runs.",
    head: ["option", "value", ""],
    rows,
  };
}
