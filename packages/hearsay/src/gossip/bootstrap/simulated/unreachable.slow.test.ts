/** A network that answers "host unreachable" fails dials at once, although the peers are running. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

function rejectingCluster() {
  const cluster = new VirtualCluster({ seed: 1 });
  const dials = { count: 0 };
  cluster.links.answerUnreachable(() => {
    dials.count++;
    return 1;
  });
  return { cluster, dials };
}

test("a failed join names the system's error, but not that of an earlier dial", async () => {
  const { cluster } = rejectingCluster();
  const a = await cluster.launch({ name: "a" });
  await cluster.launch({ name: "b" });
  cluster.partition(["a"], ["b"]);
  const join = () => cluster.run(() => a.join(["b"]).catch(String));
  expect(await join()).toContain("timedOut, unreachable (EHOSTUNREACH)");
  cluster.links.answerUnreachable(() => undefined);
  expect(await join()).toContain("timedOut)");
});

test("instances that start together wait for an unreachable instance, and then get its map", async () => {
  const { cluster } = rejectingCluster();
  await cluster.run(async () => {
    const old = await cluster.launch({ name: "old", discovery: ["old"] });
    await old.map("flags").ready();
    await old.map("flags").set("dark", true);
    const nodes = ["a", "b"].map((name) =>
      cluster.createNode({ name, discovery: ["old", "a", "b"] }),
    );
    cluster.partition(["old"], ["a", "b"]);
    const firstReads = nodes.map(async (node) => {
      await node.start();
      await node.map("flags").ready();
      return node.map("flags").get("dark");
    });
    await cluster.sleep("20s");
    cluster.repair();
    expect(await Promise.all(firstReads)).toEqual([true, true]);
  });
});

test("an examination calls the port of an unreachable member silent", async () => {
  const { cluster } = rejectingCluster();
  const a = await cluster.launch({ name: "a" });
  await cluster.launch({ name: "b", seeds: ["a"] });
  await cluster.until(() => a.stats().members.alive === 2);
  cluster.partition(["a"], ["b"]);
  await cluster.sleep("2m");
  const { members } = await cluster.run(() => a.examine());
  expect(members.find(({ name }) => name === "b")?.port).toBe("silent");
});

test.each([
  ["createNode", {}],
  ["createNode", { tcpOnly: true }],
  ["createGossip", {}],
  ["createGossip", { protocol: "pushpull" }],
  ["createGossip", { composition: { streamsOnly: true } }],
] as const)("%s(%j) pauses between dials that fail at once", async (create, options) => {
  const { cluster, dials } = rejectingCluster();
  const names = ["a", "b", "c", "d"];
  await cluster.run(async () => {
    const nodes = names.map((name) => {
      const common = { name, discovery: names };
      return create === "createNode"
        ? cluster.createNode({ ...common, ...options })
        : cluster.createGossip({ ...common, ...options });
    });
    await Promise.all(nodes.map((node) => node.start()));
    await Promise.all(nodes.map((node) => node.map("flags").ready()));
    // The links to d break at once, as those to a deleted pod do. The links to a stall.
    await cluster.kill(nodes.pop()!.name);
    cluster.partition(["a"], ["b", "c"], ["d"]);
    const perSecond: number[] = [];
    const closed: Promise<unknown>[] = [];
    for (let second = 0; second < 70; second++) {
      dials.count = 0;
      if (second < 60)
        for (const node of nodes) await node.map("flags").set(node.name, second, { copies: 0 });
      if (second === 60) closed.push(...nodes.map((node) => node.close()));
      await cluster.sleep("1s");
      perSecond.push(dials.count);
    }
    await Promise.all(closed);
    // A single loop without a pause would make 1,000 dials a second.
    expect(Math.max(...perSecond)).toBeGreaterThan(0);
    expect(Math.max(...perSecond)).toBeLessThan(100);
  });
});
