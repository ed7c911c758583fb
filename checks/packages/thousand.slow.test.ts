/** The benchmark `bench/thousand/thousand.mjs` on a few nodes. It needs a build. */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const BENCH = fileURLToPath(new URL("../../bench/thousand/thousand.mjs", import.meta.url));

function run(...args: string[]): { status: number | null; failures: string[] } {
  const { status, stdout } = spawnSync(process.execPath, [BENCH, ...args], { encoding: "utf8" });
  return { status, failures: stdout.split("\n").filter((line) => line.startsWith("FAILED")) };
}

test("30 nodes pass all phases, with limits that their start and their partition exceed", () => {
  const line = ["--nodes", "30", "--phases", "deployment,partition,loss", "--limits", "low"];
  // The doctor rightly reports the queues after each phase, which shows that they have overflowed.
  const overflow = expect.stringMatching(/^FAILED {2}doctor .* from a full queue/u);
  expect(run(...line).failures).toEqual([overflow, overflow, overflow, overflow]);
});

test("each check finds its planted fault", () => {
  const checks = [
    "tags",
    "state",
    "topic",
    "map",
    "aggregate",
    "job",
    "requests",
    "members",
    "death",
  ];
  const { status, failures } = run("--nodes", "15", "--phases", "", "--plant", checks.join());
  expect(status).toBe(1);
  for (const check of checks) expect(failures.join("\n")).toContain(`FAILED  ${check}`);
});
