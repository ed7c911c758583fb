/** The table of faults: every agent names the true cause, says nothing untrue, and changes nothing by looking. */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { diagnose } from "../api/index.ts";
import type { Finding, NodeReport } from "../api/index.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { FAULTS, NAMES, objections, placeOf } from "../test/doctors-faults.ts";
import type { Fault } from "../test/doctors-faults.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const findingsOf = (...reports: NodeReport[]) => diagnose({ reports, silent: [] });

async function struck(fault: Fault, seed = 1): Promise<VirtualCluster> {
  const cluster = new VirtualCluster({ seed });
  const optionsOf = (name: string) => ({ ...placeOf(name), ...fault.options });
  await cluster.form(NAMES, optionsOf);
  const relaunch = async (name: string, changes: Partial<NodeOptions> = {}) => {
    if (cluster.nodes.some((node) => node.name === name)) await cluster.kill(name);
    await cluster.launch({ ...optionsOf(name), seeds: ["a"], ...changes, name });
  };
  await cluster.sleep("5s");
  await cluster.run(() => fault.act(cluster, relaunch));
  return cluster;
}

/** The state and incarnation of every member at every node. */
function views(cluster: VirtualCluster): string[] {
  return cluster.nodes.flatMap((node) => {
    const members = node.members({ gone: true });
    return members.map((one) => `${node.name}: ${one.name} ${one.state} ${one.incarnation}`);
  });
}

const cases = Object.entries(FAULTS).flatMap(([name, fault]) => {
  // With some seeds, a slow node misses so many acks that it seems isolated.
  const length = fault.cause === "slow" ? sized(2, 20) : sized(1, 2);
  return Array.from({ length }, (_, at) => [name, at + 1, fault] as const);
});

test.each(cases)("%s, seed %i: every agent is right, soon and later", async (_, seed, fault) => {
  const cluster = await struck(fault, seed);
  const asked = cluster.nodes.filter(({ name }) => fault.cause !== "stopped" || name !== "f");
  // First the dead are still in the tables, then they are forgotten.
  for (const wait of ["20s", "70s"]) {
    await cluster.sleep(wait);
    const before = views(cluster);
    const reports = await cluster.run(() => Promise.all(asked.map((node) => node.examine())));
    const wrong = [
      ...reports.map((report) => [report.name, findingsOf(report)] as const),
      ["together", findingsOf(...reports)] as const,
    ].flatMap(([name, found]) => objections(fault, name, found).map((text) => `${name}: ${text}`));
    expect(wrong, `after ${wait}`).toEqual([]);
    const isSettled = wait === "70s" && !fault.isRestless;
    expect(isSettled ? views(cluster) : before).toEqual(before);
  }
});

test("the judge objects to each kind of wrong diagnosis", async () => {
  const [kills, cut] = [FAULTS["two kills"], FAULTS["one node isolated"]] as [Fault, Fault];
  const cluster = await struck(kills);
  const [right] = findingsOf(await cluster.run(() => cluster.node("a").examine())) as [Finding];
  const kinds = (fault: Fault, ...findings: Finding[]): string[] => {
    return objections(fault, "a", findings).map((text) => text.replace(/[:,].*/su, ""));
  };
  expect(kinds(kills, right)).toEqual([]);
  expect(kinds(kills)).toEqual(["false calm"]);
  expect(kinds(kills, right, right)).toEqual(["one cause"]);
  expect(kinds(kills, { ...right, about: ["b"] })).toEqual(["blames a bystander"]);
  const guess = { ...right, cure: "Most likely a is cut off." };
  expect(kinds(kills, guess)).toEqual(["another cause", "untrue"]);
  expect(kinds(cut, right)).toEqual(["another cause", "untrue"]);
  expect(kinds(FAULTS["healthy"] as Fault, right)).toEqual(["false alarm"]);
});

test("the advised size fixes a small MTU", async () => {
  const options = { composition: { packetBytes: 1000 } };
  const cluster = await struck({ ...(FAULTS["an MTU of 1,000"] as Fault), options });
  expect(findingsOf(await cluster.run(() => cluster.node("a").examine()))).toEqual([]);
});

test("explain names the wrong key of a dead member, and not of one that was killed", async () => {
  const cluster = await struck(FAULTS["a wrong key"] as Fault);
  await cluster.kill("e");
  await cluster.sleep("2m");
  const description = (name: string): string => cluster.node("a").explainInWords(name).join("\n");
  expect(description("f")).toMatch(
    /refused traffic from the member's host 10\.1\.1\.6: none of the receiver's keys decrypts it/u,
  );
  expect(description("e")).not.toMatch(/key/u);
});

test("a member that restarts with another cluster name dies for its old cluster", async () => {
  const cluster = await struck(FAULTS["another cluster name"] as Fault);
  await cluster.sleep("5m");
  const states = views(cluster).filter((view) => /^[a-e]: f /u.test(view));
  expect(states.map((view) => view.split(" ")[2])).toEqual(Array(5).fill("dead"));
  const reports = await cluster.run(() => Promise.all(cluster.nodes.map((node) => node.examine())));
  expect(findingsOf(...reports)).toMatchObject([{ code: "cluster-differs", about: ["f"] }]);
});

test("looking at a node that is slow but keeps up changes no view", async () => {
  const cluster = await struck({ act: (own) => own.slow("f", 20) });
  const before = views(cluster);
  for (const node of cluster.nodes) await cluster.run(() => node.examine());
  await cluster.sleep("10s");
  expect(views(cluster)).toEqual(before);
});

test("a node that cannot keep up skips the remaining members, and names its own overload", async () => {
  const cluster = await struck(FAULTS["a slow node"] as Fault, 18);
  await cluster.sleep("20s");
  const examineAll = () => Promise.all(cluster.nodes.map((node) => node.examine()));
  const reports = await cluster.run(examineAll, { within: "3m" });
  const report = reports.find(({ name }) => name === "f") as NodeReport;
  expect(report.paths.length).toBeLessThan(NAMES.length - 1);
  const blocked = findingsOf(report).find(({ code }) => code === "loop-blocked");
  expect([blocked?.about, blocked?.isNote]).toEqual([["f"], undefined]);
});

test("many callers at once share one examination", async () => {
  const cluster = await struck(FAULTS["UDP blocked"] as Fault);
  const calls = () => Array.from({ length: 100 }, () => cluster.node("f").examine());
  expect(new Set(await cluster.run(() => Promise.all(calls()))).size).toBe(1);
});
