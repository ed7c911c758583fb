/** What happens when shared maps are full, in virtual time. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const local = { preset: "local" } as const;

describe("a map with a limit", () => {
  test("many nodes that fill a map say so, rest, and become equal when there is room", async () => {
    const cluster = new VirtualCluster({ seed: 8 });
    await cluster.run(
      async () => {
        const options = { ...local, maps: { limits: { maxEntries: 20 } } };
        const nodes = await cluster.form(["a", "b", "c", "d"], options);
        const troubles: string[] = [];
        const accepted: string[] = [];
        for (const node of nodes) {
          node.on("trouble", ({ error }) => troubles.push(`${node.name}: ${error.message}`));
          await node.map("m").ready();
        }
        await Promise.all(
          nodes.map(async (node) => {
            for (const key of Array.from({ length: 20 }, (_, i) => `${node.name}${i}`)) {
              const accept = (): number => accepted.push(key);
              await node
                .map("m")
                .set(key, 1)
                .then(accept, () => {});
            }
          }),
        );
        await cluster.sleep("1m");
        const full = nodes.filter((node) => node.map("m").size === 40);
        expect(full.length).toBeGreaterThan(0);
        expect(troubles.filter((text) => text.includes("twice as many"))).toHaveLength(full.length);
        await expect(nodes[0].map("m").set("one more", 1)).rejects.toMatchObject({
          code: "ERR_QUEUE_FULL",
        });
        const refused = (): number => {
          return nodes.reduce((sum, node) => sum + (node.stats().drops["tooManyEntries"] ?? 0), 0);
        };
        const before = refused();
        await cluster.sleep("2m");
        expect(refused() - before).toBeLessThan(300);
        for (const node of nodes) {
          for (const [key] of Array.from(node.map("m").entries())) {
            if (!key.endsWith("0")) await node.map("m").delete(key);
          }
        }
        await cluster.sleep("2m");
        const keys = nodes.map((node) =>
          Array.from(node.map("m").entries(), ([key]) => key).sort(),
        );
        expect(new Set(keys.map(String)).size).toBe(1);
        expect(keys[0]).toEqual(accepted.filter((key) => key.endsWith("0")).sort());
      },
      { within: "1h" },
    );
  });

  test("a map with short-lived keys works for ever", async () => {
    const cluster = new VirtualCluster({ seed: 9 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b"], {
        ...local,
        maps: { limits: { maxEntries: 50 } },
      });
      for (const node of nodes) await node.map("m").ready();
      for (let i = 0; i < sized(200, 500); i++) {
        await nodes[0].map("m").set(`${i}`, i);
        await cluster.sleep(250);
        await nodes[i % 2 === 0 ? 0 : 1].map("m").delete(`${i}`);
      }
      await cluster.sleep("15s");
      for (const node of nodes) {
        expect(node.map("m").size).toBe(0);
        expect(node.maps()[0]?.deleted).toBeLessThan(101);
      }
    });
  });

  test("two nodes that fill a map at once end with the same map", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const options = { ...local, maps: { limits: { maxEntries: 20 } } };
      const nodes = await cluster.form(["a", "b"], options);
      for (const node of nodes) await node.map("m").ready();
      const fill = async (node: HearsayNode): Promise<void> => {
        for (let i = 0; i < 20; i++) {
          await node
            .map("m")
            .set(`${node.name}${i}`, i)
            .catch(() => {});
        }
      };
      await Promise.all(nodes.map(fill));
      await cluster.sleep("5s");
      const [ofA, ofB] = nodes.map((node) => Array.from(node.map("m").entries()).toSorted());
      expect(ofA).toEqual(ofB);
    });
  });
});
