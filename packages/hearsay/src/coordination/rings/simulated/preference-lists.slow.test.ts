/** Which members are in the preference lists of a ring, as each node sees them. */
import { assert, expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { RingOptions } from "../../agreement/api/ring-options.ts";

const KEYS = Array.from({ length: 40 }, (_, i) => `key-${i}`);
const BOTH = { keepFailed: true, spreadZones: true };
const TAGGED = { tags: { role: "store" }, preferenceLists: true };
const RINGS: [string, RingOptions][] = [
  ["tags", TAGGED],
  ["no tags", { preferenceLists: true }],
  ["a policy", { preferenceLists: true, policy: "majority" }],
];

/** The first letter of a member's name is its zone. */
class Store {
  readonly cluster = new VirtualCluster({ seed: 1 });
  readonly nodes = new Map<string, HearsayNode>();
  readonly #options: RingOptions;

  constructor(options: RingOptions) {
    this.#options = options;
  }

  async add(...names: string[]): Promise<void> {
    for (const name of names) {
      const seeds = [...this.nodes.keys()];
      const tags = { role: "store", zone: name.charAt(0) };
      const node = await this.cluster.launch({ name, seeds, tags, membership: { goneMs: 60_000 } });
      await node.ring("store", this.#options).ready();
      this.nodes.set(name, node);
    }
    await this.cluster.sleep("10s");
  }

  node(name: string): HearsayNode {
    return this.nodes.get(name)!;
  }

  kill(name: string): void {
    this.cluster.kill(name);
    this.nodes.delete(name);
  }

  /** The names in all lists, on which all running nodes must agree. */
  get lists(): string[][] {
    const [first, ...others] = [...this.nodes.values()].map((node) =>
      KEYS.map((key) =>
        node
          .ring("store")
          .owners(key, 3, BOTH)
          .map(({ name }) => name),
      ),
    );
    for (const other of others) assert.deepEqual(other, first);
    return first!;
  }

  get listed(): string {
    return [...new Set(this.lists.flat())].toSorted().join();
  }

  entryOf(name: string, at: string) {
    const all = KEYS.flatMap((key) => this.node(at).ring("store").owners(key, 3, BOTH));
    return all.find((owner) => owner.name === name);
  }
}

function withStore(options: RingOptions, act: (store: Store) => Promise<void>): Promise<void> {
  const store = new Store(options);
  return store.cluster.run(async () => {
    await store.add("x1", "y1", "z1", "x2", "y2");
    await act(store);
  });
}

test.for(RINGS)("a failed member keeps its place until it returns, with %s", ([, options]) =>
  withStore(options, async (store) => {
    const { lists } = store;
    store.kill("x1");
    await store.cluster.sleep("1m");
    expect(store.lists).toEqual(lists);
    const failed = { name: "x1", zone: "x", isLive: false, standIn: "x2" };
    expect(store.entryOf("x1", "y1")).toEqual(failed);
    await store.add("x1");
    expect(store.lists).toEqual(lists);
    expect(store.entryOf("x1", "y1")).toEqual({ ...failed, isLive: true, standIn: undefined });
  }),
);

test("members that joined after a failure have the same lists, and any node removes the failed member", () =>
  withStore(TAGGED, async (store) => {
    const { cluster } = store;
    store.kill("x1");
    await cluster.sleep("3m");
    await store.add("x3", "y3", "z3");
    expect(store.node("y1").members({ gone: true })).not.toContainEqual(
      expect.objectContaining({ name: "x1" }),
    );
    expect(store.listed).toBe("x1,x2,x3,y1,y2,y3,z1,z3");
    for (const name of ["y1", "z1", "x2", "y2"]) {
      await store.node(name).close();
      store.nodes.delete(name);
    }
    expect(store.listed).toBe("x1,x3,y3,z3");
    const operator = await cluster.launch({ name: "operator", seeds: ["x3"] });
    await operator.forceLeave("x1");
    expect(store.listed).toBe("x3,y3,z3");
    await expect(operator.forceLeave("x9")).rejects.toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
  }));

test("both sides of a partition keep their lists, and a member that was away does not undo a removal", () =>
  withStore(TAGGED, async (store) => {
    const { cluster, lists } = store;
    cluster.partition(["x1", "y1", "z1"], ["x2", "y2"]);
    store.kill("z1");
    await cluster.sleep("2m");
    expect(store.lists).toEqual(lists);
    expect([store.entryOf("x1", "y1")?.isLive, store.entryOf("x1", "y2")?.isLive]).toEqual([
      true,
      false,
    ]);
    await store.node("x1").forceLeave("z1");
    // This member is alive on the other side, so it returns.
    await store.node("x1").forceLeave("y2");
    expect(store.entryOf("y2", "y1")).toBeUndefined();
    await cluster.sleep("2m");
    cluster.repair();
    await cluster.sleep("3m");
    expect(store.listed).toBe("x1,x2,y1,y2");
  }));

test("a member leaves the lists with its node, its ring or its tags, but not by stopping", () =>
  withStore(TAGGED, async (store) => {
    const [x1, x2, y1] = [store.node("x1"), store.node("x2"), store.node("y1")];
    for (const name of ["x1", "x2", "y1"]) store.nodes.delete(name);
    await x1.leave();
    x2.ring("store").close();
    await y1.stop();
    await store.node("y2").setTags({ role: "web" });
    await store.cluster.sleep("30s");
    expect(store.listed).toBe("y1,z1");
    await store.cluster.launch({ name: "y1", seeds: ["z1"] });
    await x2.ring("store", TAGGED).ready();
    await store.cluster.sleep("30s");
    expect(store.listed).toBe("x2,z1");
  }));

test("a watcher learns of a new zone and of a removal, which move no owner", () =>
  withStore(TAGGED, async (store) => {
    store.kill("x1");
    await store.cluster.sleep("1m");
    const ring = store.node("y1").ring("store");
    const seen: unknown[] = [];
    ring.watch(() => seen.push([store.entryOf("x1", "y1")?.zone, store.entryOf("x2", "y1")?.zone]));
    await store.node("x2").setTags({ role: "store", zone: "w" });
    await store.cluster.sleep("5s");
    await store.node("z1").forceLeave("x1");
    await store.cluster.sleep("5s");
    expect(seen).toEqual([
      ["x", "w"],
      [undefined, "w"],
    ]);
  }));

test("a member beyond the limit says so, and enters the lists after a removal", () =>
  withStore(TAGGED, async (store) => {
    const rosters = store.node("x1").map("hearsay.rings");
    for (let i = 5; i < 4096; i++)
      void rosters.set(`5 storeold-${i}`, { weight: 1, incarnation: 1 });
    await rosters.set("5 storejunk", { weight: "heavy" });
    await store.cluster.sleep("5s");
    const tags = { role: "store", zone: "w" };
    const late = await store.cluster.launch({ name: "w1", seeds: ["x1"], tags });
    const troubles: unknown[] = [];
    late.on("trouble", ({ error }) => troubles.push(error));
    await late.ring("store", TAGGED).ready();
    await store.cluster.sleep("5s");
    expect([troubles, store.entryOf("w1", "x1")]).toMatchObject([
      [{ code: "ERR_QUEUE_FULL" }],
      undefined,
    ]);
    await late.forceLeave("old-5");
    await store.cluster.sleep("5s");
    expect(store.entryOf("w1", "x1")?.isLive).toBe(true);
  }));

test("a ring without preference lists opens no map, even for forceLeave", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"], {}, (node) => node.ring("store").ready());
    cluster.kill("b");
    await cluster.sleep("1m");
    await a.forceLeave("b");
    await expect(a.forceLeave("c")).rejects.toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
    expect(a.maps()).toEqual([]);
  });
});

