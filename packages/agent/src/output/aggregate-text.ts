/**
 * Results of aggregates as text for people.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import { aggregateEventSchema } from "../answers/aggregates.ts";
import type { AggregateJson } from "../answers/aggregates.ts";
import { parsed } from "../answers/validation.ts";

/** The column headings, in the order of the cells that `aggregateRow` returns. */
export const AGGREGATE_HEAD = ["AGGREGATE", "MEAN", "SUM", "COUNT", "MIN", "MAX", "AGE"] as const;

export function aggregateRow({
  name,
  result,
}: {
  name: string;
  result?: AggregateJson | undefined;
}): string[] {
  if (result === undefined) return [printable(name), "", "", "", "", "", "not requested yet"];
  const { mean, sum, count, min, max, ageMs } = result;
  return [printable(name), ...[mean, sum, count, min, max].map(short), seconds(ageMs)];
}

/** Returns one row per statistic, with its name and its value. */
export function aggregateLines(result: AggregateJson): string[][] {
  const { mean, meanError, sum, count, countError, min, max, variance } = result;
  const { p50, p90, p99, quantileError, ageMs, epoch } = result;
  const all: [name: string, value: number | undefined, error?: string][] = [
    ["mean", mean, plusMinus(meanError)],
    ["sum", sum],
    ["count", count, plusMinus(countError)],
    ["min", min],
    ["p50", p50, percent(quantileError)],
    ["p90", p90, percent(quantileError)],
    ["p99", p99, percent(quantileError)],
    ["max", max],
    ["variance", variance],
  ];
  const shown = all.filter(([, value]) => value !== undefined);
  return [
    ...shown.map(([name, value, error = ""]) => [name, `${short(value)}${error}`]),
    ["age", `${seconds(ageMs)}, epoch ${epoch}`],
  ];
}

/** Formats one event of a result stream as a line. */
export function aggregateLine(data: string): { line: string; counts: boolean } | undefined {
  const event = parsed(data, aggregateEventSchema);
  if (event === undefined || event.type === "open") return undefined;
  if (event.type === "missed") {
    return {
      line: `${event.count} results were skipped because they arrived too fast`,
      counts: false,
    };
  }
  return { line: `${event.at}  ${aggregateText(event)}`, counts: true };
}

/** Formats a result as `mean 0.42  count 5  min 0.1  p50 0.4  max 0.9`. */
function aggregateText({ mean, sum, count, min, max, p50 }: AggregateJson): string {
  const all = { mean, sum, count, min, p50, max };
  const shown = Object.entries(all).filter(([, value]) => value !== undefined);
  return shown.map(([name, value]) => `${name} ${short(value)}`).join("  ");
}

/** Rounds to four significant digits, because the values are estimates. */
function short(value: number | undefined): string {
  return value === undefined ? "" : String(Number(value.toPrecision(4)));
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function plusMinus(error: number | undefined): string {
  return error === undefined ? "" : ` ± ${Number(error.toPrecision(2))}`;
}

function percent(error: number | undefined): string {
  return error === undefined ? "" : ` ± ${Number((100 * error).toPrecision(2))} %`;
}
