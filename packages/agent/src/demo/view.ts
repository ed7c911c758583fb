/**
 * The live view as text: a pure function of the model and the terminal's size.
 *
 *     hearsay demo                     all 4 agree: 4 alive, 1 dead
 *
 *            n1  n2  n3  n4  n5   process   pid     gossip address
 *     > n1    ●   ●   ✗   ●   ●   running   1234    127.0.0.1:40001
 *       n2    ●   ●   ✗   ●   ●   …
 *     ● alive  ◐ suspect  ✗ dead  ○ left  · unknown
 *
 *     Latest changes
 *       12.1s  n3 dead     n1: suspected by n2, not refuted within 3.0 s  + n2 n4 n5
 *
 * If the terminal is too small, parts are left out: changes first, then columns on the right, then
 * rows far from the selected one. No line is longer than the terminal is wide.
 * @module
 */
import { ASCII, BELIEF_TINT, paintLine, shorten, UNICODE } from "./line.ts";
import type { Line, Piece, Symbols, Tint, ViewStyle } from "./line.ts";
import { Matrix } from "./matrix.ts";
import type { MatrixState } from "./matrix.ts";
import type { Change, Verdict } from "./model.ts";
import { invitation, verdictText } from "./sentences.ts";

export interface ViewState extends MatrixState {
  /** The status message that describes the effect of the last key press. */
  readonly message: string;
  readonly elapsedMs: number;
  /** Whether to show the instructions for joining instead of the latest changes. */
  readonly help: boolean;
  /** One line each for the shared aggregate, state and map. */
  readonly shared: readonly string[];
}

const VERDICT_TINT: Readonly<Record<Verdict["type"], Tint>> = {
  forming: "cyan",
  differ: "yellow",
  unnoticed: "red",
  suspicion: "yellow",
  agree: "green",
};

/**
 * Lines that are neither rows of the matrix nor changes: title, headings, legend, keys and space.
 */
const FRAME_LINES = 8;
/** These sizes are chosen by eye, for a terminal of 80 by 24. */
const MIN_CHANGES = 3;
/** The maximum number of changes that the demo shows. */
const MAX_CHANGES = 12;
const MIN_NODES = 3;
/** In a narrower terminal, the keys are listed without their descriptions. */
const KEY_LINE_COLUMNS = 80;
/** From this width on, the keys are listed with more space between them. */
const WIDE_KEY_LINE_COLUMNS = 90;

export function renderView(state: ViewState, style: ViewStyle): string {
  const symbols = style.unicode ? UNICODE : ASCII;
  const matrix = new Matrix(state, style.columns, symbols);
  const shared = state.shared.map((text): Line => [{ text: ` ${text}`, tint: "cyan" }]);
  const free = style.rows - FRAME_LINES - shared.length - matrix.headerLines;
  const nodes = state.model.nodes.length;
  const shownNodes = Math.max(Math.min(nodes, free - MIN_CHANGES), Math.min(nodes, MIN_NODES));
  const rowsBelow = Math.max(0, Math.min(free - shownNodes, MAX_CHANGES));
  const lines: Line[] = [
    title(state, style.columns),
    [],
    ...matrix.lines(shownNodes),
    legend(symbols),
    ...shared,
    [],
    ...(state.help
      ? helpLines(state, rowsBelow + 1)
      : changeLines(state, rowsBelow, style, symbols)),
    [],
    [{ text: ` ${state.message}`, tint: "bold" }],
    keyLine(state, style.columns),
  ];
  const fitting = lines.length > style.rows ? lines.filter((line) => line.length > 0) : lines;
  return fitting
    .slice(0, style.rows)
    .map((line) => paintLine(line, style, symbols))
    .join("\n");
}

function title({ model, elapsedMs }: ViewState, columns: number): Line {
  const verdict = model.verdict();
  const tint = VERDICT_TINT[verdict.type];
  const left = columns < 70 ? " hearsay demo  " : " hearsay demo: real processes on 127.0.0.1  ";
  const summary = verdictText(verdict, model.running.length);
  const seconds = ` ${(elapsedMs / 1000).toFixed(0)} s`;
  const clock = left.length + summary.length + seconds.length < columns ? seconds : "";
  const gap = " ".repeat(Math.max(1, columns - left.length - summary.length - clock.length - 1));
  return [
    { text: left, tint: "bold" },
    { text: summary, tint },
    { text: gap },
    { text: clock, tint: "dim" },
  ];
}

function legend({ belief }: Symbols): Line {
  const states = ["alive", "suspect", "dead", "left", "unknown"] as const;
  const pieces = states.flatMap((state): Piece[] => [
    { text: `  ${belief[state]}`, tint: BELIEF_TINT[state] },
    { text: ` ${state}` },
  ]);
  return [{ text: " " }, ...pieces, { text: "   each row: one node's view", tint: "dim" }];
}

function changeLines(
  state: ViewState,
  available: number,
  { columns }: ViewStyle,
  symbols: Symbols,
): Line[] {
  const heading: Line = [{ text: " Latest changes", tint: "bold" }];
  if (available === 0) return [heading];
  const shown = state.model.changes.slice(-available);
  const names = Math.max(...shown.map(({ subject }) => subject.length), 2);
  const lines = shown.map((change) => changeLine(change, names, columns, symbols));
  const blank = Array.from({ length: available - lines.length }, (): Line => []);
  return [heading, ...lines, ...blank];
}

/** If the line is too long, the reason is truncated so that the observers stay visible. */
function changeLine(change: Change, names: number, columns: number, symbols: Symbols): Line {
  const { at, subject, state, observers, reason } = change;
  const time = ` ${(at / 1000).toFixed(1).padStart(6)}s  `;
  const what = `${subject.padEnd(names)} ${state.padEnd(8)} `;
  const others =
    observers.length > 6 ? `${observers.length - 1} more` : observers.slice(1).join(" ");
  const tail = others === "" ? "" : `  + ${others}`;
  const available = columns - time.length - what.length - tail.length;
  const why = shorten(`${observers[0]}: ${reason}`, Math.max(available, 8), symbols.ellipsis);
  return [
    { text: time, tint: "dim" },
    { text: what, tint: BELIEF_TINT[state] },
    { text: why },
    { text: tail, tint: "dim" },
  ];
}

function helpLines({ model }: ViewState, available: number): Line[] {
  const seed = model.running[0];
  const lines =
    seed === undefined
      ? ["No node is running: press s to start one."]
      : invitation(seed.address ?? "", seed.http ?? "");
  const shown = lines.length > available ? lines.filter((line) => line !== "") : lines;
  const padded = Array.from({ length: Math.max(available, 1) }, (_, i) => shown[i] ?? "");
  return padded.map((text) => [{ text: ` ${text}` }]);
}

function keyLine({ help }: ViewState, columns: number): Line {
  const keys: readonly (readonly [key: string, meaning: string])[] = [
    ["1-9", "select"],
    ["k", "kill"],
    ["p", "pause"],
    ["r", "resume"],
    ["l", "leave"],
    ["s", "start"],
    ["m", "say"],
    ["v", "set"],
    ["h", help ? "back" : "join"],
    ["q", "quit"],
  ];
  const isNarrow = columns < KEY_LINE_COLUMNS;
  const gap = columns < WIDE_KEY_LINE_COLUMNS ? " " : "  ";
  return keys.flatMap(([key, meaning], i): Piece[] => [
    { text: i === 0 ? " " : gap },
    { text: key, tint: "inverse" },
    { text: isNarrow ? "" : ` ${meaning}` },
  ]);
}
