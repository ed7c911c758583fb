import { expect, test } from "vitest";
import { GossipNode } from "../../../gossip/node/api/gossip.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import { HearsayNode } from "../../../node/node.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** A map, set or counter, reduced to adding an item and counting the items. */
interface Items {
  readonly shared: Pick<ReturnType<HearsayNode["set"]>, "ready" | "close" | "destroy">;
  add(item: string): Promise<unknown>;
  count(): number;
}

function mapItems(map: ReturnType<HearsayNode["map"]>): Items {
  return { shared: map, add: (item) => map.set(item, 1), count: () => map.size };
}

const KINDS: Record<string, (node: HearsayNode) => Items> = {
  map: (node) => mapItems(node.map("x")),
  "observed-remove map": (node) => mapItems(node.map("x", { conflict: "observed-remove" })),
  set: (node) => {
    const set = node.set("x");
    return { shared: set, add: (item) => set.add(item), count: () => set.size };
  },
  counter: (node) => {
    const counter = node.counter("x");
    return { shared: counter, add: () => counter.add(1), count: () => counter.value };
  },
};

async function opened(items: Items): Promise<Items> {
  await items.shared.ready();
  return items;
}

test.each(Object.entries(KINDS))(
  "a destroyed %s stays empty after a partition, and its name can be used again",
  async (_kind, open) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.form(["a", "b", "c"]);
    const at = (name: string): Items => open(cluster.node(name));
    await cluster.run(async () => {
      const [a, b] = await Promise.all([opened(at("a")), opened(at("b")), opened(at("c"))]);
      await Promise.all([a.add("1"), b.add("2")]);
      await cluster.sleep("1s");
      cluster.partition(["a", "b"], ["c"]);
      await at("c").add("never seen by a");
      await cluster.sleep("20s");
      await a.shared.destroy();
      expect(b.count()).toBe(0);
      await expect(a.add("3")).rejects.toMatchObject({ code: "ERR_STATE" });
      await expect(a.shared.destroy()).rejects.toMatchObject({ code: "ERR_STATE" });
      await Promise.all([at("a").add("1"), b.add("2")]);
      cluster.repair();
      await cluster.sleep("40s");
      expect([..."abc"].map((name) => at(name).count())).toEqual([2, 2, 2]);
      await at("c").add("4");
      await cluster.sleep("1s");
      expect(b.count()).toBe(3);
      await at("c").shared.destroy();
      expect([b.count(), (await opened(at("c"))).count()]).toEqual([0, 0]);
    });
  },
);

test("an isolated node with snapshots destroys a map that it never had", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const options = { discovery: "auto", maps: { snapshots: "data" } } as const;
  const [a, , , d] = await cluster.form(["a", "b", "c", "d"], options);
  await cluster.run(
    async () => {
      await a.map("x").set("k", 1);
      await cluster.sleep("5s");
      cluster.partition(["a", "b", "c"], ["d"]);
      await cluster.sleep("1m");
      await d.map("x").destroy();
      cluster.repair();
      await cluster.sleep("1m");
      expect(a.map("x").size).toBe(0);
    },
    { within: "1h" },
  );
});

test("watchers see only the deletions of keys, and no key destroys a map", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.form(["a", "b"]);
  await cluster.run(async () => {
    const [a, b] = [cluster.node("a").map("x"), cluster.node("b").map("x")];
    await Promise.all([a.ready(), b.ready()]);
    await a.set("k", 1);
    await a.delete("\u007F", { copies: "all" });
    await cluster.sleep("1s");
    expect(b.get("k")).toBe(1);
    const changes: string[] = [];
    b.watch(({ type, key }) => void changes.push(`${type} ${key}`));
    await a.destroy();
    expect(changes).toEqual(["delete k"]);
  });
});

test("a map with a policy is destroyed with its updates", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.form(["a", "b", "c"]);
  const at = (name: string) => cluster.node(name).map<number>("x", { policy: "majority" });
  await cluster.run(async () => {
    await Promise.all([..."abc"].map((name) => at(name).ready()));
    for (const name of "abc") await at(name).add("n");
    await at("b").destroy();
    expect(await at("c").latest("n")).toBeUndefined();
    expect(await at("b").add("n")).toBe(1);
    await at("a").update("token", () => 7);
    expect(await at("c").take("token")).toBe(7);
  });
});

async function pair(cluster: VirtualCluster, options = {}) {
  const create = (name: string) => cluster.createNode({ name, seeds: ["a"], ...options });
  const nodes = [create("a"), create("b")] as const;
  await Promise.all(nodes.map((node) => node.start()));
  await Promise.all(nodes.map((node) => node.ready()));
  return nodes;
}

/** A cluster whose nodes have room for only 12 maps. */
function smallCluster(kind: "createNode" | "createGossip"): VirtualCluster {
  return new VirtualCluster({
    seed: 1,
    makeNode(given, ports) {
      const small: Ports = { ...ports, heapBytes: () => 400_000 };
      if (kind === "createNode") return new HearsayNode(resolveNodeOptions(given), small);
      return new GossipNode({ name: given.name ?? "", seeds: ["a"] }, small) as never;
    },
  });
}

test("a gossip node destroys a map, including the writes behind a partition", async () => {
  const cluster = smallCluster("createGossip");
  await cluster.run(async () => {
    const [a, b] = await pair(cluster);
    await Promise.all([a.map("x").ready(), b.map("x").ready()]);
    await a.map("x").set("seen", 1, { copies: 1 });
    cluster.partition(["a"], ["b"]);
    await b.map("x").set("unseen", 1);
    await cluster.sleep("20s");
    await a.map("x").destroy();
    await a.map("x").set("new", 1);
    cluster.repair();
    await cluster.sleep("2m");
    for (const node of [a, b]) expect([...node.map("x").keys()]).toEqual(["new"]);
  });
});

