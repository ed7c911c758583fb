/** Which members are degraded, and which are not. */
import { expect, test } from "vitest";
import { seeds, sized } from "../../../../../../scripts/gate.mjs";
import { replayNode } from "../../../node/machine/replayed-node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { readRecording } from "../../../core/recording/index.ts";
import { diagnose } from "../../../cluster/diagnosis/api/index.ts";
import { way } from "../../../../../simulator/src/network/place.ts";
import { afflict, AILMENTS } from "../../../../../simulator/src/test/half-broken.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

async function start(size: number, seed = 1, options: Partial<NodeOptions> = {}) {
  const cluster = new VirtualCluster({ seed });
  const others = Array.from({ length: size - 1 }, (_, i) => `n${i}`);
  const nodes = await cluster.form([...others, "sick"], options);
  for (const node of nodes) node.on("trouble", () => {});
  await cluster.sleep("5s");
  const everDegraded = new Set<string>();
  const watch = (): void => {
    for (const { name } of nodes.flatMap((node) => node.degraded())) everDegraded.add(name);
    cluster.setTimeout(watch, "5s");
  };
  watch();
  return { cluster, nodes, others, everDegraded };
}

test.each(AILMENTS)(
  "%s degrades only that member, and emits no event of its own",
  async (ailment) => {
    const { cluster, nodes, others, everDegraded } = await start(5);
    const events: unknown[] = [];
    for (const node of nodes) {
      node.on("update", (event) => events.push(event));
      node.on("tenant", (event) => events.push(event));
    }
    const heal = afflict(cluster, ailment, "sick", others);
    await cluster.sleep("115s");
    heal();
    await cluster.sleep("45s");
    const reason = ailment === "blocked" ? "eventLoop" : "network";
    for (const node of nodes) {
      expect(node.degraded()).toEqual([{ name: "sick", reason, isAvoided: true }]);
      expect(node.member("sick")?.tags.size).toBe(0);
    }
    const [report] = await Promise.all([cluster.node("n0").examine(), cluster.sleep("10s")]);
    expect(diagnose({ reports: [report], silent: [] })).toMatchObject([
      { code: "member-degraded", about: ["sick"] },
    ]);
    expect(cluster.node("n0").stats().degraded).toEqual(report.degraded);
    await cluster.sleep("150s");
    expect(nodes.flatMap((node) => node.degraded())).toEqual([]);
    expect([[...everDegraded], events]).toEqual([["sick"], []]);
  },
);

test.each(seeds(1, 10))(
  "a flapping member is degraded at its second return (seed %i)",
  async (seed) => {
    const { cluster, others } = await start(12, seed);
    const observer = cluster.node("n0");
    let returns = 0;
    observer.on("join", ({ member }) => (returns += Number(member.name === "sick")));
    afflict(cluster, "flapping", "sick", others);
    await cluster.until(() => returns === 2, { within: "10m" });
    expect(observer.degraded()).toMatchObject([{ name: "sick" }]);
  },
);

test.each(AILMENTS)("of two members, %s never degrades the healthy one", async (ailment) => {
  const { cluster, others, everDegraded } = await start(2);
  afflict(cluster, ailment, "sick", others);
  await cluster.sleep("3m");
  expect([...everDegraded]).toEqual(ailment === "blocked" ? ["sick"] : []);
});

test.each(seeds(1, 10).flatMap((seed) => AILMENTS.map((ailment) => ({ ailment, seed }))))(
  "of three members with 1% loss, $ailment degrades no healthy member (seed $seed)",
  async ({ ailment, seed }) => {
    const { cluster, others, everDegraded } = await start(3, seed);
    cluster.links.setLoss(0.01);
    afflict(cluster, ailment, "sick", others);
    await cluster.sleep(sized("2m", "20m"));
    // With only two other members, the symptoms of loss often take longer than two minutes to add up.
    await cluster.until(() => everDegraded.size > 0, { within: "20m" });
    expect([...everDegraded]).toEqual(["sick"]);
  },
);

