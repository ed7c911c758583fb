/** Histories of membership that must not give a lock or a job a second holder. */
import type { HearsayNode } from "hearsay";
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const quiet = (node: HearsayNode): void => void node.on("trouble", () => {});

test("members that have returned after forceLeave count for the other side of a partition", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 3] } });
  const returning = ["f", "g"];
  await cluster.run(
    async () => {
      const nodes = await cluster.form([..."abcdefg"], { seeds: ["a", "b", "d"] }, quiet);
      for (const name of returning) await cluster.kill(name);
      await cluster.sleep("70s");
      for (const name of returning) await nodes[0]!.forceLeave(name);
      await cluster.sleep("5s");
      for (const name of returning) await cluster.restart(name);
      await cluster.sleep("10s");
      const leaves: string[] = [];
      for (const node of nodes.slice(0, 3))
        node.on("leave", ({ member }) => leaves.push(member.name));
      cluster.partition([..."abc"], [..."defg"]);
      await cluster.sleep("40s");
      expect(leaves).toEqual([]);
      const options = { policy: "majority", timeoutMs: 20_000 } as const;
      const locks = ["a", "g"].map((name) => cluster.node(name).acquireLock("billing", options));
      const outcomes = await Promise.allSettled(locks);
      expect(outcomes.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
    },
    { within: "10m" },
  );
});

test.each([
  ["has no seeds", []],
  ["is its own seed", ["a"]],
])("a node that others have joined with join(), and that %s, restarts safely", async (_, seeds) => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 3] } });
  const starts: string[] = [];
  const program = (node: HearsayNode): void => {
    quiet(node);
    const job = ({ signal }: { signal: AbortSignal }): Promise<unknown> => {
      starts.push(node.name);
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    };
    node.single("billing", job, { policy: "majority" });
  };
  await cluster.run(async () => {
    const first = await cluster.launch({ name: "a", seeds }, program);
    for (const name of "bcd") {
      const node = await cluster.launch({ name, seeds: [] });
      await node.join("a");
      program(node);
    }
    await cluster.sleep("10s");
    await first.close();
    await cluster.sleep("10s");
    const before = [...starts];
    expect(before.at(-1)).toMatch(/[bcd]/u);
    await cluster.restart("a");
    await cluster.sleep("20s");
    expect(starts).toEqual(before);
    expect(cluster.node("a").members()).toHaveLength(4);
  });
});
