/**
 * Writes, reads and compares the Markdown table of the costs of set-ups.
 * @see docs/internals/set-up-costs.md
 * @module
 */
import type { Costs } from "./measure.ts";
import type { SetUp } from "./set-ups.ts";

/** The cells of a row, in the order of `HEADER`. */
export type Row = readonly string[];

export interface Changes {
  readonly worse: string[];
  readonly better: string[];
  readonly added: string[];
  readonly removed: string[];
}

const HEADER: Row = [
  "node",
  "set-up",
  "`ready()`",
  "map",
  "first job",
  "first lock",
  "`close()`",
  "`trouble`",
];
const TIME_COLUMNS = [2, 3, 4, 5, 6];
const CODES_COLUMN = 7;
const BOUNDS_MS = [100, 1000, 3000, 6000, 10_000, 35_000, 60_000];
const NEVER = "never";
const NONE = "-";
/** The first table of a page. */
const TABLE = /(?:^\|.*\n)+/mu;

/** The row of a set-up: the bound of each column's longest time, and the codes of all runs. */
export function rowOf({ kind, title }: Pick<SetUp, "kind" | "title">, runs: readonly Costs[]): Row {
  const bounds = (["ready", "map", "job", "lock", "close"] as const).map((column) => {
    const times = runs.flatMap((run) => run[column] ?? []);
    if (times.length === 0) return NONE;
    const bound = BOUNDS_MS.find((ms) => Math.max(...times) <= ms);
    return bound === undefined ? NEVER : `${bound / 1000} s`;
  });
  const codes = [...new Set(runs.flatMap((run) => run.codes))].sort();
  return [`\`${kind}\``, title, ...bounds, codes.map((code) => `\`${code}\``).join(", ") || NONE];
}

export function rowsIn(page: string): Row[] {
  const lines = TABLE.exec(page)?.[0].trimEnd().split("\n") ?? [];
  return lines.slice(2).map((line) =>
    line
      .slice(1, -1)
      .split("|")
      .map((cell) => cell.trim()),
  );
}

/** Replaces the page's table, and pads the cells as the formatter does. */
export function withRows(page: string, rows: readonly Row[]): string {
  const widths = HEADER.map((_, i) => Math.max(...[HEADER, ...rows].map((row) => row[i]!.length)));
  const lines = [HEADER, widths.map((width) => "-".repeat(width)), ...rows].map((row) => {
    return `| ${row.map((cell, i) => cell.padEnd(widths[i]!)).join(" | ")} |\n`;
  });
  return page.replace(TABLE, () => lines.join(""));
}

/** A cell that gains one code and loses another is both worse and better. */
export function compare(recorded: readonly Row[], measured: readonly Row[]): Changes {
  const before = new Map(recorded.map((row) => [nameOf(row), row]));
  const changes: Changes = { worse: [], better: [], added: [], removed: [] };
  for (const row of measured) {
    const name = nameOf(row);
    const old = before.get(name);
    before.delete(name);
    if (old === undefined) {
      changes.added.push(name);
      continue;
    }
    for (const i of TIME_COLUMNS) {
      const [from, to] = [old[i]!, row[i]!];
      if (from === to) continue;
      const list = secondsOf(to) < secondsOf(from) ? changes.better : changes.worse;
      list.push(`${name}: ${HEADER[i]} from ${from} to ${to}`);
    }
    for (const code of codesOnlyIn(row, old)) changes.worse.push(`${name}: gains ${code}`);
    for (const code of codesOnlyIn(old, row)) changes.better.push(`${name}: loses ${code}`);
  }
  changes.removed.push(...before.keys());
  return changes;
}

/** One line for each change, or an empty string. */
export function describeChanges(changes: Changes): string {
  const kinds = ["worse", "better", "added", "removed"] as const;
  return kinds.flatMap((kind) => changes[kind].map((line) => `${kind}: ${line}\n`)).join("");
}

function nameOf([kind, title]: Row): string {
  return `${kind}, ${title}`;
}

function secondsOf(cell: string): number {
  return cell === NEVER ? Infinity : Number.parseFloat(cell);
}

function codesOnlyIn(row: Row, other: Row): string[] {
  const codesOf = (one: Row): string[] => one[CODES_COLUMN]!.match(/\w+/gu) ?? [];
  return codesOf(row).filter((code) => !codesOf(other).includes(code));
}
