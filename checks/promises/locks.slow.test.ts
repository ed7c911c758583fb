/** A contended lock in a cluster with nodes of the previous version, whose real code runs in today's simulator. */
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test.each(["old new new", "new old new", "new old old"])(
  "a lock passes among the nodes %s, one at a time and with growing tokens",
  async (builds) => {
    const cluster = new VirtualCluster({
      network: { latencyMs: [1, 5] },
      makeNode: (options, ports) =>
        options.name?.startsWith("old") === true ? makeOld(options, ports) : undefined,
    });
    await cluster.run(async () => {
      const nodes: HearsayNode[] = [];
      const options = { policy: "majority", timeoutMs: 30_000 } as const;
      for (const [i, build] of builds.split(" ").entries()) {
        const seeds = nodes.map(({ name }) => name);
        const node = await cluster.launch({ name: `${build}${i}`, seeds });
        await node.lock("x", () => {}, options);
        nodes.push(node);
      }
      await cluster.sleep("5s");
      const tokens: number[] = [];
      let holders = 0;
      const hold = async ({ token }: { token: number }): Promise<void> => {
        expect(++holders).toBe(1);
        tokens.push(token);
        await cluster.sleep("2ms");
        holders--;
      };
      const contend = async (node: HearsayNode): Promise<void> => {
        for (let i = 0; i < 20; i++) await node.lock("x", hold, options);
      };
      await Promise.all(nodes.map(contend));
      expect(new Set(tokens).size).toBe(60);
      expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
    });
  },
);
