/** The benchmarks in `bench/scale/` on a few nodes in virtual time. They need a build. */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";

const FOLDER = fileURLToPath(new URL("../../bench/scale/", import.meta.url));
const BUSY = "scale.mjs busy --virtual 10 --every 2 --rest 0";
const GOSSIP = "gossip.mjs --nodes 30";

function run(line: string, ...more: string[]) {
  const all = [...line.split(" "), ...more];
  const { status, stdout } = spawnSync(process.execPath, all, { cwd: FOLDER, encoding: "utf8" });
  const linesOf = (head: string) => stdout.split("\n").filter((one) => one.startsWith(head));
  const reported = Number(/"reported losses":(\d+)/u.exec(stdout)?.[1]);
  return { status, failures: linesOf("FAILED"), start: linesOf("| start"), reported };
}

test.each(seeds(1, 2))("a deployment and a partition lose and repeat nothing (seed %i)", (seed) => {
  const { status, failures, start } = run(`${BUSY} --seed ${seed}`);
  expect({ status, failures }).toEqual({ status: 0, failures: [] });
  // Each protocol sends in the start, so an empty column shows that the bench misreads the wire.
  expect(start.slice(0, 2).map((row) => row.includes("| 0 "))).toEqual([false, false]);
});

test("30 nodes pass all phases, with limits that their start and their partition exceed", () => {
  const { failures } = run(
    "scale.mjs quiet --virtual 30 --phases deployment,partition,loss --limits low",
  );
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
  const line = `scale.mjs quiet --virtual 15 --plant ${checks.join()},requests,death`;
  const { status, failures } = run(line, "--phases", "");
  expect(status).toBe(1);
  for (const kind of [...checks.map((check) => `${check} after`), "failed calls", "false deaths"]) {
    expect(failures.join("\n")).toContain(`virtual: ${kind}`);
  }
});

test.each(seeds(1, 2))("gossip nodes lose nothing in a loss and a partition (seed %i)", (seed) => {
  const { status, failures, reported } = run(`${GOSSIP} --seed ${seed}`);
  expect({ status, failures, reported }).toEqual({ status: 0, failures: [], reported: 0 });
});

test("gossip nodes report the messages that have left their logs", () => {
  const { status, failures, reported } = run(`${GOSSIP} --limits low`);
  expect({ status, failures }).toEqual({ status: 0, failures: [] });
  expect(reported).toBeGreaterThan(0);
});

test.each([
  ["loss,repeat,write", ["lost messages", "repeated messages", "lost writes"]],
  ["call", ["failed calls"]],
  ["report --limits low", ["lost messages"]],
  ["seeds", ["nodes that are not ready"]],
])("the checks of gossip nodes find the planted faults %s", (faults, kinds) => {
  const { status, failures } = run(`${GOSSIP} --plant ${faults}`);
  expect(status).toBe(1);
  for (const kind of kinds) expect(failures.join("\n")).toContain(kind);
});
