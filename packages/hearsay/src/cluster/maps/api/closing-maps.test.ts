/** What closing a map does with its contents and its snapshot, on whole nodes. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";

/** Two nodes. Only `a` has a disk, and a saved map. */
async function savedMap(isExclusive = true) {
  const cluster = new VirtualCluster({ seed: 1 });
  const files = new Map<string, Uint8Array>();
  const disk = { listings: 0, readMs: 0 };
  const snapshots: SnapshotStore = {
    isExclusive,
    maps: async () => (disk.listings++, [...files.keys()]),
    read: async (name) => {
      if (disk.readMs > 0) await cluster.sleep(disk.readMs);
      return files.get(name);
    },
    write: async (name, pieces) => void files.set(name, Buffer.concat([...pieces])),
    delete: async (name) => void files.delete(name),
  };
  const a = await cluster.launch({ name: "a", maps: { snapshots } });
  const b = await cluster.launch({ name: "b", seeds: ["a"] });
  const troubles: string[] = [];
  a.on("trouble", ({ error }) => troubles.push(error.code));
  await cluster.run(async () => {
    await a.map("m").ready();
    await a.map("m").set("saved", 1);
    await cluster.sleep("1s");
  });
  return { cluster, a, b, files, disk, troubles };
}

test.each([
  { isExclusive: true, options: {}, isKept: false },
  { isExclusive: true, options: { keepSnapshot: true }, isKept: true },
  { isExclusive: false, options: {}, isKept: true },
])(
  "a successor has the last write when close resolves, and the spare leaves later: %j",
  async ({ isExclusive, options, isKept }) => {
    const { cluster, a, b, files, troubles } = await savedMap(isExclusive);
    const c = await cluster.launch({ name: "c", seeds: ["a"] });
    await cluster.run(async () => {
      await Promise.all([b.map("m").ready(), c.map("m").ready()]);
      void a.map("m").set("last", 2);
      await a.map("m").close(options);
      expect([b, c].map((node) => node.map("m").get("last"))).toContain(2);
      expect(files.has("m")).toBe(true);
      await cluster.sleep("11s");
      expect([b.map("m").view().holders, files.has("m"), troubles]).toEqual([["c"], isKept, []]);
    });
  },
);

test("a map that is opened while it drains keeps its contents, and confirms writes again", async () => {
  const { cluster, a, b } = await savedMap();
  await cluster.run(async () => {
    await b.map("m").ready();
    const closed = a.map("m").close();
    expect(a.map("m").get("saved")).toBe(1);
    await Promise.all([closed, a.map("m").ready()]);
    await b.map("m").set("later", 2, { copies: 1 });
    expect(a.map("m").get("later")).toBe(2);
  });
});

test.each([false, true])(
  "a closed map serves its snapshot, and stays as a spare unless the program opens it: %s",
  async (isOpened) => {
    const { cluster, a, b, files, disk } = await savedMap();
    await cluster.run(async () => {
      await a.map("m").close();
      await b.map("m").ready();
      expect(b.map("m").get("saved")).toBe(1);
      if (isOpened) await a.map("m").ready();
      await cluster.sleep("5s");
      expect([a.maps().length, b.map("m").view().holders]).toEqual([Number(isOpened), ["a"]]);
      expect([files.has("m"), disk.listings]).toEqual([true, 1]);
    });
  },
);

test("a silent replica is no successor: the map stays, and is saved", async () => {
  const { cluster, a, b, files, troubles } = await savedMap();
  await cluster.run(async () => {
    await b.map("m").ready();
    const before = files.get("m");
    cluster.partition(["a"], ["b"]);
    const write = a
      .map("m")
      .set("last", 2, { copies: 1 })
      .catch((error: unknown) => error);
    await a.map("m").close();
    expect(await write).toMatchObject({ code: "ERR_STATE" });
    expect(troubles).toEqual([]);
    expect(files.get("m")?.length).toBeGreaterThan(before?.length ?? Infinity);
  });
});

test("a write survives if its map is closed while a slow disk is read", async () => {
  const { cluster, a, disk } = await savedMap();
  await cluster.run(async () => {
    await a.map("m").close();
    disk.readMs = 4000;
    await a.map("m").set("early", 2);
    await a.map("m").close();
    disk.readMs = 0;
    await a.map("m").ready();
    expect([...a.map("m").keys()].toSorted()).toEqual(["early", "saved"]);
  });
});
