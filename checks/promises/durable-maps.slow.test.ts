/** A map becomes durable by a rolling deployment, with the real code of the previous version in the simulator. */
import type { ReplicatedMap } from "hearsay";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const OLD = ["old-1", "old-2", "old-3"];

test.for(seeds(1, 20))("no write is lost, and no number repeats: seed %d", async (seed) => {
  const cluster = new VirtualCluster({
    seed,
    network: { latencyMs: [1, 5] },
    makeNode: (given, ports) =>
      OLD.includes(given.name ?? "") ? makeOld(given, ports) : undefined,
  });
  const database = new VirtualDatabase(cluster);
  const policy = "majority";
  await cluster.run(async () => {
    const serving = new Map<string, ReplicatedMap<number>>();
    for (const node of await cluster.form(OLD)) serving.set(node.name, node.map("m", { policy }));
    await Promise.all([...serving.values()].map((map) => map.ready()));
    const numbers: number[] = [];
    const serve = async (): Promise<void> => {
      for (const map of serving.values()) {
        const number = await map.add("invoice");
        await map.set(`invoice:${number}`, number);
        numbers.push(number);
      }
      await cluster.sleep("2s");
      for (const map of serving.values()) expect(map.size).toBe(numbers.length + 1);
    };
    await serve();
    for (const old of OLD) {
      const node = await cluster.launch({ name: `after-${old}`, database, seeds: [old] });
      const map = node.map<number>("m", { durable: true, forwardUpdates: true, policy });
      await map.ready();
      serving.set(node.name, map);
      await serve();
      expect(cluster.node(old).stats().drops).not.toHaveProperty("unclaimed");
      serving.delete(old);
      await cluster.node(old).close();
      await serve();
    }
    expect(numbers).toEqual(numbers.map((_, i) => i + 1));
    expect(numbers.filter((n) => database.row("m", `invoice:${n}`) === undefined)).toEqual([]);
  });
});
