/** The whole application of `bench/hundreds/hundreds.mjs` on ten nodes in virtual time. It needs a build. */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";

const BENCH = fileURLToPath(new URL("../../bench/hundreds/hundreds.mjs", import.meta.url));

function run(...args: string[]): { status: number | null; failures: string[]; start: string[] } {
  const all = [BENCH, "--virtual", "10", "--every", "2", "--rest", "0", ...args];
  const { status, stdout } = spawnSync(process.execPath, all, { encoding: "utf8" });
  const linesOf = (head: string) => stdout.split("\n").filter((line) => line.startsWith(head));
  return { status, failures: linesOf("FAILED"), start: linesOf("| start") };
}

test.each(seeds(1, 2))("a deployment and a partition lose and repeat nothing (seed %i)", (seed) => {
  const { status, failures, start } = run("--seed", `${seed}`);
  expect({ status, failures }).toEqual({ status: 0, failures: [] });
  // Each protocol sends in the start, so an empty column shows that the bench misreads the wire.
  expect(start.map((row) => row.includes("| 0 "))).toEqual([false, false]);
});

test("the ledger finds planted faults", () => {
  const { status, failures } = run("--replaced", "1", "--plant", "loss,repeat,write,job");
  expect(status).toBe(1);
  for (const kind of ["lost publications", "repeated publications", "lost writes", "two runners"]) {
    expect(failures.join("\n")).toContain(kind);
  }
});
