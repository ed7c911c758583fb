/** A map or node that closes before its snapshot is merged loses neither the snapshot nor a new write. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** A store of one map, whose reads and writes take time. */
function slowStore(cluster: VirtualCluster, readMs: number, writeMs = 0) {
  let saved: Uint8Array | undefined;
  return {
    isExclusive: true,
    maps: async () => (saved === undefined ? [] : ["m"]),
    read: () => cluster.sleep(readMs).then(() => saved),
    write: async (_: string, pieces: Iterable<Uint8Array>) => {
      const bytes = Uint8Array.from([...pieces].flatMap((piece) => Array.from(piece)));
      await cluster.sleep(writeMs);
      saved = bytes;
    },
    delete: async () => void (saved = undefined),
  };
}

async function keysOf(node: HearsayNode): Promise<string[]> {
  await node.map("m").ready();
  return [...node.map("m").keys()].toSorted();
}

/** `start` starts the node "a", whose snapshot has the key "old". */
function play(
  readMs: number,
  tell: (
    cluster: VirtualCluster,
    start: (seeds: string[]) => Promise<HearsayNode>,
  ) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  const maps = { snapshots: slowStore(cluster, readMs) };
  const troubles: string[] = [];
  const start = async (seeds: string[]): Promise<HearsayNode> => {
    const node = cluster.createNode({ name: "a", seeds, maps });
    node.on("trouble", ({ error }) => troubles.push(error.message));
    await node.start();
    return node;
  };
  return cluster.run(async () => {
    const first = await start([]);
    await keysOf(first);
    await first.map("m").set("old", 1);
    await first.close();
    await tell(cluster, start);
    expect(troubles).toEqual([]);
  });
}

const READS_MS = [0, 1, 3, 10, 100, 3000];
const CLOSES = ["map", "node"].flatMap((what) =>
  READS_MS.flatMap((readMs) => [[], ["new"]].map((written) => ({ what, readMs, written }))),
);

test.for(CLOSES)(
  "a $what that closes at once hands over $written, and a snapshot that takes $readMs ms to read",
  ({ what, readMs, written }) =>
    play(readMs, async (cluster, start) => {
      const b = await cluster.launch({ name: "b" });
      await keysOf(b);
      const a = await start(["b"]);
      const map = a.map("m");
      for (const key of written) await map.set(key, 1);
      await (what === "map" ? map : a).close();
      expect(await keysOf(b)).toEqual([...written, "old"]);
    }),
);

test("the hand-over still waits for an answer if another replica has closed meanwhile", () =>
  play(3000, async (cluster, start) => {
    const b = await cluster.launch({ name: "b" });
    const c = await cluster.launch({ name: "c", seeds: ["b"] });
    await Promise.all([b, c].map(keysOf));
    const closed = (await start(["b"])).map("m").close();
    await cluster.sleep("1s");
    await c.map("m").close();
    await closed;
    expect(await keysOf(b)).toEqual(["old"]);
  }));

test.for(READS_MS)("a node that is alone saves the write: %i ms to read", (readMs) =>
  play(readMs, async (_, start) => {
    const a = await start([]);
    await a.map("m").set("new", 1);
    await a.map("m").close();
    await a.close();
    expect(await keysOf(await start([]))).toEqual(["new", "old"]);
  }),
);

test.for(READS_MS)("it can open the map again during the close: %i ms to read", (readMs) =>
  play(readMs, async (_, start) => {
    const a = await start([]);
    await a.map("m").set("new", 1);
    const closed = a.map("m").close();
    expect(await keysOf(a)).toEqual(["new", "old"]);
    await closed;
    await a.map("m").set("next", 1);
    expect(await keysOf(a)).toEqual(["new", "next", "old"]);
  }),
);

test("a snapshot that is read too late is reported, and a new write still arrives", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const b = await cluster.launch({ name: "b" });
    await keysOf(b);
    const maps = { snapshots: slowStore(cluster, 9000) };
    const a = cluster.createNode({ name: "a", seeds: ["b"], maps });
    const messages: string[] = [];
    a.on("trouble", ({ error }) => messages.push(error.message));
    await a.start();
    await a.map("m").set("new", 1);
    await cluster.sleep("300ms");
    await a.close();
    expect(await keysOf(b)).toEqual(["new"]);
    expect(messages).toEqual([expect.stringMatching(/closeTimeoutMs is 8000.* "m"/u)]);
  });
});

test.for(["a", "b"])("%s opens a map whose last snapshot is still being written", async (name) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a", maps: { snapshots: slowStore(cluster, 0, 900) } });
    await keysOf(a);
    await a.map("m").set("last", 1);
    const closed = a.map("m").close();
    await cluster.sleep("10ms");
    const next = name === "a" ? a : await cluster.launch({ name, seeds: ["a"] });
    expect(await keysOf(next)).toEqual(["last"]);
    await closed;
  });
});

