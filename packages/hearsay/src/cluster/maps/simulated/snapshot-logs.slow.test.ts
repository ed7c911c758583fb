/** Large maps append their changes to their snapshots, and load them in steps. */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

const FILE = "data/m";
/** Ten such values make a map large enough for a log. */
const LARGE = "x".repeat(60_000);
const CONFLICTS = ["last-writer-wins", "observed-remove"] as const;
/** Several steps of loading. */
const MANY = 5000;

interface Fixture {
  readonly cluster: VirtualCluster;
  readonly troubles: string[];
  readonly start: (name: string, maps?: object) => Promise<HearsayNode>;
  readonly file: (name: string) => Uint8Array;
}

function withFixture(steps: (fixture: Fixture) => Promise<void>, seed = 1): Promise<void> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.01, 1] } });
  const troubles: string[] = [];
  const start: Fixture["start"] = async (name, options) => {
    const maps = { snapshots: "data", snapshotEveryMs: 1000, ...options };
    const node = cluster.createNode({ name, discovery: "auto", maps });
    node.on("trouble", ({ error }) => troubles.push(error.message));
    await node.start();
    return node;
  };
  const file = (name: string): Uint8Array => cluster.disk(name).copy().get(FILE) as Uint8Array;
  return cluster.run(() => steps({ cluster, troubles, start, file }));
}

async function open(node: HearsayNode, options: object = {}): Promise<ReplicatedMap<unknown>> {
  const map = node.map<unknown>("m", options);
  await map.ready();
  return map;
}

async function fill(map: ReplicatedMap<unknown>, count: number, value: unknown): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, i) => map.set(`key ${i}`, value)));
}

/** The entries, with large values shortened. */
function contentOf(map: ReplicatedMap<unknown>): Record<string, unknown> {
  const entries = [...map.entries()];
  return Object.fromEntries(
    entries.map(([key, value]) => [key, value === LARGE ? "large" : value]),
  );
}

