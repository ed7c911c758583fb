/** What a node may conclude from its snapshot store, and from the stores of the other nodes. */
import { describe, expect, test } from "vitest";
import type { HearsayError, SnapshotStore } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

const MAJORITY = { policy: "majority" } as const;

interface Fixture {
  readonly cluster: VirtualCluster;
  /** Each is `node code message`. */
  readonly troubles: string[];
  /** @param snapshots @default a directory on its own disk */
  readonly start: (name: string, snapshots?: SnapshotStore | false) => Promise<HearsayNode>;
}

function withFixture(steps: (fixture: Fixture) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 1 } });
  const troubles: string[] = [];
  const start: Fixture["start"] = async (name, store) => {
    const maps = store === false ? {} : { snapshots: store ?? "data" };
    const node = cluster.createNode({ name, discovery: "auto", maps });
    node.on("trouble", ({ error }) => {
      troubles.push(`${name} ${(error as HearsayError).code} ${error.message}`);
    });
    await node.start();
    return node;
  };
  return cluster.run(() => steps({ cluster, troubles, start }));
}

function storeOn(rows: Map<string, Uint8Array>, isExclusive?: boolean): SnapshotStore {
  return {
    ...(isExclusive !== undefined && { isExclusive }),
    read: async (map) => rows.get(map),
    maps: async () => [...rows.keys()],
    delete: async (map) => void rows.delete(map),
    write: async (map, pieces) => {
      rows.set(map, Uint8Array.from(Array.from(pieces, (piece) => [...piece]).flat()));
    },
  };
}

function draw(node: HearsayNode): Promise<number> {
  return node.map<number>("numbers", MAJORITY).add("invoice");
}

