/** A map with data has two replicas, whether or not a program has it open. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster, VirtualDatabase } from "../../../../../simulator/src/programs/index.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/virtual-deployment.ts";

function scenario(tell: (cluster: VirtualCluster) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
  return cluster.run(() => tell(cluster), { within: "1h" });
}

async function write(node: HearsayNode, name = "m", value: unknown = 1): Promise<void> {
  await node.map(name).ready();
  await node.map(name).set("k", value);
}

async function read(node: HearsayNode, name = "m"): Promise<unknown> {
  await node.map(name).ready();
  return node.map(name).get("k");
}

function troublesOf(node: HearsayNode): string[] {
  const troubles: string[] = [];
  node.on("trouble", ({ error }) => troubles.push(`${error.code}: ${error.message}`));
  return troubles;
}

describe("ready() of a map that has a spare", () => {
  /** Only `a` has the map open. One of the other nodes keeps the spare. */
  async function withSpare(cluster: VirtualCluster) {
    const [a, ...others] = await cluster.form(["a", "b", "c"]);
    await write(a);
    await cluster.sleep("10s");
    const spare = others.find(({ name }) => a.map("m").view().holders.includes(name))!;
    return { a, spare, third: others.find((node) => node !== spare)! };
  }

  const OPENERS = [[["spare"]], [["third"]], [["spare", "third"]]] as const;
  const FAULTS = {
    "a slow spare": (cluster, spare) => cluster.links.setLine(spare, 1_000_000),
    "a slow writer": (cluster) => cluster.links.setLine("a", 1_000_000),
    "a paused writer": (cluster) => cluster.pause("a", "3s"),
  } satisfies Record<string, (cluster: VirtualCluster, spare: string) => void>;

  describe.each(Object.entries(FAULTS))("with %s", (_, fault) => {
    test.each(OPENERS)("waits for an import on %j", (roles) =>
      scenario(async (cluster) => {
        const nodes = await withSpare(cluster);
        const writes = Array.from({ length: 100 }, (_value, i) =>
          nodes.a.map("m").set(`k${i}`, "x".repeat(4000)),
        );
        fault(cluster, nodes.spare.name);
        const sizes = roles.map(async (role) => {
          await nodes[role].map("m").ready();
          return nodes[role].map("m").size;
        });
        expect(await Promise.all(sizes)).toEqual(roles.map(() => 101));
        await Promise.all(writes);
      }),
    );
  });

  test.each(OPENERS)("uses the spare once the writer is declared dead, on %j", (roles) =>
    scenario(async (cluster) => {
      const nodes = await withSpare(cluster);
      cluster.pause("a");
      const beginMs = cluster.now();
      expect(await Promise.all(roles.map((role) => read(nodes[role])))).toEqual(roles.map(() => 1));
      expect(cluster.now() - beginMs).toBeLessThan(10_000);
    }),
  );
});

