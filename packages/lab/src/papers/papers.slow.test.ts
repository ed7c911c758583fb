/** The papers' cases, computed again: clusters in virtual time, so they need CPU time and no clock. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, test } from "vitest";
import { hasTurn } from "../../../../scripts/gate.mjs";
import { runCommand } from "../index.ts";
import { PAPERS, runPaper } from "./papers.ts";
import { QUICK_RUN, recordFile, recordText } from "./test/paper-record.ts";

async function hearsay(...args: string[]): Promise<{ status: number; out: string }> {
  const terminal = new MemoryTerminal();
  const status = await runCommand(args, terminal);
  return { status, out: terminal.stdout.text };
}

test("SWIM's load does not depend on the size, and suspicion keeps a group together", async () => {
  const { status, out } = await hearsay("papers", "swim", "S4", "S7", "--quick");
  expect(out).toMatch(/9 passed, 0 failed\n$/u);
  expect(status).toBe(0);
});

/** The other papers take minutes together. */
const SHORT = new Set(["laws", "aggregation"]);

test.for(Object.entries(PAPERS).filter(([name], i) => SHORT.has(name) || hasTurn(i)))(
  "the quick cases of %s pass, with the values of docs/results/papers.md",
  async ([name, paper]) => {
    const outcomes = await runPaper(paper, paper.cases, QUICK_RUN);
    expect(outcomes.flatMap(({ verdicts }) => verdicts.filter(({ passed }) => !passed))).toEqual(
      [],
    );
    const remedy = "see the end of docs/results/papers.md for how to update the results";
    await expect(recordText(paper, outcomes), remedy).toMatchFileSnapshot(recordFile(name));
  },
);
