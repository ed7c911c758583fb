/** A publisher ends right after its last messages: its subscribers get them, or are told. */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { way } from "../../../../../simulator/src/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

function listen(node: HearsayNode): (number | string)[] {
  const received: (number | string)[] = [];
  node.topic<number>("t", { history: false }).subscribe(({ value }) => received.push(value), {
    onMissed: ({ count }) => received.push(`missed ${count}`),
  });
  return received;
}

async function publish(node: HearsayNode, values: number[]): Promise<void> {
  await Promise.all(values.map((value) => node.topic<number>("t").publish(value)));
}

describe.each(["close", "leave", "stop"] as const)("a publisher that ends by %s", (end) => {
  test("waits for a new subscriber, which first fetches a long history", async () => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 20 } });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b", "c"]);
      const padded = a.topic("t");
      for (let i = 0; i < 30; i++) await padded.publish("x".repeat(50_000));
      await cluster.sleep("3s");
      const received = listen(b);
      await b.topic("t").ready();
      await publish(a, [1, 2, 3]);
      await a[end]();
      await a.stop();
      await cluster.sleep("10s");
      expect(received).toEqual([1, 2, 3]);
    });
  });

  test.each(seeds(2, 20))(
    "reaches a zone whose gateway closes the topic, seed %i",
    async (seed) => {
      const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 10] } });
      await cluster.run(async () => {
        const a = await cluster.launch({ name: "a", tags: { zone: "here" } });
        const far = { seeds: ["a"], tags: { zone: "there" } };
        const pair = [
          await cluster.launch({ name: "b", ...far }),
          await cluster.launch({ name: "c", ...far }),
        ];
        await cluster.sleep("5s");
        const hops = new Map<HearsayNode, number>();
        for (const node of pair) node.topic("t").subscribe((one) => hops.set(node, one.hops));
        await cluster.sleep("3s");
        await publish(a, [0]);
        await cluster.sleep("3s");
        const [gateway, behind] = pair.toSorted((x, y) => hops.get(x)! - hops.get(y)!);
        expect(hops.get(behind!)).toBe(2);
        const received: unknown[] = [];
        behind!.topic("t").subscribe(({ value }) => received.push(value));
        await publish(a, [1]);
        void gateway!.topic("t").close();
        await a[end]();
        await a.stop();
        await cluster.sleep("10s");
        expect(received).toEqual([1]);
      });
    },
  );
});

describe("a new subscriber whose publisher fails before it has sent the history", () => {
  function play(values: number[], isKilled: boolean) {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 100 } });
    return cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"]);
      await publish(a, [-2, -1]);
      await b.topic("other").ready();
      await cluster.sleep("3s");
      const received = listen(b);
      await b.topic("t").ready();
      // The request for the history is on its way, and is never read.
      await publish(a, values);
      await cluster.sleep(20);
      cluster.pause(a);
      await cluster.sleep(200);
      if (isKilled) await cluster.kill(a);
      else cluster.links.cut(way(["b"], ["a"]));
      await cluster.sleep("10s");
      const soon = [...received];
      await cluster.sleep("90s");
      return { soon, late: received };
    });
  }

  test("is told what it has missed, soon if the process has ended", async () => {
    expect(await play([1, 2, 3], true)).toEqual({ soon: ["missed 3"], late: ["missed 3"] });
  });

  test("is told later if the publisher might come back", async () => {
    expect(await play([1, 2, 3], false)).toEqual({ soon: [], late: ["missed 3"] });
  });

  test("is not told of history", async () => {
    expect(await play([], true)).toEqual({ soon: [], late: [] });
  });
});

test("a script that joins more members than one write of a state has, publishes and stops, is heard", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const seed = await cluster.launch({ name: "seed" });
    for (let i = 0; i < 130; i++) await cluster.launch({ name: `n${i}`, seeds: ["seed"] });
    await cluster.until(() => seed.members().length === 131);
    const subscriber = cluster.node("n129");
    const received = listen(subscriber);
    await subscriber.topic("t").ready();
    const script = await cluster.launch({ name: "script", seeds: ["seed"] });
    await publish(script, [1]);
    expect(script.members()).toHaveLength(132);
    await script.stop();
    expect(received).toEqual([1]);
  });
});

test("close() gives up after 6 to 8 s on a subscriber that lacks a message, and reports it", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => void troubles.push(`${error.code} ${error.message}`));
    listen(b);
    await b.topic("t").ready();
    await publish(a, [1]);
    await cluster.sleep("1s");
    cluster.links.block("tcp", way(["a"], ["b"]));
    await publish(a, [2]);
    const from = cluster.now();
    await a.close();
    expect(troubles).toEqual([expect.stringMatching(/^ERR_TIMEOUT .*messages to b/u)]);
    expect(cluster.now() - from).toBeGreaterThanOrEqual(6000);
    expect(cluster.now() - from).toBeLessThanOrEqual(8000);
  });
});