describe("a map that no program has open", () => {
  test.each([true, false])("survives deployments (surge: %s)", (surge) =>
    scenario(async (cluster) => {
      const app = new VirtualDeployment(cluster, (node) => node.ready());
      await app.scale(3);
      const first = app.nodes[0] as HearsayNode;
      await Promise.all([write(first), first.set("s").add("x"), first.counter("c").add(7)]);
      for (let i = 0; i < 2; i++) await app.roll({ surge });
      const last = app.nodes[0] as HearsayNode;
      await Promise.all([last.set("s").ready(), last.counter("c").ready()]);
      const found = [await read(last), last.set("s").has("x"), last.counter("c").value];
      expect(found).toEqual([1, true, 7]);
    }),
  );

  test.each([[["a"]], [["a", "b", "c"]]])("survives map.close() among %j", (names) =>
    scenario(async (cluster) => {
      const nodes = await cluster.form(names, { discovery: "auto" });
      const [first, last] = [nodes[0], nodes.at(-1)] as [HearsayNode, HearsayNode];
      await write(first);
      await first.map("m").close();
      await cluster.sleep("1m");
      expect(await read(last)).toBe(1);
    }),
  );

  test("survives new disks after a lone node with snapshots has closed it", () =>
    scenario(async (cluster) => {
      const options = { node: { maps: { snapshots: "data" } } };
      const app = new VirtualDeployment(cluster, (node) => node.ready(), options);
      await app.scale(1);
      const first = app.nodes[0] as HearsayNode;
      await write(first);
      await first.map("m").close();
      await app.scale(3);
      await app.roll();
      expect(await read(app.nodes[0] as HearsayNode)).toBe(1);
    }));

  describe.for([1, 2, 3])("since %i nodes have restarted", (size) => {
    const names = ["a", "b", "c"].slice(0, size);
    const options = { seeds: names, maps: { snapshots: "data" } };

    async function restartBesideNewDisks(cluster: VirtualCluster): Promise<void> {
      const [a] = await cluster.form(names, options);
      await write(a!);
      await cluster.sleep("3s");
      await Promise.all(names.map((name) => cluster.node(name).close()));
      await Promise.all(names.map(async (name) => (await cluster.restart(name)).ready()));
      await Promise.all(["x", "y"].map((name) => cluster.createNode({ ...options, name }).start()));
    }

    test("survives their immediate close(), and one crash", () =>
      scenario(async (cluster) => {
        await restartBesideNewDisks(cluster);
        await cluster.sleep("3s");
        await Promise.all(names.map((name) => cluster.node(name).close()));
        await cluster.kill("x");
        await cluster.sleep("10s");
        expect(await read(cluster.node("y"))).toBe(1);
      }));

    test("survives their crashes, one at a time", () =>
      scenario(async (cluster) => {
        await restartBesideNewDisks(cluster);
        for (const name of names) {
          await cluster.sleep("20s");
          await cluster.kill(name);
        }
        expect(await read(cluster.node("y"))).toBe(1);
      }));
  });

  test("is on disk when map.close() resolves on a lone node", () =>
    scenario(async (cluster) => {
      const [a] = await cluster.form(["a"], { maps: { snapshots: "data" } });
      await write(a);
      await cluster.sleep("1s");
      await write(a, "m", 2);
      await a.map("m").close();
      await cluster.kill("a");
      await cluster.restart("a");
      expect(await read(cluster.node("a"))).toBe(2);
    }));

  test("survives one crash at a time", () =>
    scenario(async (cluster) => {
      const [a, , , d] = await cluster.form(["a", "b", "c", "d"]);
      await write(a);
      for (const name of ["a", "b", "c"]) {
        await cluster.sleep("30s");
        await cluster.kill(name);
      }
      expect(await read(d)).toBe(1);
    }));

  test("moves into the database when it becomes durable", () =>
    scenario(async (cluster) => {
      const database = new VirtualDatabase(cluster);
      const [a, b, c] = await cluster.form(["a", "b", "c"], { database });
      for (const [i, node] of [a, b, c].entries()) {
        await write(a, `m${i}`);
        await a.map(`m${i}`).close();
        await cluster.sleep("3s");
        expect(await node.map<number>(`m${i}`, { durable: true }).add("k", 1)).toBe(2);
      }
    }));

  test("survives a restart of all nodes in the snapshots of its spares", () =>
    scenario(async (cluster) => {
      const names = ["a", "b"] as const;
      const [a] = await cluster.form(names, { seeds: names, maps: { snapshots: "data" } });
      await write(a);
      await a.map("m").close();
      await cluster.sleep("3s");
      await Promise.all(names.map((name) => cluster.node(name).close()));
      await Promise.all(names.map((name) => cluster.restart(name)));
      expect(await read(cluster.node("b"))).toBe(1);
    }));

  test.each(["closed the map", "restarted"])("does not wait for a voter that has %s", (what) =>
    scenario(async (cluster) => {
      const names = ["a", "b", "c", "d"] as const;
      const [a, b] = await cluster.form(names, { seeds: names, maps: { snapshots: "data" } });
      const add = (node: HearsayNode) => node.map<number>("m", { policy: "majority" }).add("n", 1);
      await add(a);
      if (what === "restarted") await a.close().then(() => cluster.restart("a"));
      else await a.map("m").close();
      await cluster.sleep("10s");
      expect(await add(b)).toBe(2);
    }),
  );
});