describe("the log of a large map", () => {
  test("grows by the changes alone, until the snapshot is rewritten", () =>
    withFixture(async ({ cluster, start, file }) => {
      const map = await open(await start("a"));
      await fill(map, 10, LARGE);
      await cluster.sleep("2s");
      const base = file("a");
      await map.set("small", 1);
      await cluster.sleep("2s");
      expect(file("a").length - base.length).toBeGreaterThan(0);
      expect(file("a").length - base.length).toBeLessThan(150);
      expect(Buffer.compare(file("a").subarray(0, base.length), base)).toBe(0);
      for (let i = 0; i < 12; i++) {
        await map.set("key 0", LARGE);
        await cluster.sleep("2s");
        expect(file("a").length).toBeLessThan(1.4 * base.length);
      }
    }));

  test("may be cut off at any byte", () =>
    withFixture(async ({ cluster, troubles, start, file }) => {
      const map = await open(await start("a"));
      await fill(map, 10, LARGE);
      await cluster.sleep("2s");
      const [baseEnd, before] = [file("a").length, contentOf(map)];
      await Promise.all([map.set("new", 1), map.delete("key 0")]);
      await cluster.sleep("2s");
      const [whole, after] = [file("a"), contentOf(map)];
      for (let end = baseEnd; end <= whole.length; end++) {
        await cluster.kill("a");
        cluster.disk("a").replace(new Map([[FILE, whole.subarray(0, end)]]));
        expect(contentOf(await open(await start("a")))).toEqual(
          end < whole.length ? before : after,
        );
      }
      expect(troubles).toEqual([]);
    }));

  test("gets the changes that a full disk has refused, and survives the loss of its file", () =>
    withFixture(async ({ cluster, start }) => {
      const map = await open(await start("a"));
      const disk = cluster.disk("a");
      await fill(map, 10, LARGE);
      await cluster.sleep("2s");
      disk.replace();
      await map.set("after the loss", 1);
      await cluster.sleep("2s");
      disk.isFull = true;
      await map.set("refused", 2);
      await cluster.sleep("3s");
      disk.mend();
      await cluster.sleep("2s");
      const expected = contentOf(map);
      await cluster.kill("a");
      expect(contentOf(await open(await start("a")))).toEqual(expected);
    }));

  describe.each(CONFLICTS)("with %s", (conflict) => {
    test("has the changes that were made while the snapshot was rewritten", () =>
      withFixture(async ({ cluster, troubles, start }) => {
        let file: Buffer | undefined;
        let appends = 0;
        let onPiece = async (): Promise<unknown> => undefined;
        const snapshots: SnapshotStore = {
          isExclusive: true,
          maps: async () => (file === undefined ? [] : ["m"]),
          read: async () => file,
          write: async (_, pieces) => {
            const written = [];
            for (const piece of pieces) {
              written.push(piece);
              await onPiece();
            }
            file = Buffer.concat(written);
          },
          appendSegment: async (_, length, pieces) => {
            expect(length).toBe(file?.length);
            file = Buffer.concat([file as Buffer, ...pieces]);
            return ++appends > 0;
          },
        };
        const map = await open(await start("a", { snapshots }), { conflict });
        let n = 0;
        // Keys before and behind the position of the writer.
        onPiece = () => {
          n++;
          const deleted = [map.delete(`key ${n}`), map.delete(`key ${3000 - n}`)];
          return Promise.all([...deleted, map.set(`key ${100 + n}`, n), map.set(`new ${n}`, n)]);
        };
        await fill(map, 3000, "x".repeat(200));
        await cluster.sleep("3s");
        expect([n > 10, appends]).toEqual([true, 1]);
        const expected = contentOf(map);
        await cluster.kill("a");
        onPiece = async () => {};
        expect(contentOf(await open(await start("a", { snapshots }), { conflict }))).toEqual(
          expected,
        );
        expect(troubles).toEqual([]);
      }));

    test.for(seeds(1, 6))("has a saved state after each crash: seed %d", (seed) =>
      withFixture(async ({ cluster, troubles, start }) => {
        let state = seed % 2_147_483_646 || 1;
        const below = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit;
        let map = await open(await start("a"), { conflict });
        await fill(map, 10, LARGE);
        cluster.disk("a").delayMs = 600;
        for (let crash = 0; crash < 8; crash++) {
          await cluster.sleep("3s");
          const states = [contentOf(map)];
          for (let writes = 1 + below(12); writes > 0; writes--) {
            const [key, act] = [`own ${below(5)}`, below(4)];
            await (act === 0 ? map.delete(key) : map.set(key, act === 1 ? LARGE : below(1000)));
            states.push(contentOf(map));
            await cluster.sleep(500 + below(300));
          }
          await cluster.kill("a");
          map = await open(await start("a"), { conflict });
          // An interval and a write take 1.6 s, so at most the last four writes are unsaved.
          expect(states.slice(-5)).toContainEqual(contentOf(map));
        }
        expect(troubles).toEqual([]);
      }, seed),
    );
  });

  test("keeps every acknowledged update of a map with a policy", () =>
    withFixture(async ({ cluster, start }) => {
      const policy = "majority";
      let last = 0;
      for (let crash = 0; crash < 3; crash++) {
        const nodes = await Promise.all([..."abc"].map((name) => start(name)));
        const [map] = await Promise.all(nodes.map((node) => open(node, { policy })));
        if (crash === 0) await fill(map as ReplicatedMap<unknown>, 10, LARGE);
        for (let i = 0; i < 30; i++) {
          expect(await (map as ReplicatedMap<number>).add("invoice")).toBe(++last);
          await cluster.sleep(400);
        }
        await Promise.all(nodes.map((node) => cluster.kill(node)));
      }
    }));
});

