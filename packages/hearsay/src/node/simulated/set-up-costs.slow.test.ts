/** Ordinary set-ups cost what docs/internals/set-up-costs.md records. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { compare, describeChanges, rowOf, rowsIn, withRows } from "../test/set-ups/cost-table.ts";
import type { Row } from "../test/set-ups/cost-table.ts";
import { measure } from "../test/set-ups/measure.ts";
import type { Costs } from "../test/set-ups/measure.ts";
import { SET_UPS } from "../test/set-ups/set-ups.ts";
import type { SetUp } from "../test/set-ups/set-ups.ts";

const PAGE = fileURLToPath(
  new URL("../../../../../docs/internals/set-up-costs.md", import.meta.url),
);
/**
 * The same at night, because the table is the result of these seeds. Several reports take 30 s, so
 * one run lasts longer than that. Three such runs would take too much CPU time.
 */
const RUNS = [
  { seed: 1, runMs: 35_000 },
  { seed: 2, runMs: 6000 },
  { seed: 3, runMs: 6000 },
];
const ADVICE = `To renew the table, run "npx vitest run set-up-costs -u". For each worse cell, give the reason in the commit and in the changelog`;

async function measuredRow(setUp: SetUp): Promise<Row> {
  const runs: Costs[] = [];
  for (const { seed, runMs } of RUNS) runs.push(await measure(setUp, seed, runMs));
  return rowOf(setUp, runs);
}

test("each set-up costs what the table records", async () => {
  const page = readFileSync(PAGE, "utf8");
  const rows: Row[] = [];
  for (const setUp of SET_UPS) rows.push(await measuredRow(setUp));
  const changes = describeChanges(compare(rowsIn(page), rows));
  await expect(withRows(page, rows), `\n${changes}${ADVICE}`).toMatchFileSnapshot(PAGE);
  // Only a run with -u gets here with changes. Its author needs them for the commit.
  if (changes !== "") console.log(changes);
});

test("a start that a fault delays makes cells worse, and the reverse makes them better", async () => {
  const usual: SetUp = { kind: "createNode", title: "two", source: "list", starting: ["a", "b"] };
  const quick = rowOf(usual, [await measure(usual, 1, 0)]);
  const slow = rowOf(usual, [await measure({ ...usual, silent: ["c"] }, 1, 0)]);
  const { worse } = compare([quick], [slow]);
  expect(worse).toContain("`createNode`, two: `ready()` from 6 s to 35 s");
  expect(compare([slow], [quick]).better).toHaveLength(worse.length);
});

const FREE: Costs = { ready: 0, map: 0, job: 0, lock: 0, close: 0, codes: [] };
const costs = (run: Partial<Costs>): Costs => ({ ...FREE, ...run });
const row = (title: string, ...runs: Partial<Costs>[]): Row =>
  rowOf({ kind: "createNode", title }, runs.map(costs));

test("a cell has the least bound that holds in every run, and the codes of all runs", () => {
  const runs = [
    { ready: 100, map: 101, lock: undefined, close: 60_001, codes: ["ERR_B"] },
    { lock: undefined, codes: ["ERR_A", "ERR_B"] },
  ];
  expect(row("x", ...runs).slice(2)).toEqual([
    "0.1 s",
    "1 s",
    "0.1 s",
    "-",
    "never",
    "`ERR_A`, `ERR_B`",
  ]);
});

test("the comparison names each changed cell and row of a page", () => {
  const same = row("same", { codes: ["ERR_A"] });
  const old = row("x", { ready: 6000, map: Infinity, lock: 60_000, codes: ["ERR_A", "ERR_B"] });
  const now = row("x", { ready: 6001, map: 0, lock: Infinity, codes: ["ERR_B", "ERR_C"] });
  const page = withRows("Before.\n\n| empty |\n\nAfter.\n", [same, old, row("old", {})]);
  expect(page).toMatch(/^Before\.\n\n\|[^]*\|\n\nAfter\.\n$/u);
  expect(describeChanges(compare(rowsIn(page), [same, now, row("new", {})])).split("\n")).toEqual([
    "worse: `createNode`, x: `ready()` from 6 s to 10 s",
    "worse: `createNode`, x: first lock from 60 s to never",
    "worse: `createNode`, x: gains ERR_C",
    "better: `createNode`, x: map from never to 0.1 s",
    "better: `createNode`, x: loses ERR_A",
    "added: `createNode`, new",
    "removed: `createNode`, old",
    "",
  ]);
});