describe("a spare", () => {
  test("is in another zone", () =>
    scenario(async (cluster) => {
      const nodes = ["a", "b", "c", "far"].map((name) =>
        cluster.createNode({ name, seeds: ["a"], tags: { zone: name === "far" ? "2" : "1" } }),
      );
      for (const node of nodes) await node.start();
      const a = cluster.node("a");
      const maps = ["m1", "m2", "m3", "m4"];
      await Promise.all(maps.map((name) => write(a, name)));
      await cluster.sleep("5s");
      expect(maps.flatMap((name) => a.map(name).view().holders)).toEqual(maps.map(() => "far"));
    }));

  test("waits until a new member has outlived a script", () =>
    scenario(async (cluster) => {
      const [a] = await cluster.form(["a"]);
      await write(a);
      await cluster.sleep("1m");
      await cluster.createNode({ name: "b", seeds: ["a"] }).start();
      await cluster.sleep("4s");
      expect(a.map("m").view().holders).toEqual([]);
      await cluster.sleep("4s");
      expect(a.map("m").view().holders).toEqual(["b"]);
    }));

  test("leaves when two other replicas exist", () =>
    scenario(async (cluster) => {
      const [a] = await cluster.form(["a", "b", "c"]);
      await write(a);
      await cluster.sleep("5s");
      const other = a.map("m").view().holders[0] === "b" ? "c" : "b";
      await read(cluster.node(other));
      await cluster.sleep("15s");
      expect(a.map("m").view().holders).toEqual([other]);
    }));

  test.each([{}, { snapshots: "data" }])(
    "stays without a report until a replica confirms its hand-over: %j",
    (maps) =>
      scenario(async (cluster) => {
        const [a] = await cluster.form(["a", "b", "c"], { maps });
        await write(a);
        await cluster.sleep("5s");
        const [spare, other] = a.map("m").view().holders[0] === "b" ? ["b", "c"] : ["c", "b"];
        const troubles = troublesOf(cluster.node(spare));
        await read(cluster.node(other));
        await cluster.sleep("9500ms");
        cluster.partition([spare], ["a", other]);
        await cluster.sleep("2s");
        cluster.repair();
        await cluster.sleep("5s");
        expect([troubles, a.map("m").view().holders.length]).toEqual([[], 2]);
        await cluster.sleep("15s");
        expect([troubles, a.map("m").view().holders]).toEqual([[], [other]]);
      }),
  );

  test("leaves when its last tombstone is forgotten", () =>
    scenario(async (cluster) => {
      const [a] = await cluster.form(["a", "b"], { maps: { forgetAfterMs: 120_000 } });
      await write(a);
      await cluster.sleep("5s");
      expect(a.map("m").view().holders).toEqual(["b"]);
      await a.map("m").delete("k");
      await cluster.sleep("6m");
      expect(a.map("m").view().holders).toEqual([]);
    }));

  test("takes no memory from the program, and a node without room says so", () =>
    scenario(async (cluster) => {
      const [a, b] = await cluster.form(["a", "b"], { maps: { maxBytes: 100_000 } });
      const troubles = troublesOf(b);
      const value = "x".repeat(60_000);
      await write(a, "first", value);
      await cluster.sleep("5s");
      await write(b, "own", value);
      await a.map("first").close();
      expect(troubles).toEqual([]);
      await write(a, "second", value);
      await cluster.sleep("5s");
      expect(troubles).toEqual([expect.stringMatching(/^ERR_QUEUE_FULL: .* spare .*"second"/)]);
      expect(a.map("second").view().holders).toEqual([]);
    }));
});