describe("a snapshot that takes several steps to load", () => {
  async function leave({ cluster, start }: Fixture, name: string, maps?: object): Promise<void> {
    await fill(await open(await start(name, maps)), MANY, 1);
    await cluster.sleep("2s");
    await cluster.kill(name);
  }

  test.for(seeds(1, 6))("is complete on every node that is ready: seed %d", (seed) =>
    withFixture(async (fixture) => {
      await leave(fixture, "a");
      const nodes = await Promise.all([..."abc"].map((name) => fixture.start(name)));
      const sizes = await Promise.all(nodes.map(async (node) => (await open(node)).size));
      expect(sizes).toEqual([MANY, MANY, MANY]);
    }, seed),
  );

  /** Restarts two nodes from their snapshots. That of b has `MANY` keys that a has deleted. */
  async function restartWithOutdated(
    { cluster, start }: Fixture,
    stepMs: number,
  ): Promise<[HearsayNode, HearsayNode]> {
    const [a] = [await open(await start("a")), await open(await start("b"))];
    await fill(a, 2 * MANY, 1);
    await cluster.sleep("5s");
    await cluster.kill("b");
    await Promise.all(Array.from({ length: MANY }, (_, i) => a.delete(`key ${2 * i}`)));
    await cluster.sleep("2s");
    await cluster.kill("a");
    const nodes: [HearsayNode, HearsayNode] = [await start("a"), await start("b")];
    await cluster.sleep("1s");
    // Steps take time, so that a comparison can begin between two of them.
    cluster.slow("a", stepMs);
    return nodes;
  }

  test.for(seeds(4, 12))(
    "is no source for an outdated replica until its last step: seed %d",
    (seed) =>
      withFixture(async (fixture) => {
        const nodes = await restartWithOutdated(fixture, 1 + (seed % 4));
        const sizes = await Promise.all(nodes.map(async (node) => (await open(node)).size));
        expect(sizes).toEqual([MANY, MANY]);
      }, seed),
  );

  test.for([
    ["map", 0],
    ["map", 1],
    ["node", 0],
    ["node", 1],
    ["node", 1000],
  ] as const)("is handed over whole if the %s closes after %d rows", ([what, rows]) =>
    withFixture(async (fixture) => {
      const [a, b] = await restartWithOutdated(fixture, 5);
      // The snapshot is read, and then waits for the answer of b.
      if (rows === 0) fixture.cluster.pause("b", "900ms");
      const [closing, staying] = [a.map("m"), b.map("m")];
      await new Promise<void>((resolve) => {
        if (rows === 0) void fixture.cluster.sleep("700ms").then(resolve);
        closing.watch(() => closing.size >= rows && resolve());
      });
      expect(closing.size).toBeLessThan(MANY);
      await (what === "map" ? closing : a).close();
      await staying.ready();
      expect([staying.size, fixture.troubles]).toEqual([MANY, []]);
    }),
  );

  test("deletes the keys again that an older snapshot has brought back", () =>
    withFixture(async ({ cluster, start }) => {
      const maps = { forgetAfterMs: 20_000 };
      const [a, b] = [await open(await start("a", maps)), await open(await start("b", maps))];
      await fill(a, MANY, 1);
      await cluster.sleep("5s");
      expect(b.size).toBe(MANY);
      await cluster.kill("b");
      for (const i of [0, MANY - 1]) await a.delete(`key ${i}`);
      await cluster.sleep("40s");
      await a.set("last", 1);
      await cluster.sleep("2s");
      await cluster.kill("a");
      const older = await open(await start("b", maps));
      expect(older.size).toBe(MANY);
      expect((await open(await start("a", maps))).size).toBe(MANY - 1);
      await cluster.sleep("5s");
      expect(older.size).toBe(MANY - 1);
    }));

  test.each(["map", "node"])(
    "keeps its rows and new writes if the %s closes between two steps",
    (what) =>
      withFixture(async (fixture) => {
        await leave(fixture, "a");
        const node = await fixture.start("a");
        const map = node.map<unknown>("m");
        await map.set("early", 1);
        let closed: Promise<unknown> | undefined;
        let sizeThen = 0;
        const seen = new Promise<void>((resolve) => {
          map.watch(() => {
            if (closed !== undefined) return;
            sizeThen = map.size;
            closed = what === "map" ? map.close() : node.stop();
            resolve();
          });
        });
        await seen;
        await closed;
        expect(sizeThen).toBeLessThan(MANY);
        await node.stop();
        expect((await open(await fixture.start("a"))).size).toBe(MANY + 1);
      }),
  );
});
