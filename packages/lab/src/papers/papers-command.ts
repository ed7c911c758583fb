/**
 * The `hearsay papers` command, which runs the cases of a paper and compares each result with its
 * expected value.
 * @module
 */
import { availableParallelism } from "node:os";
import picocolors from "picocolors";
import { columns } from "@hearsay/terminal/tables";
import { EXIT, expected, hasColour, UsageError } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { finite } from "../figures/json.ts";
import { checkPageFile, writePageFile } from "../figures/page-file.ts";
import { PAPERS, runPaper } from "./papers.ts";
import type { Paper } from "./papers.ts";
import type { CaseOutcome, PaperCase, Verdict } from "./paper-case.ts";
import { caseCosts } from "./case-costs.ts";
import { acceptedRange, papersMarkdown } from "./papers-markdown.ts";
import { PapersPage } from "./papers-page.ts";
import { withProgress } from "../workers/progress.ts";
import type { Progress } from "../workers/progress.ts";
import { figure } from "../figures/statistics.ts";

export interface PapersFlags {
  readonly quick?: boolean;
  readonly seed: number;
  readonly workers?: number;
  readonly json?: boolean;
  readonly markdown?: boolean;
  readonly html?: string;
}

/**
 * @param name the paper to run, or `undefined` for all papers
 * @param ids the cases to run, or an empty list for all cases
 * @param args the command's arguments, which the HTML page shows
 */
export async function runPapersCommand(
  name: string | undefined,
  ids: readonly string[],
  flags: PapersFlags,
  terminal: Terminal,
  args: readonly string[],
): Promise<number> {
  if (name !== undefined && !Object.hasOwn(PAPERS, name)) {
    throw expected("PAPER", `one of ${Object.keys(PAPERS).join(", ")}`, name);
  }
  const { json = false, html, quick = false, seed, workers = availableParallelism() } = flags;
  if (html !== undefined) checkPageFile(html);
  const chosen = (name === undefined ? Object.keys(PAPERS) : [name]).map((one) => {
    const paper = PAPERS[one] as Paper;
    return { one, paper, cases: casesOf(paper, ids) };
  });
  const page = new PapersPage();
  const results: object[] = [];
  let allPassed = true;
  const work = async (progress: Progress): Promise<void> => {
    const costs = chosen.flatMap(({ paper, cases }) =>
      caseCosts(paper, cases, { quick, seed, workers }),
    );
    for (const { runs, seconds } of costs) progress.expect(runs, seconds);
    for (const { one, paper, cases } of chosen) {
      const outcomes = await runOne(one, paper, cases, flags, terminal, progress);
      results.push(asJson(one, paper, outcomes, flags));
      if (html !== undefined) page.add(one, paper, outcomes);
      const isWhole = outcomes.length === cases.length;
      allPassed &&= isWhole && outcomes.every(hasPassed);
      // The command was interrupted.
      if (!isWhole) break;
    }
  };
  await withProgress(terminal, "runs", work, terminal.stderr.isTTY === true || "log");
  const whole = name === undefined ? { papers: results } : results[0];
  if (json) terminal.stdout.write(`${JSON.stringify(whole, finite, 2)}\n`);
  if (html !== undefined) writePageFile(html, page.toString(`hearsay ${args.join(" ")}`, whole));
  return allPassed ? EXIT.ok : EXIT.failed;
}

function hasPassed({ verdicts }: CaseOutcome): boolean {
  return verdicts.every(({ passed }) => passed);
}

async function runOne(
  name: string,
  paper: Paper,
  cases: readonly PaperCase[],
  { seed, workers, quick = false, json = false, markdown = false }: PapersFlags,
  terminal: Terminal,
  { signal, step, part, print }: Progress,
): Promise<readonly CaseOutcome[]> {
  const isText = !json && !markdown;
  if (isText) print(`${paper.title}\n`);
  const paint = hasColour(terminal.env, terminal.stdout);
  const outcomes = await runPaper(paper, cases, {
    quick,
    seed,
    workers,
    signal,
    onRun: step,
    onPart: part,
    onCase: (outcome) => {
      if (isText) print(`\n${caseText(outcome, paint)}\n`);
    },
  });
  const verdicts = outcomes.flatMap((outcome) => outcome.verdicts);
  const failed = verdicts.filter(({ passed }) => !passed).length;
  if (markdown) {
    const command = `hearsay papers ${name}${quick ? " --quick" : ""} --seed ${seed} --markdown`;
    print(`${papersMarkdown(paper.title, command, outcomes)}\n`);
  } else if (isText) {
    print(`\n${verdicts.length - failed} passed, ${failed} failed\n`);
  }
  return outcomes;
}

function casesOf(paper: Paper, ids: readonly string[]): readonly PaperCase[] {
  const unknown = ids.find((id) => !paper.cases.some((one) => one.id === id));
  if (unknown !== undefined) {
    const known = paper.cases.map(({ id }) => id).join(", ");
    throw new UsageError(`CASE: expected one of ${known}, got ${JSON.stringify(unknown)}`);
  }
  return paper.cases.filter(({ id }) => ids.length === 0 || ids.includes(id));
}

function caseText({ paperCase, size, verdicts }: CaseOutcome, paint: boolean): string {
  const colour = picocolors.createColors(paint);
  const rows = verdicts.map((verdict) => {
    const word = wordOf(verdict);
    const tinted = verdict.passed ? colour.green(word) : colour.red(word);
    const { value, ours } = verdict;
    return [`  ${value.what}`, value.paper ?? "", figure(ours, 4), acceptedRange(verdict), tinted];
  });
  const reasons = [...new Set(verdicts.flatMap(({ value }) => value.why ?? []))].map(
    (why) => `  * ${why}`,
  );
  const head = `${colour.bold(paperCase.id)}  ${paperCase.claim} (${paperCase.source}); ${size}`;
  return [head, columns(["  VALUE", "PAPER", "OURS", "EXPECTED", ""], rows), ...reasons].join("\n");
}

function wordOf({ passed, value }: Verdict): string {
  if (!passed) return "FAIL";
  return value.why === undefined ? "pass" : "pass *";
}

function asJson(
  name: string,
  paper: Paper,
  outcomes: readonly CaseOutcome[],
  flags: PapersFlags,
): object {
  const { quick = false, seed } = flags;
  const cases = outcomes.map(({ paperCase, runs, verdicts }) => {
    const { id, claim, source } = paperCase;
    const values = verdicts.map(({ value, ours, allowed, passed }) => {
      const { what, paper: printed, expected: wanted, bound, why } = value;
      return {
        what,
        paper: printed,
        ours,
        expected: wanted,
        tolerance: allowed,
        bound,
        passed,
        why,
      };
    });
    return { id, claim, source, runs, values };
  });
  return { paper: name, title: paper.title, quick, seed, cases };
}
