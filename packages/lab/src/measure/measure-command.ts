/**
 * The `hearsay sim measure` command, which produces tables and plots of how well a cluster
 * performs.
 * @module
 */
import { EXIT, expected } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { parseNumber, parseWhole } from "../experiments/arguments.ts";
import { CONFIGURATION_NAMES, DETECTOR_NAMES } from "../experiments/configurations.ts";
import type { ColumnName } from "../experiments/configurations.ts";
import { finite } from "../figures/json.ts";
import { checkPageFile, writePageFile } from "../figures/page-file.ts";
import { asMarkdown, asText } from "../figures/tables.ts";
import { asHtml } from "./html.ts";
import { TROUBLES } from "../experiments/swim/anomalies.ts";
import { measureAll } from "./report.ts";
import type { Axes } from "./report.ts";
import { reportTables } from "./tables.ts";
import { withProgress } from "../workers/progress.ts";

/** The options as commander provides them. Lists are still unparsed strings. */
export interface MeasureFlags {
  readonly n: string;
  readonly loss: string;
  readonly configs: string;
  /** The detectors to compare. This option replaces `configs`. */
  readonly detector?: string;
  readonly trouble: string;
  readonly troubled: string;
  readonly of: number;
  readonly seeds: number;
  readonly seed: number;
  readonly crashes: number;
  readonly seconds: number;
  readonly workers?: number;
  readonly json?: boolean;
  readonly markdown?: boolean;
  readonly html?: string;
}

export async function runMeasureCommand(
  flags: MeasureFlags,
  terminal: Terminal,
  args: readonly string[],
): Promise<number> {
  const axes = axesOf(flags);
  const { workers, json, markdown, html } = flags;
  if (html !== undefined) checkPageFile(html);
  const report = await withProgress(terminal, "runs", ({ signal, step, expect }) =>
    measureAll(axes, { workers, signal, onRun: step, onPlan: expect }),
  );
  const tables = reportTables(report);
  if (json === true) terminal.stdout.write(`${JSON.stringify(report, finite, 2)}\n`);
  else if (markdown === true) terminal.stdout.write(`${tables.map(asMarkdown).join("\n\n")}\n`);
  else terminal.stdout.write(`${tables.map(asText).join("\n\n")}\n`);
  if (html !== undefined) writePageFile(html, asHtml(report, `hearsay ${args.join(" ")}`));
  if (report.missing > 0)
    terminal.stderr.write(`hearsay: stopped; ${report.missing} cells are missing\n`);
  return report.missing === 0 ? EXIT.ok : EXIT.failed;
}

function axesOf(flags: MeasureFlags): Axes {
  const { of, seeds, seed, crashes, seconds } = flags;
  const loss = list(flags.loss, (text) => {
    const value = parseNumber(text, "--loss");
    // "5" means 5 %, as in the table headings.
    const share = text.endsWith("%") ? value : value / 100;
    if (share < 1) return share;
    throw expected("--loss", "a percentage below 100", text);
  });
  const troubled = list(flags.troubled, (text) => parseWhole(0)(text, "--troubled"));
  const tooMany = troubled.find((count) => count >= of);
  if (tooMany !== undefined) throw expected("--troubled", `less than --of (${of})`, tooMany);
  return {
    configs: columnsOf(flags),
    n: list(flags.n, (text) => parseWhole(2)(text, "--n")),
    loss,
    trouble: list(flags.trouble, (word) => {
      const kind = TROUBLES.find((one) => one === word);
      if (kind === undefined)
        throw expected("--trouble", `some of ${TROUBLES.join(",")} or none`, word);
      return kind;
    }),
    troubled,
    of,
    seeds,
    seed,
    crashes,
    seconds,
  };
}

function columnsOf({ configs, detector }: MeasureFlags): ColumnName[] {
  const [option, text, choices] =
    detector === undefined
      ? (["--configs", configs, [...CONFIGURATION_NAMES, ...DETECTOR_NAMES]] as const)
      : (["--detector", detector, ["swim", ...DETECTOR_NAMES]] as const);
  return list(text, (word) => {
    const name = choices.find((one) => one === word);
    if (name === undefined) throw expected(option, `some of ${choices.join(", ")}`, word);
    return name as ColumnName;
  });
}

/** Parses a comma-separated list. "none" is the empty list. */
function list<T>(text: string, parse: (part: string) => T): T[] {
  return text === "none" ? [] : text.split(",").map((part) => parse(part.trim()));
}
