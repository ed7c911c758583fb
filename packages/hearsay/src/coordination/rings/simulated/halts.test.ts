/**
 * A halt is loud, also at a node without the ring, and that node can end it.
 * @module
 */
import { expect, test } from "vitest";
import { diagnose } from "../../../cluster/diagnosis/api/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { SingleOptions } from "../../locks/api/single-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Three workers with a job, and `agent` without. */
async function start(options: SingleOptions) {
  const cluster = new VirtualCluster({ seed: 1 });
  const [agent, a] = await cluster.form(["agent", "a", "b", "c"], {}, (node) => {
    if (node.name !== "agent") node.single("mail", () => {}, options);
  });
  await cluster.sleep("10s");
  const findings = async (at: HearsayNode) => {
    const reports = [await cluster.run(() => at.examine())];
    return diagnose({ reports, silent: [] }).filter(({ code }) => code.endsWith("-halted"));
  };
  return { cluster, agent, a, findings };
}

const WAYS: Readonly<Record<string, (node: HearsayNode, name: string) => Promise<void>>> = {
  "node.forceLeave": (node, name) => node.forceLeave(name),
  "Serf's forceLeave": (node, name) => node.serf.forceLeave(name),
};

test.each(Object.entries(WAYS))(
  "%s ends a halt at a new node, which has never heard of the dead",
  async (_, forceLeave) => {
    const { cluster, agent, a, findings } = await start({ policy: "majority" });
    expect(await findings(agent)).toEqual([]);
    await Promise.all(["agent", "b", "c"].map((name) => cluster.kill(name)));
    await cluster.sleep("10m");
    expect(a.stats()).toMatchObject({
      rings: { open: 1, halted: 1 },
      jobs: { open: 1, running: 0, halted: 1 },
    });
    const late = await cluster.launch({ name: "late", seeds: ["a"] });
    await cluster.sleep("5s");
    expect(late.members({ gone: true }).map(({ name }) => name)).toEqual(["a", "late"]);
    const [only, ...more] = await findings(late);
    expect(more).toEqual([]);
    expect(only).toMatchObject({ code: "ring-halted", about: ["a"] });
    expect(only?.cure).toContain("`hearsay force-leave b c`");
    for (const name of ["b", "c"]) await cluster.run(() => forceLeave(late, name));
    await cluster.until(() => a.stats().jobs.running === 1, { within: "15s" });
    expect(a.stats()).toMatchObject({ rings: { halted: 0 }, jobs: { halted: 0 } });
    expect(await findings(late)).toEqual([]);
  },
);

test("a halt in the middle of a change names the missing voters of both views", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 50 } });
  const [a, b, c] = await cluster.form(["a", "b", "c"]);
  a.ring("orders", { policy: "none" });
  await cluster.sleep("5s");
  for (const node of [b, c]) {
    await cluster.sleep("1s");
    node.ring("orders", { policy: "none" });
    await cluster.until(() => a.rings()[0]?.voters.includes(node.name) === true);
  }
  await Promise.all([cluster.kill(b), cluster.kill(c)]);
  await cluster.sleep("30s");
  expect(a.rings()[0]?.halt?.missing).toEqual(["b", "c"]);
});

test("a job whose tags no member has is reported after 30 s, until one gets them", async () => {
  const { cluster, agent, a, findings } = await start({ tags: { role: "mailer" } });
  expect(await cluster.run(() => agent.halts())).toEqual([]);
  await cluster.sleep("25s");
  expect(await findings(agent)).toMatchObject([
    { code: "job-halted", about: ["a", "b", "c"], cure: "Give a member the tags." },
  ]);
  await cluster.run(() => a.setTags({ role: "mailer" }));
  await cluster.sleep("2s");
  expect(await findings(agent)).toEqual([]);
});

test("calls go through a large cluster in turn, and keep asking a member with a halt", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const names = Array.from({ length: 19 }, (_, i) => `n${i + 10}`);
  const [agent] = await cluster.form(["agent", ...names, "z"]);
  cluster.node("z").single("mail", () => {}, { tags: { role: "mailer" } });
  cluster.node("n10").handle("hearsay.halts", () => [null, { kind: "ring", missing: 7 }]);
  await cluster.sleep("31s");
  const seen: string[] = [];
  for (let call = 0; call < 6; call++) {
    seen.push((await cluster.run(() => agent.halts())).map(({ member }) => member).join());
  }
  expect(seen).toEqual(["", "z", "z", "z", "z", "z"]);
});
