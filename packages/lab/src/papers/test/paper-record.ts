/**
 * The saved results of a paper's quick cases, from which `docs/results/papers.md` is rendered
 * without a run.
 * @module
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Picture, Plot } from "../../figures/plot.ts";
import { judge, Results } from "../paper-case.ts";
import type { CaseOutcome, PaperCase, Verdict } from "../paper-case.ts";
import { paperPictures, paperPlots } from "../paper-figures.ts";
import { runKeys } from "../papers.ts";
import type { Paper } from "../papers.ts";

export const QUICK_RUN = { quick: true, seed: 1 } as const;

export interface PaperRecord {
  readonly fingerprint: string;
  /** Each value and its standard error, by case and name. JSON stores NaN as `null`. */
  readonly values: Readonly<Record<string, readonly [number | null, number | null]>>;
  /** The figures of each lesson. */
  readonly figures: readonly (readonly (Plot | Picture)[])[];
}

export function recordFile(name: string): string {
  return fileURLToPath(new URL(`vectors/${name}.json`, import.meta.url));
}

export function readRecord(name: string): PaperRecord {
  return JSON.parse(readFileSync(recordFile(name), "utf8")) as PaperRecord;
}

/** Changes when the runs or the figures of a paper are defined differently. */
export function fingerprintOf(paper: Paper): string {
  const runs = paper.cases.map((paperCase) => runKeys(paper, paperCase, QUICK_RUN));
  const figures = paper.lessons.map((lesson) => lesson.figures);
  return createHash("sha256")
    .update(JSON.stringify([runs, figures], rounded))
    .digest("hex");
}

export function recordText(paper: Paper, outcomes: readonly CaseOutcome[]): string {
  const values = outcomes.flatMap(({ paperCase, verdicts }) =>
    verdicts.map(
      ({ value, ours, standardError }) =>
        [`${paperCase.id}: ${value.what}`, [ours, standardError]] as const,
    ),
  );
  const record: PaperRecord = {
    fingerprint: fingerprintOf(paper),
    values: Object.fromEntries(values),
    figures: paper.lessons.map(({ figures }) => [
      ...paperPlots(figures, outcomes),
      ...paperPictures(figures, outcomes),
    ]),
  };
  // Each innermost array takes one line, which keeps diffs short.
  const text = JSON.stringify(record, rounded, 2);
  return `${text.replaceAll(/\[\n[^[\]{}]*\]/gu, (list) => list.replaceAll(/\n */gu, ""))}\n`;
}

/** The last digits of `Math.exp` and `**` differ between versions of Node.js. */
function rounded(_key: string, value: unknown): unknown {
  return typeof value === "number" ? Number(value.toPrecision(8)) : value;
}

/** Judges the saved values by the current expectations. A missing value fails. */
export function recordedVerdicts({ values }: PaperRecord, paperCase: PaperCase): Verdict[] {
  return paperCase.values.map((value) => {
    const [ours, error] = values[`${paperCase.id}: ${value.what}`] ?? [];
    const saved = { value: ours ?? NaN, standardError: error ?? NaN };
    return judge({ ...value, ours: () => saved }, new Results(new Map()), QUICK_RUN.quick);
  });
}
