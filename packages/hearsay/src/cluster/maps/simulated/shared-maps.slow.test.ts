/** Programs that open maps, or set keys, again and again, in virtual time. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("a program makes a counter for each window, and closes it, without an end", async () => {
  const cluster = new VirtualCluster({ seed: 5 });
  await cluster.run(async () => {
    await cluster.launch({ name: "keeper", maps: { holdAll: true } });
    const node = await cluster.launch({ name: "a", seeds: ["keeper"] });
    for (let i = 0; i < 1100; i++) {
      const window = node.counter(`w${i}`);
      await window.add(1);
      if (i % 50 === 0) await cluster.sleep("2s");
      await window.close();
    }
    expect(node.maps()).toEqual([]);
  });
});

test("a node sets keys with a time to live without an end", async () => {
  const cluster = new VirtualCluster({ seed: 6 });
  await cluster.run(
    async () => {
      const [node, other] = await cluster.form(["a", "b"]);
      for (let i = 0; i < 1500; i++) {
        await node.state.set(`session-${i}`, i, { ttlMs: 1000 });
        await cluster.sleep(100);
      }
      await node.state.set("last", 1);
      await cluster.sleep("5s");
      expect([...(other.state.of("a") ?? [])]).toEqual([["last", 1]]);
    },
    { within: "1h" },
  );
});