test("a member that has closed a map answers with its snapshot, which is newer", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const maps = { snapshots: "data" };
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { maps });
    await Promise.all([a, b].map(keysOf));
    await a.map("m").set("gone", 1, { copies: "all" });
    await b.close();
    await a.map("m").delete("gone");
    await a.map("m").set("new", 1);
    await a.map("m").close();
    expect(await keysOf(await cluster.launch({ name: "b", seeds: ["a"], maps }))).toEqual(["new"]);
  });
});

/** "a" keeps a snapshot of the closed map, which has the key "old". */
function withClosedMap(tell: (cluster: VirtualCluster) => Promise<void>) {
  return play(0, async (cluster, start) => {
    await start([]);
    await tell(cluster);
  });
}

test.for([0, 30, 3000])("a snapshot is lent again if its receiver closes after %i ms", (ms) =>
  withClosedMap(async (cluster) => {
    for (const name of ["b", "c", "d"]) {
      const node = await cluster.launch({ name, seeds: ["a"] });
      expect(await keysOf(node)).toEqual(["old"]);
      await cluster.sleep(ms);
      await node.close();
      await cluster.sleep("5s");
    }
  }),
);

test("a lent map stays only as a spare", () =>
  withClosedMap(async (cluster) => {
    const b = await cluster.launch({ name: "b", seeds: ["a"] });
    await keysOf(b);
    await cluster.sleep("10s");
    expect(await b.map("m").set("new", 1, { copies: "all" })).toMatchObject({ copies: 1 });
    expect(cluster.node("a").maps()).toEqual([]);
  }));

test("a copy is incomplete if a member is killed as it begins to read its snapshot", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const snapshots = {
      ...slowStore(cluster, 0),
      maps: async () => ["m"],
      read: () => cluster.kill("a").then(() => undefined),
    };
    await cluster.launch({ name: "a", maps: { snapshots } });
    const b = await cluster.launch({ name: "b", seeds: ["a"] });
    b.on("trouble", () => {});
    await expect(b.map("m").ready({ complete: true })).rejects.toMatchObject({
      code: "ERR_SEPARATED",
    });
  });
});

test("a seed that has left does not make a node the first of its cluster", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a" });
    await a.map<number>("m", { policy: "majority" }).add("n", 100);
    await a.leave();
    const b = await cluster.launch({ name: "b", seeds: ["a"] });
    const codes: string[] = [];
    b.on("trouble", ({ error }) => codes.push(error.code));
    await expect(b.join(a.address)).rejects.toThrow(/left/u);
    await expect(b.map<number>("m", { policy: "majority" }).add("n", 1)).rejects.toMatchObject({
      code: "ERR_TIMEOUT",
    });
    expect(codes).toContain("ERR_JOIN");
  });
});

test("ready() of a map that waits for a quorum rejects when its node leaves", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const maps = { snapshots: "data" };
  const open = (node: HearsayNode) => node.map<number>("m", { policy: "majority" });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"], { maps });
    await Promise.all(nodes.map((node) => open(node).add("n", 1)));
    await cluster.sleep("10s");
    await Promise.all(nodes.map((node) => cluster.kill(node)));
    const a = await cluster.launch({ name: "a", maps });
    const outcome = open(a)
      .ready()
      .catch(({ code }) => code);
    await cluster.sleep("4s");
    await a.leave();
    expect(await outcome).toBe("ERR_STATE");
  });
});

test("ready() rejects if the node has left, and the replicas are silent", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    await keysOf(a);
    cluster.partition(["a"], ["b"]);
    const outcome = keysOf(b).catch(({ code }) => code);
    await cluster.sleep(500);
    await b.leave();
    expect(await outcome).toBe("ERR_STATE");
  });
});

test.for([1, 2, 3, 4, 5, 6])("an unreadable snapshot makes the copy partial: seed %i", (seed) => {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  return cluster.run(async () => {
    const read = () => Promise.reject(new Error("EIO"));
    const broken = { ...slowStore(cluster, 0), maps: async () => ["m"], read };
    // After the restart of a lone node, only snapshots have the map.
    const first = await cluster.launch({ name: "c", maps: { snapshots: "data" } });
    await keysOf(first);
    await first.map("m").set("k", 1);
    await first.close();
    await cluster.restart("c");
    const c = cluster.node("c");
    const a = await cluster.launch({ name: "a", seeds: ["c"], maps: { snapshots: "data" } });
    const b = cluster.createNode({ name: "b", seeds: ["c"], maps: { snapshots: broken } });
    for (const node of [a, b, c]) node.on("trouble", () => {});
    await b.start();
    await cluster.sleep("20s");
    const ready = a.map("m").ready({ complete: true });
    await expect(ready).rejects.toMatchObject({ code: "ERR_SNAPSHOT" });
  });
});
