/**
 * While instances start, close and are killed, a subscriber whose `ready()` has resolved gets each
 * later message once, as long as its publisher or another receiver lives.
 */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

interface Instance {
  readonly node: HearsayNode;
  /** The first message that was published after `ready()`. */
  first: number;
  /** When the instance began to shut down. */
  endedAt: number;
  readonly got: Map<number, number>;
  readonly missed: Map<string, number>;
}

async function deploy(seed: number, size: number): Promise<string[]> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.5, 1 + (seed % 30)] } });
  const instances: Instance[] = [];
  const messages: { readonly publisher: Instance; readonly at: number }[] = [];
  const faults: string[] = [];
  const chance = (share: number): boolean => cluster.random() < share;
  const running = (): Instance[] => instances.filter(({ endedAt }) => endedAt === Infinity);
  const publish = (publisher: Instance): void => {
    const id = messages.push({ publisher, at: cluster.now() }) - 1;
    publisher.node.topic("t").publish(id).catch(ignore);
  };
  let launches = 0;
  const start = async (): Promise<void> => {
    const tags = seed % 3 === 0 ? { zone: `${launches % 3}` } : {};
    const node = await cluster.launch({ name: `n${launches++}`, discovery: "dns:app", tags });
    const one: Instance = {
      node,
      first: Infinity,
      endedAt: Infinity,
      got: new Map(),
      missed: new Map(),
    };
    instances.push(one);
    node.on("trouble", ignore);
    if (chance(0.8)) {
      node.topic<number>("t").subscribe(
        ({ value }) => {
          if (one.got.has(value)) faults.push(`${node.name} got ${value} twice`);
          one.got.set(value, cluster.now());
        },
        {
          onMissed: ({ origin, count }) =>
            one.missed.set(origin, (one.missed.get(origin) ?? 0) + count),
        },
      );
      node
        .topic("t")
        .ready()
        .then(() => (one.first = messages.length), ignore);
    }
    if (chance(0.5)) publish(one);
  };
  const end = async (one: Instance): Promise<void> => {
    publish(one);
    one.endedAt = cluster.now();
    if (chance(0.6)) one.node.close().catch(ignore);
    else if (chance(0.5)) return cluster.kill(one.node);
    // SIGKILL can also come during `close()`.
    await cluster.sleep(chance(0.5) ? 30 * cluster.random() : 9000);
    await cluster.kill(one.node);
  };
  await cluster.run(async () => {
    const steps: Promise<void>[] = Array.from({ length: size }, start);
    for (let step = 0; step < 60; step++) {
      await cluster.sleep(cluster.random() * (chance(0.5) ? 20 : 1000));
      for (const one of running()) if (chance(3 / size)) publish(one);
      const victim = running()[Math.floor(cluster.random() * running().length)];
      if (victim !== undefined && chance(0.3)) steps.push(end(victim));
      if (chance(running().length < size ? 0.5 : 0.15)) steps.push(start());
    }
    await Promise.all(steps);
    await cluster.sleep("90s");
  });
  for (const one of running()) {
    const owed = [...messages.keys()].filter((id) => {
      if (id < one.first || one.got.has(id)) return false;
      return running().some((other) => other === messages[id]!.publisher || other.got.has(id));
    });
    for (const { node } of new Set(owed.map((id) => messages[id]!.publisher))) {
      const lost = owed.filter((id) => messages[id]!.publisher.node === node);
      if (lost.length <= (one.missed.get(node.name) ?? 0)) continue;
      faults.push(`${one.node.name} lost ${lost.join(" ")} of ${node.name}`);
    }
  }
  return faults;
}

function ignore(): void {}

test("instances that start together are not ready before they have met the running cluster", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const old = await cluster.launch({ name: "old", discovery: "dns:app" });
    await old.ready();
    const newcomers = ["a", "b"].map((name) => cluster.createNode({ name, discovery: "dns:app" }));
    cluster.partition([old], newcomers);
    cluster.setTimeout(() => cluster.repair(), "2s");
    const received: unknown[] = [];
    const starts = newcomers.map(async (node) => {
      await node.start();
      node.topic("t").subscribe(({ value }) => received.push(value));
      await node.topic("t").ready();
    });
    await Promise.all(starts);
    await old.topic("t").publish("last");
    await cluster.sleep(100);
    await cluster.kill(old);
    await cluster.sleep("10s");
    expect(received).toEqual(["last", "last"]);
  });
});

test.each([
  [2, seeds(1, 40)],
  [5, seeds(1, 15)],
  [20, seeds(1, 3)],
])(
  "a deployment of %i instances loses no message unreported",
  async (size, all) => {
    for (const seed of all) expect(await deploy(seed, size), `seed ${seed}`).toEqual([]);
  },
  3_600_000,
);

test.for([
  ["topic.close() delivers", true, 1, ["hello"], ["ERR_DISCOVERY"]],
  ["node.close() delivers", false, 1, ["hello"], ["ERR_DISCOVERY"]],
  ["node.close() reports", false, Infinity, [], ["ERR_DISCOVERY", "ERR_TIMEOUT"]],
] as const)(
  "after failed lookups, %s a script's message",
  async ([, closesTopic, failures, values, codes]) => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      const subscriber = await cluster.launch({ name: "subscriber" });
      const got: unknown[] = [];
      subscriber.topic("t").subscribe(({ value }) => void got.push(value));
      await cluster.sleep("20s");
      let lookups = 0;
      const discovery = async (): Promise<string[]> => {
        if (lookups++ < failures) throw new Error("EAI_AGAIN");
        return [subscriber.address];
      };
      const script = cluster.createNode({ name: "script", discovery });
      const troubles: string[] = [];
      script.on("trouble", ({ error }) => void troubles.push(error.code));
      await script.start();
      await script.topic("t").publish("hello");
      if (closesTopic) await script.topic("t").close();
      await script.close();
      expect([got, troubles]).toEqual([values, codes]);
    });
  },
);