describe("a store of the user's", () => {
  test.each([undefined, false])("gets no votes if isExclusive is %s", (isExclusive) =>
    withFixture(async ({ cluster, troubles, start }) => {
      const rows = new Map<string, Uint8Array>();
      const nodes = [];
      for (const name of "abc") nodes.push(await start(name, storeOn(rows, isExclusive)));
      expect((await Promise.all(nodes.map(draw))).toSorted()).toEqual([1, 2, 3]);
      await cluster.sleep("6s");
      expect([...rows.keys()]).toEqual(["numbers"]);
      const warned = troubles.filter((one) => one.includes("isExclusive"));
      expect(warned.map((one) => one[0])).toEqual(isExclusive === false ? [] : ["a", "b", "c"]);
      const added = await start("x", storeOn(rows, isExclusive));
      cluster.partition(["a", "x"], ["b", "c"]);
      added.map("numbers", MAJORITY);
      await cluster.sleep("40s");
      const drawn = await Promise.allSettled([added, ...nodes].map(draw));
      expect(drawn.map(({ status }) => status === "fulfilled")).toEqual([false, false, true, true]);
    }),
  );

  test("keeps the votes if it is exclusive", () =>
    withFixture(async ({ cluster, troubles, start }) => {
      const rows = new Map<string, Uint8Array>();
      const first = await start("a", storeOn(rows, true));
      for (let i = 0; i < 3; i++) await draw(first);
      await cluster.kill("a");
      rows.delete("numbers");
      expect(await draw(await start("renamed", storeOn(rows, true)))).toBe(4);
      expect(troubles).toEqual([]);
    }));

  test("that is exclusive only in name is reported, and at most one node votes with it", () =>
    withFixture(async ({ cluster, troubles, start }) => {
      const rows = new Map<string, Uint8Array>();
      const a = await start("a", storeOn(rows, true));
      await draw(a);
      const x = cluster.createNode({ name: "x", maps: { snapshots: storeOn(rows, true) } });
      x.on("trouble", ({ error }) => void troubles.push(error.message));
      cluster.partition(["a"], ["x"]);
      await x.start();
      x.map("numbers", MAJORITY);
      await cluster.sleep("40s");
      const drawn = await Promise.allSettled([a, x].map(draw));
      expect(drawn.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
      await cluster.sleep("1s");
      expect(troubles.join()).toContain("another process has replaced it");
    }));

  test("that is shared keeps its snapshot when a replica closes the map", () =>
    withFixture(async ({ cluster, start }) => {
      const rows = new Map<string, Uint8Array>();
      const [a, b] = [
        await start("a", storeOn(rows, false)),
        await start("b", storeOn(rows, false)),
      ];
      await Promise.all([a.map("m").ready(), b.map("m").ready()]);
      await a.map("m").set("key", 1);
      await cluster.sleep("6s");
      await a.map("m").close();
      expect([...rows.keys()]).toEqual(["m"]);
    }));
});

describe("a replica with a policy that has left", () => {
  test("does not wait for a successor without a disk", () =>
    withFixture(async ({ start, troubles }) => {
      const [server, script] = [await start("server"), await start("script", false)];
      await Promise.all([draw(server), draw(script)]);
      await server.close();
      await script.close();
      expect(await draw(await start("server"))).toBe(3);
      expect(troubles).toEqual([]);
    }));

  test("joins and reports a ring that others have bootstrapped without its updates", () =>
    withFixture(async ({ cluster, start, troubles }) => {
      const a = await start("a");
      await draw(a);
      await a.close();
      const b = await start("b");
      await b.map<number>("numbers", MAJORITY).add("other");
      expect(await draw(await start("a"))).toBe(2);
      await cluster.sleep("20s");
      const report = expect.stringMatching(/^a ERR_MEMORY_LOST .* bootstrapped twice/u);
      expect([await draw(b), troubles]).toEqual([3, [report]]);
    }));

  test.each([
    [undefined, 2],
    [false, 1],
  ])("with keepSnapshot %s continues with the number %i", (keepSnapshot, next) =>
    withFixture(async ({ start, troubles }) => {
      const a = await start("a");
      await draw(a);
      await a.map("numbers").close(keepSnapshot === undefined ? {} : { keepSnapshot });
      await a.close();
      expect([await draw(await start("a")), troubles]).toEqual([next, []]);
    }),
  );
});

describe("after a restart of all nodes", () => {
  /** The snapshot of `a` has the number 1, and that of `b` the number 5. */
  async function leaveSnapshots({ start }: Fixture): Promise<void> {
    const [a, b] = [await start("a"), await start("b")];
    await Promise.all([a.map("m").ready(), b.map("m").ready()]);
    await a.map<number>("m", { policy: "all" }).add("key");
    await a.close();
    await b.map<number>("m", { policy: "all" }).add("key", 4);
    await b.close();
  }

  test("a node that has not opened a map contributes its newer snapshot", () =>
    withFixture(async (fixture) => {
      const { cluster, start, troubles } = fixture;
      await leaveSnapshots(fixture);
      const [a, b] = await Promise.all([start("a"), start("b")]);
      await a.map("m").ready({ complete: true });
      expect(await a.map<number>("m", { policy: "all" }).add("key")).toBe(6);
      await cluster.sleep("5s");
      expect(a.map("m").view().holders).toEqual(["b"]);
      expect(cluster.disk("b").files).toContain("data/m");
      await b.map("m").ready({ complete: true });
      expect([b.map("m").get("key"), troubles]).toEqual([6, []]);
    }));

  test("a program can open the map at any moment of that", async () => {
    for (let waitMs = 0; waitMs < 400; waitMs += 1 + waitMs / 2) {
      await withFixture(async (fixture) => {
        const { cluster, start, troubles } = fixture;
        await leaveSnapshots(fixture);
        const [a, b] = await Promise.all([start("a"), start("b")]);
        await Promise.all([a.ready(), b.ready()]);
        a.map("m");
        await cluster.sleep(waitMs);
        await b.map("m").ready({ complete: true });
        expect(await b.map<number>("m", { policy: "all" }).add("key")).toBe(6);
        await cluster.sleep("5s");
        expect([a.map("m").get("key"), b.map("m").get("key"), troubles]).toEqual([6, 6, []]);
      });
    }
  });

  test("an unreadable snapshot is a gap for every node, and its keys arrive later", () =>
    withFixture(async (fixture) => {
      const { cluster, start, troubles } = fixture;
      await leaveSnapshots(fixture);
      cluster.disk("b").isDenied = true;
      const maps = (await Promise.all([start("a"), start("b")])).map((node) => node.map("m"));
      for (const map of maps) {
        await map.ready();
        await expect(map.ready({ complete: true })).rejects.toMatchObject({ code: "ERR_SNAPSHOT" });
      }
      expect(troubles.join()).toContain('a ERR_SNAPSHOT "m" may be incomplete');
      cluster.calm();
      await cluster.sleep("15s");
      expect(maps.map((map) => map.get("key"))).toEqual([5, 5]);
    }));

  test("an unreadable snapshot is no gap beside a complete replica", () =>
    withFixture(async (fixture) => {
      await leaveSnapshots(fixture);
      await (await fixture.start("b")).map("m").ready();
      fixture.cluster.disk("a").isDenied = true;
      const map = (await fixture.start("a")).map("m");
      await map.ready({ complete: true });
      expect(map.get("key")).toBe(5);
    }));
});
