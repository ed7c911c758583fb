/**
 * Formats a `PageTable` as plain text or as Markdown.
 * @module
 */
import { columns } from "@hearsay/terminal/tables";
import type { PageTable } from "./html.ts";

export function asText(table: PageTable): string {
  return `${table.title}\n${table.note}\n\n${columns(table.head, table.rows)}`;
}

export function asMarkdown(table: PageTable): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  const aligned = table.head.map((_, index) => (index === 0 ? "---" : "---:"));
  const lines = [line(table.head), line(aligned), ...table.rows.map(line)];
  return `### ${table.title}\n\n${table.note}\n\n${lines.join("\n")}`;
}
