/**
 * Formats the results of a paper's cases as a section of a Markdown page. Each case has a row with
 * its claim, followed by a row for each value.
 * @module
 */
import { figure } from "../figures/statistics.ts";
import type { CaseOutcome, Verdict } from "./paper-case.ts";

type Judged = Pick<CaseOutcome, "paperCase" | "size" | "verdicts">;

export function papersMarkdown(
  title: string,
  command: string,
  outcomes: readonly Judged[],
): string {
  return `## ${title}\n\n\`${command}\`\n\n${casesTable(outcomes)}`;
}

/** The table of the values, followed by the reasons for expected differences. */
export function casesTable(outcomes: readonly Judged[]): string {
  return [
    "| case | value | paper | hearsay | accepted |",
    "| --- | --- | ---: | ---: | ---: |",
    ...outcomes.flatMap(caseRows),
    "",
    ...reasons(outcomes),
  ]
    .join("\n")
    .trimEnd();
}

function caseRows({ paperCase, size, verdicts }: Judged): string[] {
  const { id, claim } = paperCase;
  const [only, ...more] = verdicts;
  if (only !== undefined && more.length === 0) {
    return [row(id, `**${claim}** (${size}): ${only.value.what}`, only)];
  }
  return [
    `| ${id} | **${claim}** (${size}) | | | |`,
    ...verdicts.map((one) => row("", one.value.what, one)),
  ];
}

function row(id: string, what: string, verdict: Verdict): string {
  const { value, ours, passed } = verdict;
  const mark = passed ? (value.why === undefined ? "" : " \\*") : " **FAIL**";
  return `| ${id} | ${what} | ${value.paper ?? ""} | ${figure(ours, 4)} | ${acceptedRange(verdict)}${mark} |`;
}

/** Formats the range of values that a verdict accepts. */
export function acceptedRange({ value, allowed }: Verdict): string {
  const { expected, bound } = value;
  if (bound === "most") return `≤ ${figure(expected, 4)}`;
  if (bound === "least") return `≥ ${figure(expected, 4)}`;
  return allowed === 0 ? figure(expected, 4) : `${figure(expected, 4)} ± ${figure(allowed)}`;
}

/** Lists each reason for an expected difference once, with the cases that it applies to. */
function reasons(outcomes: readonly Judged[]): string[] {
  const cases = new Map<string, Set<string>>();
  for (const { paperCase, verdicts } of outcomes) {
    for (const { value } of verdicts) {
      if (value.why === undefined) continue;
      cases.set(value.why, (cases.get(value.why) ?? new Set()).add(paperCase.id));
    }
  }
  return Array.from(cases, ([why, ids]) => `- \\* ${[...ids].join(", ")}: ${why}.`);
}
