/** The doctor puts a cause before its symptoms, and a healthy cluster shows nothing bad. */
import { expect, test } from "vitest";
import { diagnose } from "../api/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const RIGHT = "q3Zr8xKp1vN7mB2cW9yT5hJ0sD4fG6aLuE8oR1iYzXk=";
const WRONG = "a3Zr8xKp1vN7mB2cW9yT5hJ0sD4fG6aLuE8oR1iYzXk=";

function program(node: HearsayNode): void {
  node.on("trouble", () => {});
  node.ring("jobs", { policy: "majority" });
}

async function running() {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a] = await cluster.form(["a", "b", "c"], { secret: RIGHT }, program);
  await cluster.sleep("10s");
  const launchWrong = (name: string) =>
    cluster.launch({ name, secret: WRONG, seeds: ["a"] }, program);
  const findingsAt = async (node: HearsayNode) =>
    diagnose({ reports: [await cluster.run(() => node.examine())], silent: [] });
  return { cluster, a, launchWrong, findingsAt };
}

test("a node with a wrong secret leads with the secret, and not with its halted ring", async () => {
  const { cluster, launchWrong, findingsAt } = await running();
  const wrong = await launchWrong("d");
  await cluster.sleep("70s");
  expect((await findingsAt(wrong)).map(({ code }) => code)).toEqual(["key-differs", "ring-halted"]);
});

test("a node that discovery lists leads with its wrong secret too", async () => {
  const { cluster, findingsAt } = await running();
  const discovery = { name: "a list", listsAll: true, find: () => ["a", "b", "c", "d"] };
  const wrong = await cluster.launch({ name: "d", secret: WRONG, discovery }, program);
  await cluster.sleep("70s");
  expect((await findingsAt(wrong)).map(({ code }) => code)).toEqual(["key-differs", "ring-halted"]);
});

test("voters that return with a wrong secret come before the halt, and the dead are not blamed", async () => {
  const { cluster, a, launchWrong, findingsAt } = await running();
  await Promise.all([cluster.kill("b"), cluster.kill("c")]);
  await cluster.sleep("60s");
  await launchWrong("c");
  await cluster.sleep("40s");
  const [first, second] = await findingsAt(a);
  expect([first?.code, second?.code]).toEqual(["key-differs", "ring-halted"]);
  expect(first?.about).not.toContain("c");
  expect(first?.sentence).toMatch(
    /from 10\.0\.0\.3.*new process: c ran there before, and is dead/u,
  );
});

test("a stranger with a wrong secret does not come before a halt that it has not caused", async () => {
  const { cluster, a, launchWrong, findingsAt } = await running();
  await launchWrong("d");
  await Promise.all([cluster.kill("b"), cluster.kill("c")]);
  await cluster.sleep("40s");
  const codes = (await findingsAt(a)).map(({ code }) => code);
  expect(codes[0]).toBe("ring-halted");
  expect(codes).toContain("key-differs");
});

test("the questions of scrapes and of the doctor count as no failed requests", async () => {
  const { cluster, a, findingsAt } = await running();
  await cluster.run(() => Promise.all([a.halts(), a.work()]));
  expect(await findingsAt(a)).toEqual([]);
  expect(a.stats().requests).toMatchObject({ failed: 0 });
  await expect(cluster.run(() => a.requestTo("b", "missing", null))).rejects.toThrow("handler");
  expect(a.stats().requests).toMatchObject({ failed: 1 });
});
