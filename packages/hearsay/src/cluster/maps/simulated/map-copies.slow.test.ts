/** Writes that wait for copies, and large values, in clusters where not every member holds the map or answers. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = Array.from({ length: 12 }, (_, i) => `n${i}`);
/** No comparison comes to the rescue. */
const maps = { antiEntropy: { intervalMs: 3_600_000 } };

describe.each([1, 2])("seed %i: a write gets its copy", (seed) => {
  async function scenario(
    tell: (cluster: VirtualCluster, nodes: HearsayNode[]) => Promise<void>,
  ): Promise<void> {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: 1 } });
    await cluster.run(async () => tell(cluster, await cluster.form(NAMES, { maps })));
  }

  test("from the only other holder, without a pause", () =>
    scenario(async (cluster) => {
      const [writer, holder] = [cluster.node("n0").map("m"), cluster.node("n7").map("m")];
      await Promise.all([writer.ready(), holder.ready()]);
      await writer.set("first", 1, { copies: 1, timeoutMs: 50 });
      await writer.set("next", 2, { copies: 1, timeoutMs: 3 });
      expect(holder.size).toBe(2);
    }));

  test.each(["hang", "have ended"])("while all other holders but one %s", (fate) =>
    scenario(async (cluster, nodes) => {
      await Promise.all(nodes.map((node) => node.map("m").ready()));
      const [writer, holder] = [cluster.node("n0").map("m"), cluster.node("n7").map("m")];
      await writer.set("before", 0, { copies: 1 });
      for (const name of NAMES.filter((other) => other !== "n0" && other !== "n7")) {
        if (fate === "hang") cluster.pause(name);
        else await cluster.kill(name);
      }
      const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`);
      const options = { copies: 1, timeoutMs: 1000 };
      await Promise.all(keys.map((key) => writer.set(key, "x".repeat(100), options)));
      expect(keys.filter((key) => !holder.has(key))).toEqual([]);
    }),
  );

  test("from a member that opens the map later", () =>
    scenario(async (cluster) => {
      const written = cluster.node("n0").map("m").set("k", 1, { copies: 1 });
      await cluster.sleep("4s");
      const began = cluster.now();
      cluster.node("n7").map("m");
      await written;
      expect(cluster.now() - began).toBeLessThan(20);
    }));

  test("from a member that joins later", () =>
    scenario(async (cluster) => {
      // A spare replica takes the first copy.
      const written = cluster.node("n0").map("m").set("k", 1, { copies: 2 });
      await cluster.sleep("4s");
      const options = { name: "late", seeds: ["n3"], maps: { ...maps, holdAll: true } };
      const late = await cluster.launch(options);
      await written;
      expect(late.map("m").get("k")).toBe(1);
    }));

  test("while an earlier one waits for more copies than there are members", () =>
    scenario(async (cluster) => {
      const [writer, holder] = [cluster.node("n0").map("m"), cluster.node("n7").map("m")];
      await Promise.all([writer.ready(), holder.ready()]);
      const hopeless = writer.set("a", 1, { copies: 20 }).catch((error: unknown) => error);
      await cluster.sleep("1s");
      await writer.set("b", 2, { copies: 1, timeoutMs: 1000 });
      expect(await hopeless).toMatchObject({ code: "ERR_TIMEOUT" });
    }));

  test("after a cut that is shorter than its time limit", () =>
    scenario(async (cluster, nodes) => {
      await Promise.all(nodes.map((node) => node.map("m").ready()));
      cluster.partition(["n0"], NAMES.slice(1));
      cluster.setTimeout(() => cluster.repair(), "2s");
      await expect(cluster.node("n0").map("m").set("k", 1, { copies: 2 })).resolves.toBe(undefined);
    }));
});

describe("a holder that is about to end", () => {
  test("is no copy while another member can confirm", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b, c] = await cluster.form(["a", "b", "c"]);
      await Promise.all([a, b, c].map((node) => node.map("m").ready()));
      const left = b.leave();
      cluster.pause(c, 50);
      const began = cluster.now();
      await a.map("m").set("k", 1, { copies: 1 });
      expect(cluster.now() - began).toBeGreaterThanOrEqual(50);
      await left;
    });
  });

  test("confirms the writes of a handler while the whole cluster closes", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b"], {}, (node, platform) => {
        node.handle("save", async () => {
          await platform.sleep(100);
          await node.map("m").set(node.name, 1, { copies: 1, timeoutMs: 50 });
          return "saved";
        });
      });
      await Promise.all(nodes.map((node) => node.map("m").ready()));
      const answers = [nodes[0].requestTo("b", "save", 0), nodes[1].requestTo("a", "save", 0)];
      await cluster.sleep(50);
      const closed = nodes.map((node) => node.close());
      expect(await Promise.all(answers)).toEqual(["saved", "saved"]);
      await Promise.all(closed);
    });
  });
});

test("more large writes at once than a session holds are all confirmed", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { maps });
    await Promise.all([a, b].map((node) => node.map("m").ready()));
    const value = "x".repeat(60_000);
    const keys = Array.from({ length: 300 }, (_, i) => `${i}`);
    await Promise.all(keys.map((key) => a.map("m").set(key, value, { copies: 1 })));
    expect(b.map("m").size).toBe(300);
  });
});

test("large values reach every holder at once", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(NAMES, { maps });
    await Promise.all(nodes.map((node) => node.map("m").ready()));
    for (const node of nodes) {
      await node.map("m").set(node.name, "x".repeat(2000));
      await cluster.sleep(100);
      expect(nodes.filter((other) => !other.map("m").has(node.name))).toEqual([]);
    }
  });
});
