/**
 * Renders lines of coloured segments as text that fits the terminal's width.
 * @module
 */
import picocolors from "picocolors";
import type { Belief } from "./model.ts";

export interface ViewStyle {
  readonly columns: number;
  readonly rows: number;
  readonly colour: boolean;
  /** Whether the view may use non-ASCII symbols. */
  readonly unicode: boolean;
}

export type Tint = "green" | "yellow" | "red" | "blue" | "cyan" | "dim" | "bold" | "inverse";

export interface Piece {
  readonly text: string;
  readonly tint?: Tint | undefined;
}

export type Line = readonly Piece[];

export interface Symbols {
  readonly belief: Readonly<Record<Belief | "unknown", string>>;
  readonly cursor: string;
  readonly ellipsis: string;
}

export const UNICODE: Symbols = {
  belief: { alive: "●", suspect: "◐", dead: "✗", left: "○", unknown: "·" },
  cursor: "▸",
  ellipsis: "…",
};

export const ASCII: Symbols = {
  belief: { alive: "+", suspect: "?", dead: "x", left: "-", unknown: "." },
  cursor: ">",
  ellipsis: "~",
};

export const BELIEF_TINT: Readonly<Record<Belief | "unknown", Tint>> = {
  alive: "green",
  suspect: "yellow",
  dead: "red",
  left: "blue",
  unknown: "dim",
};

export function shorten(text: string, width: number, ellipsis: string): string {
  return text.length <= width ? text : `${text.slice(0, width - 1)}${ellipsis}`;
}

/**
 * Truncates the line to the terminal's width before colouring it, because escape sequences have no
 * width.
 */
export function paintLine(
  line: Line,
  { columns, colour }: ViewStyle,
  { ellipsis }: Symbols,
): string {
  const colours = picocolors.createColors(colour);
  let remainingColumns = columns;
  let painted = "";
  for (const { text, tint } of line) {
    const cut = shorten(text, remainingColumns, ellipsis);
    if (remainingColumns <= 0 || cut === "") continue;
    painted += tint === undefined ? cut : colours[tint](cut);
    remainingColumns -= cut.length;
  }
  return colour ? painted : painted.trimEnd();
}
