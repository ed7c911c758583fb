/**
 * Formats tables as human-readable text.
 * @module
 */
import { displayWidth } from "./display-width.ts";

/** The number of spaces between columns. */
const GAP = 2;

/** Formats one counter per line. Counters in nested groups get dotted names. */
export function statsTable(stats: Readonly<Record<string, unknown>>): string {
  const rows: string[][] = [];
  const add = (prefix: string, value: unknown): void => {
    if (typeof value === "number") rows.push([prefix, String(Math.round(value * 1000) / 1000)]);
    else if (typeof value !== "object" || value === null) rows.push([prefix, String(value)]);
    else for (const [key, inner] of Object.entries(value)) add(`${prefix}.${key}`, inner);
  };
  for (const [key, value] of Object.entries(stats)) add(key, value);
  return columns(["COUNTER", "VALUE"], rows);
}

/**
 * Formats a table. Each column is as wide as its widest cell, and is followed by two spaces. A cell
 * may have several lines.
 */
export function columns(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const table = [head, ...rows].map((row) => row.map((cell) => cell.split("\n")));
  const widths: number[] = [];
  for (const row of table) {
    for (const [column, lines] of row.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, ...lines.map(displayWidth));
    }
  }
  return table.flatMap((row) => rowLines(row, widths)).join("\n");
}

function rowLines(row: readonly (readonly string[])[], widths: readonly number[]): string[] {
  const height = Math.max(1, ...row.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) => {
    const cells = row.map((lines, column) => {
      const text = lines[line] ?? "";
      return text + " ".repeat((widths[column] ?? 0) - displayWidth(text) + GAP);
    });
    return cells.join("").trimEnd();
  });
}