test("a gossip node that has needed the room of a destroyed map still deletes its writes", async () => {
  const cluster = smallCluster("createGossip");
  await cluster.run(async () => {
    const [a, b] = await pair(cluster);
    for (const node of [a, b]) node.on("trouble", () => {});
    await Promise.all([a.map("x").ready(), b.map("x").ready()]);
    cluster.partition(["a"], ["b"]);
    await b.map("x").set("unseen", 1);
    await cluster.sleep("20s");
    await a.map("x").destroy();
    for (let batch = 0; batch < 20; batch++) {
      await a.map(`batch ${batch}`).ready();
      await a.map(`batch ${batch}`).destroy();
    }
    cluster.repair();
    await cluster.sleep("2m");
    expect(b.map("x").size).toBe(0);
  });
});

test.each([
  ["createGossip", "clear", {}],
  ["createGossip", "destroy", {}],
  ["createNode", "destroy", {}],
  ["createNode", "destroy", { maps: { holdAll: true } }],
] as const)(
  "with %s, maps give way after %s(), and maps with values stay (%j)",
  async (kind, method, options) => {
    const cluster = smallCluster(kind);
    await cluster.run(async () => {
      const [a, b] = await pair(cluster, options);
      const troubles: unknown[] = [];
      for (const node of [a, b]) node.on("trouble", ({ error }) => void troubles.push(error));
      await a.map("kept").set("k", 1);
      for (let batch = 0; batch < 30; batch++) {
        const [filled, drained] = [a.map(`batch ${batch}`), b.map(`batch ${batch}`)];
        await Promise.all([filled.ready(), drained.ready()]);
        await filled.set("k", batch, { copies: 1 });
        expect(drained.get("k")).toBe(batch);
        await drained[method]();
        await Promise.all([filled.close(), drained.close(), cluster.sleep("1s")]);
      }
      await b.map("kept").ready();
      expect([b.map("kept").get("k"), troubles]).toEqual([1, []]);
    });
  },
);

test("a snapshot from before the call does not bring a destroyed map back", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const options = { seeds: ["a"], maps: { snapshots: "data" } };
  await cluster.run(async () => {
    const [a, b] = await pair(cluster, options);
    await Promise.all([a.map("x").ready(), b.map("x").ready()]);
    cluster.partition(["a"], ["b"]);
    await b.map("x").set("unseen", 1);
    await cluster.sleep("20s");
    await cluster.kill("b");
    await a.map("x").destroy();
    cluster.repair();
    const restarted = await cluster.launch({ name: "b", ...options });
    await restarted.map("x").ready();
    await cluster.sleep("5s");
    expect(restarted.map("x").size).toBe(0);
  });
});

test.for([
  ["crash", false],
  ["crash", true],
  ["close", true],
] as const)(
  "a destroyed map stays empty after a %s of all nodes (a closed replica's snapshot: %s)",
  async ([end, isKept]) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const options = { maps: { snapshots: "data" } };
    await cluster.run(async () => {
      const [a, b] = await pair(cluster, options);
      await Promise.all([a.map("x").ready(), b.map("x").ready()]);
      await a.map("x").set("k", 1);
      await cluster.sleep("40s");
      if (isKept) await b.map("x").close({ keepSnapshot: true });
      else await b.map("x").set("just saved", 1);
      await cluster.sleep("100ms");
      await a.map("x").destroy();
      if (end === "close") await Promise.all([a.close(), b.close()]);
      else await Promise.all([cluster.kill("a"), cluster.kill("b")]);
      const maps = (await pair(cluster, options)).map((node) => node.map("x"));
      await Promise.all(maps.map((map) => map.ready()));
      await cluster.sleep("5s");
      expect(maps.map(({ size }) => size)).toEqual([0, 0]);
    });
  },
);

test.each(["map", "counter"])(
  "the spare of a destroyed %s is empty, and then leaves",
  async (kind) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const open = KINDS[kind] as (node: HearsayNode) => Items;
    await cluster.run(async () => {
      const [a, b] = await pair(cluster, { maps: { forgetAfterMs: 20_000 } });
      await (await opened(open(a))).add("k");
      await cluster.sleep("3s");
      expect(a.maps()[0]?.holders).toEqual(["b"]);
      await open(a).shared.destroy();
      expect((await opened(open(b))).count()).toBe(0);
      await open(b).shared.close();
      await cluster.sleep("1m");
      expect([await a.hasMap("x"), await b.hasMap("x")]).toEqual([false, false]);
    });
  },
);

test("spares of destroyed maps and counters give way to new spares", async () => {
  const cluster = smallCluster("createNode");
  await cluster.run(async () => {
    const [a, b] = await pair(cluster);
    const troubles: unknown[] = [];
    for (const node of [a, b]) node.on("trouble", ({ error }) => void troubles.push(error));
    for (let i = 0; i < 30; i++) {
      await Promise.all([a.map(`map ${i}`).set("k", 1), a.counter(`counter ${i}`).add(1)]);
      await cluster.sleep("2s");
      await Promise.all([a.map(`map ${i}`).destroy(), a.counter(`counter ${i}`).destroy()]);
    }
    await a.map("kept").set("k", 1);
    await cluster.sleep("3s");
    await cluster.kill("a");
    await b.map("kept").ready();
    expect([b.map("kept").get("k"), troubles]).toEqual([1, []]);
  });
});
