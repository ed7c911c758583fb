/** A ring that is closed and opened again gives no job or lock a second holder. */
import { expect, test } from "vitest";
import type { HearsayNode, SingleRun } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const RING = { ring: "work" } as const;
const MAJORITY = { ...RING, policy: "majority" } as const;

/** `hold` returns a function that runs until its signal aborts, and then for `windDownMs`. */
function holders(cluster: VirtualCluster, windDownMs: number) {
  const log: string[] = [];
  const hold =
    ({ name }: HearsayNode) =>
    async ({ signal }: SingleRun): Promise<void> => {
      log.push(`${name} starts`);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await cluster.sleep(windDownMs);
      log.push(`${name} returns`);
    };
  return { log, hold };
}

test.for(["lock", "single"] as const)(
  "a leader that reopens its ring during a short partition runs no %s beside another member",
  (method) => {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"], { database: new VirtualDatabase(cluster) });
      const { log, hold } = holders(cluster, 100);
      for (const node of nodes) node.on("trouble", () => {});
      for (const node of nodes) await node.lock("first", () => {}, RING);
      await cluster.sleep("3s");
      const leader = cluster.node(nodes[0].rings()[0]!.coordinator!);
      const others = nodes.filter((node) => node !== leader);
      cluster.partition([leader], others);
      leader.ring("work").close();
      for (const node of [leader, ...others]) void node[method]("x", hold(node), RING);
      await cluster.sleep("3s");
      cluster.repair();
      await cluster.sleep("10s");
      expect(log).toEqual([expect.stringContaining("starts")]);
    });
  },
);

test.for(["majority", "oldest"] as const)(
  "a ring that is reopened with the policy %s waits for the holder from before",
  (policy) => {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const [node] = await cluster.form(["a"]);
      const { log, hold } = holders(cluster, 3000);
      void node.lock("x", hold(node), MAJORITY);
      await cluster.until(() => log.length > 0);
      node.ring("work").close();
      await node.lock("x", () => log.push("next"), { ...RING, policy });
      expect(log).toEqual(["a starts", "a returns", "next"]);
    });
  },
);

test("a holder that has closed its ring learns that its lease has ended", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"]);
    const [a, b, c] = nodes;
    for (const node of nodes) node.on("trouble", () => {});
    for (const node of nodes) await node.lock("first", () => {}, MAJORITY);
    const [kept, lost] = [await c.acquireLock("x", RING), await c.acquireLock("y", RING)];
    c.ring("work").close();
    await kept.release();
    cluster.partition([a, b], [c]);
    await a.lock("y", () => {}, RING);
    await expect(lost.release()).rejects.toMatchObject({ code: "ERR_LEASE_LOST" });
  });
});