test.each(
  seeds(1, 10).flatMap((seed) =>
    ["pause", "isolation", "split"].flatMap((fault) =>
      sized(["12s"], ["4s", "12s", "2m"]).flatMap((time) =>
        (fault === "isolation" ? [3, 7] : [7]).map((size) => ({ seed, fault, time, size })),
      ),
    ),
  ),
)(
  "a single $fault of $time degrades nobody of $size (seed $seed)",
  async ({ seed, fault, time, size }) => {
    const { cluster, others, everDegraded } = await start(size, seed);
    const companions = fault === "split" ? 2 : 0;
    if (fault === "pause") cluster.pause("sick");
    else cluster.partition(["sick", ...others.slice(0, companions)], others.slice(companions));
    await cluster.sleep(time);
    cluster.calm();
    await cluster.sleep("70s");
    expect([...everDegraded]).toEqual([]);
  },
);

test("a report includes a degraded member that dies during the examination", async () => {
  const { cluster, others } = await start(3);
  const observer = cluster.node("n0");
  afflict(cluster, "blocked", "sick", others);
  await cluster.until(() => observer.degraded().length > 0, { within: "3m" });
  cluster.partition(["sick"], others);
  await cluster.until(() => observer.member("sick")?.state === "suspect");
  await cluster.sleep("1s");
  const examined = observer.examine().then(({ degraded }) => [degraded, observer.degraded()]);
  await cluster.sleep("30s");
  expect(await examined).toMatchObject([[{ name: "sick" }], []]);
});

test.each([1, 3])("packet loss is not reported as a pause (seed %i)", (seed) => {
  const cluster = new VirtualCluster({ seed });
  return cluster.run(async () => {
    await cluster.form(["a", "b"]);
    cluster.links.setLoss(0.8, way(["b"], ["a"]));
    await cluster.sleep("30s");
    expect((await cluster.node("b").examine()).pauses).toEqual([]);
  });
});

test("repeated crashes of most other members degrade nobody", async () => {
  const { cluster, others, everDegraded } = await start(5);
  for (let round = 0; round < 3; round++) {
    for (const name of others.slice(1)) await cluster.kill(name);
    await cluster.sleep("10s");
    for (const name of others.slice(1)) await cluster.restart(name);
    await cluster.sleep("10s");
  }
  expect([...everDegraded]).toEqual([]);
});

test("1% loss degrades nobody", { timeout: 600_000 }, async () => {
  const { cluster, everDegraded } = await start(5);
  cluster.links.setLoss(0.01);
  await cluster.sleep(sized("5m", "24h"));
  expect([...everDegraded]).toEqual([]);
});

test("a node with `degradation: false` never declares itself, but avoids others", async () => {
  const { cluster, others, everDegraded } = await start(3, 1, { degradation: false });
  await cluster.launch({ name: "default", seeds: others });
  for (const name of ["sick", "default"]) afflict(cluster, "blocked", name, others);
  await cluster.sleep("2m");
  expect([...everDegraded]).toEqual(["default"]);
  expect(cluster.node("n0").degraded()).toMatchObject([{ isAvoided: true }]);
});

test("degraded members are listed by name, whichever was degraded first", async () => {
  const { cluster, others } = await start(3);
  const observer = cluster.node("n0");
  afflict(cluster, "blocked", "sick", others);
  await cluster.until(() => observer.degraded().length === 1, { within: "3m" });
  afflict(cluster, "blocked", "n1", others);
  await cluster.until(() => observer.degraded().length === 2, { within: "3m" });
  expect(observer.degraded().map(({ name }) => name)).toEqual(["n1", "sick"]);
});

test("recordings replay, also from a degraded state", async () => {
  const { cluster, others, everDegraded } = await start(3);
  const files: string[] = [];
  const sink = {
    begin: (): void => void files.push(""),
    write: (text: string): void => void (files[files.length - 1] += text),
  };
  const recording = { sink, maxBytes: 65_536, payloads: true };
  await cluster.launch({ name: "recorded", seeds: others, recording });
  afflict(cluster, "blocked", "recorded", others);
  await cluster.sleep("2m");
  await cluster.close();
  expect([...everDegraded]).toEqual(["recorded"]);
  expect(files.at(-1)).toContain('"degradedReason":"eventLoop"');
  for (const file of files) {
    const { replayer } = replayNode(readRecording(file));
    for (let step = replayer.step(); step !== undefined; step = replayer.step()) {
      expect(step.difference).toBeUndefined();
    }
  }
});