test("a ring with a database keeps a failed member too", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const database = new VirtualDatabase(cluster);
    const open = (node: HearsayNode) => node.ring("store", { preferenceLists: true }).ready();
    const [a] = await cluster.form(["a", "b"], { database }, open);
    await cluster.sleep("10s");
    cluster.kill("b");
    await cluster.sleep("1m");
    const list = a.ring("store").owners("key", 2, BOTH);
    expect(list.map(({ name, isLive }) => `${name} ${isLive}`).toSorted()).toEqual([
      "a true",
      "b false",
    ]);
  });
});

test("wrong uses have a code and a remedy", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({ name: "a" });
  const refusal = (code: string, words: string) =>
    expect.objectContaining({ code, message: expect.stringContaining(words) });
  expect(() => node.ring("plain").owners("key", 3, BOTH)).toThrow(
    refusal("ERR_OPTION", "preferenceLists: true"),
  );
  expect(() => node.ring("plain", { preferenceLists: true })).toThrow(
    refusal("ERR_OPTION", "different options"),
  );
  const ring = node.ring("store", { preferenceLists: true });
  expect(() => ring.owners("key", 3, BOTH)).toThrow(refusal("ERR_NO_OWNER", "ring.ready()"));
  expect(() => ring.owners("key", 3, { keepFaild: true } as never)).toThrow(
    refusal("ERR_OPTION", "keepFailed"),
  );
  expect(() => cluster.createNode({ name: "b", maps: false }).ring("store", TAGGED)).toThrow(
    refusal("ERR_OPTION", "maps: false"),
  );
});
