/** The benchmark `bench/scale/scale.mjs` on a few nodes in virtual time. It needs a build. */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";

const BENCH = fileURLToPath(new URL("../../bench/scale/scale.mjs", import.meta.url));
const BUSY = "busy --virtual 10 --every 2 --rest 0";

function run(line: string, ...more: string[]) {
  const all = [BENCH, ...line.split(" "), ...more];
  const { status, stdout } = spawnSync(process.execPath, all, { encoding: "utf8" });
  const linesOf = (head: string) => stdout.split("\n").filter((one) => one.startsWith(head));
  return { status, failures: linesOf("FAILED"), start: linesOf("| start") };
}

test.each(seeds(1, 2))("a deployment and a partition lose and repeat nothing (seed %i)", (seed) => {
  const { status, failures, start } = run(`${BUSY} --seed ${seed}`);
  expect({ status, failures }).toEqual({ status: 0, failures: [] });
  // Each protocol sends in the start, so an empty column shows that the bench misreads the wire.
  expect(start.slice(0, 2).map((row) => row.includes("| 0 "))).toEqual([false, false]);
});

test("30 nodes pass all phases, with limits that their start and their partition exceed", () => {
  const { failures } = run("quiet --virtual 30 --phases deployment,partition,loss --limits low");
  // The doctor rightly reports the queues after each phase, which shows that they have overflowed.
  const overflow = expect.stringMatching(/: doctor after \w+: 1, .* from a full queue/u);
  expect(failures).toEqual([overflow, overflow, overflow, overflow]);
});

test("the ledger finds planted faults", () => {
  const { status, failures } = run(
    `${BUSY} --phases partition --plant loss,repeat,write,job,runner`,
  );
  expect(status).toBe(1);
  const kinds = ["lost publications", "repeated publications", "lost writes", "two runners"];
  for (const kind of [...kinds, "jobs without a runner"])
    expect(failures.join("\n")).toContain(kind);
});

test("each check of a feature finds its planted fault", () => {
  const checks = ["tags", "state", "aggregate", "members"];
  const line = `quiet --virtual 15 --plant ${checks.join()},requests,death`;
  const { status, failures } = run(line, "--phases", "");
  expect(status).toBe(1);
  for (const kind of [...checks.map((check) => `${check} after`), "failed calls", "false deaths"]) {
    expect(failures.join("\n")).toContain(`virtual: ${kind}`);
  }
});
