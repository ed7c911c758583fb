/** A program that writes or sends, and shuts down before discovery has found its cluster. */
import { expect, test } from "vitest";
import type { Discovery } from "../../core/kernel/index.ts";
import { simulate } from "../../cluster/maps/api/test/durable-cluster.ts";

const ENDS = ["close", "stop", "leave"] as const;

test.for(ENDS)("the cluster gets a write that %s follows at once", (end) =>
  simulate(async ({ cluster, node, troubles }) => {
    const maps = [];
    for (const name of ["a", "b", "c"]) maps.push((await node(name)).map("m"));
    await cluster.sleep("3s");
    const script = await node("script");
    await script.map("m").set("k", 1);
    await script[end]();
    await cluster.sleep("1s");
    expect([maps.map((map) => map.get("k")), troubles]).toEqual([[1, 1, 1], []]);
  }),
);

test.for(ENDS)("without other instances, %s neither waits nor reports a loss", (end) =>
  simulate(async ({ cluster, node, troubles }) => {
    const script = await node("script");
    await script.map("m").set("k", 1);
    await script[end]();
    expect(troubles).toEqual([]);
    expect(cluster.now()).toBeLessThan(250);
  }),
);

test.for(["topic", "channel"] as const)(
  "programs that start together lose no message: %s",
  (kind) =>
    simulate(async ({ cluster }) => {
      const options = { discovery: "auto" } as const;
      const got: unknown[] = [];
      const [receiver] = await cluster.form(["a"], options);
      receiver.topic("t").subscribe(({ value }) => got.push(value));
      receiver.channel("c", { message: (value) => void got.push(value) });
      await cluster.sleep("8s");
      const run = async (i: number) => {
        const script = cluster.createNode({ name: `script-${i}`, ...options });
        script.on("trouble", ({ error }) => got.push(error));
        await script.start();
        await (kind === "topic" ? script.topic("t") : script.channel("c")).publish(i);
        await script.close();
      };
      // The programs find each other before they find the receiver.
      cluster.pause(receiver);
      const runs = Promise.all([0, 1, 2, 3, 4].map(run));
      await cluster.sleep(1500);
      cluster.resume(receiver);
      await runs;
      expect(got.toSorted()).toEqual([0, 1, 2, 3, 4]);
    }),
);

test("a slow lookup gets the time of the hand-over", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const receiver = await node("a", { discovery: async () => [] });
    const map = receiver.map("m");
    const slow = () => cluster.sleep("3s").then(() => [receiver.address]);
    const script = await node("script", { discovery: slow });
    await script.map("m").set("k", 1);
    await script.close();
    expect([map.get("k"), troubles]).toEqual([1, []]);
  }));

test("a registration in flight does not outlive the withdrawal", () =>
  simulate(async ({ cluster, node, troubles }) => {
    const listed = new Set<string>();
    const discovery: Discovery = {
      name: "a registry",
      // As with a database, an abort ends only the client's wait.
      find: ({ address, signal }) =>
        new Promise((resolve, reject) => {
          signal.addEventListener("abort", () => reject(signal.reason as Error));
          void cluster.sleep(400).then(() => resolve([...listed.add(address)]));
        }),
      withdraw: async ({ address }) => void listed.delete(address),
    };
    await (await node("script", { discovery })).close();
    await cluster.sleep("1s");
    expect([[...listed], troubles]).toEqual([[], []]);
  }));
