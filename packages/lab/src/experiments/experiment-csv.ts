/**
 * Formats the results of an experiment as CSV, with a row for each set of parameters.
 *
 *     protocol,loss,runs,reach,reach_sd,…
 *     mail,0.1,5,0.9,0.008,…
 *
 * @see RFC 4180
 * @module
 */
import { summary } from "../figures/statistics.ts";
import { ownMeasures, valueText } from "./experiment-report.ts";
import type { ExperimentReport } from "./experiment-report.ts";
import { valuesOf } from "./experiment.ts";

/** Has no exponent and no grouping, and omits the rounding errors of the last digits. */
const PLAIN = new Intl.NumberFormat("en", { useGrouping: false, maximumSignificantDigits: 12 });

export function reportCsv({ experiment, cells }: ExperimentReport): string {
  const options = [...new Set(cells.flatMap(({ swept }) => Object.keys(swept)))];
  const measures = ownMeasures(experiment, cells).map(([name]) => name);
  const head = [...options, "runs", ...measures.flatMap((name) => [name, `${name}_sd`])];
  const rows = cells.map(({ swept, runs, values }) => {
    const statistics = measures.flatMap((name) => {
      const { mean, deviation } = summary(valuesOf(values, name));
      return [mean, deviation];
    });
    return [...options.map((name) => swept[name]), runs, ...statistics];
  });
  return [head, ...rows].map((row) => row.map(field).join(",")).join("\n");
}

/** A missing value is an empty field. */
function field(value: unknown): string {
  if (typeof value === "number") return Number.isFinite(value) ? PLAIN.format(value) : "";
  const text = value === undefined ? "" : valueText(value);
  return /[",\r\n]/u.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
