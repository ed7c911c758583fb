import { expect, test } from "vitest";
import type { PaperValue, Verdict } from "./paper-case.ts";
import { papersMarkdown } from "./papers-markdown.ts";

function verdict(value: Partial<PaperValue>, ours: number, passed = true): Verdict {
  const whole = { what: "delay", expected: 2, tolerance: 0.5, ours: () => ours, ...value };
  return { value: whole, ours, standardError: 0, allowed: 0.5, passed };
}

test("a page has each claim and each reason once, and marks what is outside its range", () => {
  const variants = { experiment: "spread", variants: {}, runs: 1, quickRuns: 1, values: [] };
  const paperCase = { id: "D1", claim: "Rumors spread", source: "§1", ...variants };
  const why = "the paper has a curve";
  const verdicts = [
    verdict({ paper: "2" }, 2.1),
    verdict({ why }, 1.9),
    verdict({ why, bound: "most" }, 9, false),
  ];
  const page = papersMarkdown("A paper", "hearsay papers a", [
    { paperCase, size: "1 run", verdicts },
  ]);
  expect(page.split("\n").slice(6)).toEqual([
    "| D1 | **Rumors spread** (1 run) | | | |",
    "|  | delay | 2 | 2.1 | 2 ± 0.5 |",
    "|  | delay |  | 1.9 | 2 ± 0.5 \\* |",
    "|  | delay |  | 9 | ≤ 2 **FAIL** |",
    "",
    "- \\* D1: the paper has a curve.",
  ]);
});
