/** A holder that ends waits until one that stays has the whole map, or says that none has. */
import { describe, expect, test } from "vitest";
import { isNightly } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const maps = { antiEntropy: { maxWordsRows: 128 } };
/** A round has room for the largest message and about 1,000 rows, so a copy of `KEYS` takes 2 to 3 s. */
const slowSource = {
  maps: { antiEntropy: { ...maps.antiEntropy, maxRoundBytes: (256 + 24) << 10 } },
};
const KEYS = 3000;

interface Stage {
  readonly cluster: VirtualCluster;
  readonly troubles: string[];
  readonly launch: (name: string, options?: object) => Promise<HearsayNode>;
}

function play(seed: number, tell: (stage: Stage) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [40, 60] } });
  const troubles: string[] = [];
  const names: string[] = [];
  const launch = async (name: string, options = {}): Promise<HearsayNode> => {
    const node = await cluster.launch({ name, seeds: names.slice(0, 1), maps, ...options });
    names.push(name);
    node.on("trouble", ({ error }) => troubles.push(`${name} ${error.code} ${error.message}`));
    return node;
  };
  return cluster.run(() => tell({ cluster, troubles, launch }));
}

async function fill(node: HearsayNode, count: number, value: unknown = 1): Promise<void> {
  const map = node.map("m");
  await Promise.all(Array.from({ length: count }, (_, i) => map.set(`key ${i}`, value)));
}

/** Old holders with keys that are no longer recent, and a newcomer in the middle of its first copy. */
async function duringCopy(
  { cluster, launch }: Stage,
  olds = 1,
  keys = KEYS,
): Promise<[newcomer: HearsayNode, old: HearsayNode, ...more: HearsayNode[]]> {
  const old = await launch("old", slowSource);
  const more: HearsayNode[] = [];
  for (let i = 1; i < olds; i++) more.push(await launch(`old-${i}`, slowSource));
  await Promise.all([old, ...more].map((node) => node.map("m").ready()));
  await fill(old, keys);
  await cluster.sleep("40s");
  const newcomer = await launch("new");
  // After 3 s a hand-over treats it like any member. After 5 s it would be asked to keep a spare.
  await cluster.sleep("3.5s");
  const map = newcomer.map("m");
  while (map.size === 0) await cluster.sleep(10);
  expect(map.size).toBeLessThan(keys / 2);
  return [newcomer, old, ...more];
}

async function sizeWhenReady(node: HearsayNode): Promise<number> {
  await node.map("m").ready();
  return node.map("m").size;
}

describe.each([1, 2, 3])("during a newcomer's first copy, seed %i", (seed) => {
  test.each(isNightly || seed === 1 ? [1, 3, 20] : [1, 3])(
    "%i old holders that close at once lose nothing",
    (olds) =>
      play(seed, async (stage) => {
        const [newcomer, ...all] = await duringCopy(stage, olds);
        await Promise.all(all.map((node) => node.close()));
        expect([await sizeWhenReady(newcomer), stage.troubles]).toEqual([KEYS, []]);
      }),
  );

  test("map.close() loses nothing, also if the copy takes longer than the deadline of a node", () =>
    play(seed, async (stage) => {
      const [newcomer, old] = await duringCopy(stage, 1, 5 * KEYS);
      const since = stage.cluster.now();
      await old.map("m").close();
      expect(stage.cluster.now() - since).toBeGreaterThan(8000);
      await stage.cluster.kill(old);
      expect([await sizeWhenReady(newcomer), stage.troubles]).toEqual([5 * KEYS, []]);
    }));
});

describe("a closing holder and a newcomer", () => {
  test("the newcomer becomes the second copy if one complete holder stays", () =>
    play(1, async (stage) => {
      const [newcomer, old] = await duringCopy(stage, 2);
      await old.close();
      expect(newcomer.map("m").size).toBe(KEYS);
      expect([await sizeWhenReady(newcomer), stage.troubles]).toEqual([KEYS, []]);
    }));

  test("the holder does not wait if the newcomer ends too", () =>
    play(1, async (stage) => {
      const nodes = await duringCopy(stage);
      const since = stage.cluster.now();
      await Promise.all(nodes.map((node) => node.close()));
      expect(stage.cluster.now() - since).toBeLessThan(1500);
      expect(stage.troubles).toEqual([]);
    }));
});

describe("both nodes report a copy that is cut short", () => {
  const partial = expect.stringMatching(/^new ERR_SEPARATED "m" is ready without about \d+ keys/u);

  test.each(["close", "leave", "stop"] as const)("by %s()", (method) =>
    play(1, async (stage) => {
      const [newcomer, old] = await duringCopy(stage, 1, 5 * KEYS);
      await old[method]();
      await old.stop();
      expect(await sizeWhenReady(newcomer)).toBeLessThan(5 * KEYS);
      const cut = new RegExp(`^old ERR_TIMEOUT ${method}.* the hand-over of "m"\\.`, "u");
      expect(stage.troubles).toEqual([expect.stringMatching(cut), partial]);
    }),
  );

  test("or the newcomer alone, after a crash", () =>
    play(1, async (stage) => {
      const [newcomer, old] = await duringCopy(stage);
      await stage.cluster.kill(old);
      expect(await sizeWhenReady(newcomer)).toBeLessThan(KEYS);
      expect(stage.troubles).toEqual([partial]);
    }));
});

test("a newcomer that is silent for some seconds is waited for", () =>
  play(1, async (stage) => {
    const [newcomer, old] = await duringCopy(stage, 1, KEYS / 2);
    stage.cluster.partition(["old"], ["new"]);
    const closed = old.close();
    await stage.cluster.sleep("1.5s");
    stage.cluster.repair();
    await closed;
    expect([await sizeWhenReady(newcomer), stage.troubles]).toEqual([KEYS / 2, []]);
  }));

test("a burst that is larger than a session can buffer is handed over", () =>
  play(1, async ({ launch, troubles }) => {
    const [a, b] = [await launch("a", { maps: {} }), await launch("b", { maps: {} })];
    await Promise.all([a, b].map((node) => node.map("m").ready()));
    await fill(a, 40_000, "x".repeat(100));
    await a.close({ timeoutMs: 30_000 });
    expect([b.map("m").size, troubles]).toEqual([40_000, []]);
  }));

test("a map that is opened again during its hand-over stays, and can be a successor", () =>
  play(1, async (stage) => {
    const [newcomer, old] = await duringCopy(stage);
    const closed = old.map("m").close();
    await stage.cluster.sleep(200);
    old.map("m");
    await closed;
    await newcomer.map("m").ready();
    await newcomer.close();
    expect([old.map("m").size, stage.troubles]).toEqual([KEYS, []]);
  }));

test.each(["node", "map"])(
  "holders that close the %s when a member has just joined ask it",
  (what) =>
    play(1, async ({ cluster, launch, troubles }) => {
      const olds = [await launch("a"), await launch("b")] as const;
      await Promise.all(olds.map((node) => node.map("m").ready()));
      await fill(olds[0], 10);
      await cluster.sleep("40s");
      const newcomer = cluster.createNode({ name: "new", seeds: ["a"] });
      const joined = new Promise((resolve) => olds[0].once("join", resolve));
      await newcomer.start();
      newcomer.map("m");
      await joined;
      await Promise.all(olds.map((node) => (what === "node" ? node : node.map("m")).close()));
      // "b" may hear of the newcomer too late to see the end of its copy.
      const others = troubles.filter((one) => !one.startsWith("b "));
      expect([await sizeWhenReady(newcomer), others]).toEqual([10, []]);
    }),
);

describe("holders that are cut off for so long that they take the others for dead", () => {
  test.each([
    [1, true],
    [2, true],
    [2, false],
  ])("%i of them, report their maps, whether they have written (%s) or not", (count, writes) =>
    play(1, async ({ cluster, launch, troubles }) => {
      const nodes = [
        await launch("a"),
        await launch("b"),
        await launch("c"),
        await launch("d"),
      ] as const;
      await Promise.all(nodes.map((node) => node.map("m").ready()));
      await fill(nodes[0], 10);
      await cluster.sleep("1m");
      cluster.partition(nodes.slice(0, count), nodes.slice(count));
      if (writes) await nodes[0].map("m").set("late", 1);
      await cluster.sleep("1m");
      await Promise.all(nodes.slice(0, count).map((node) => node.close()));
      const reported = troubles.filter((one) => one.includes('"m"'));
      expect(reported).toEqual(Array(count).fill(expect.stringMatching(/^[ab] ERR_TIMEOUT/u)));
    }),
  );
});

test.each([0, 100, 300, 600])(
  "the last holder does not wait for one that has left %i ms ago, and that others still list",
  (ms) =>
    play(1, async ({ cluster, launch, troubles }) => {
      const [a, b] = [await launch("a"), await launch("b")];
      for (let i = 0; i < 6; i++) await launch(`other-${i}`);
      await Promise.all([a, b].map((node) => node.map("m").ready()));
      await fill(a, 10);
      await cluster.sleep("40s");
      const gone = new Promise((resolve) => a.once("leave", resolve));
      void b.close();
      await gone;
      await cluster.sleep(ms);
      const since = cluster.now();
      await a.map("m").close();
      expect(cluster.now() - since).toBeLessThanOrEqual(500);
      expect(troubles).toEqual([]);
    }),
);

describe.each([1, 2, 3])("with a write at every closing node, seed %i", (seed) => {
  test.each(isNightly || seed === 1 ? [2, 5, 30] : [2, 5])(
    "all but one of %i replicas close at once and lose nothing",
    (count) =>
      play(seed, async ({ launch, troubles }) => {
        const nodes: HearsayNode[] = [];
        // Only the hand-over can transfer these writes.
        const quiet = { maps: { antiEntropy: { newsFanout: 0, intervalMs: 3_600_000 } } };
        for (let i = 0; i < count; i++) nodes.push(await launch(`node-${i}`, quiet));
        await Promise.all(nodes.map((node) => node.map("m").ready()));
        const [last] = nodes.splice(seed % count, 1) as [HearsayNode];
        for (const node of nodes) await node.map("m").set(node.name, 1);
        await Promise.all(nodes.map((node) => node.close()));
        expect([last.map("m").size, troubles]).toEqual([count - 1, []]);
      }),
  );

  test("each replica closes as soon as the next one has opened the map", () =>
    play(seed, async ({ cluster, launch, troubles }) => {
      let old = await launch("node-0");
      await fill(old, 300);
      for (let i = 1; i <= 6; i++) {
        const next = await launch(`node-${i}`, { seeds: [old.name] });
        await next.map("m").set(next.name, 1);
        await cluster.until(() => old.members().some(({ name }) => name === next.name));
        await old.close();
        old = next;
      }
      expect([await sizeWhenReady(old), troubles]).toEqual([306, []]);
    }));
});

test("a replica whose discovery has not answered yet becomes the successor", () =>
  play(1, async ({ cluster, launch, troubles }) => {
    const old = await launch("old");
    await fill(old, 500);
    const discovery = (): Promise<string[]> => cluster.sleep("20s").then(() => []);
    const newcomer = await launch("new", { seeds: [], discovery });
    newcomer.map("m");
    await old.join(newcomer.address);
    await old.close();
    const ofOld = troubles.filter((one) => one.startsWith("old "));
    expect([newcomer.map("m").size, ofOld]).toEqual([500, []]);
  }));

test("writes of a shutdown hook are handed over", () =>
  play(1, async ({ cluster, launch, troubles }) => {
    const quiet = { maps: { antiEntropy: { newsFanout: 0, intervalMs: 3_600_000 } } };
    const [a, b] = [await launch("a", quiet), await launch("b", quiet)];
    await Promise.all([a, b].map((node) => node.map("m").ready()));
    await fill(a, 10);
    a.onClose("late", () => cluster.sleep("2s").then(() => a.map("m").set("late", 1)));
    await a.close();
    expect([b.map("m").size, troubles]).toEqual([11, []]);
  }));

describe("close() reports a map that it could not transfer", () => {
  const reported = [expect.stringMatching(/^a ERR_TIMEOUT .*"m"/u)];

  test("to a replica that is paused, even if that replica had it before", () =>
    play(1, async ({ cluster, launch, troubles }) => {
      const [a, b] = [await launch("a"), await launch("b")];
      await Promise.all([a, b].map((node) => node.map("m").ready()));
      await fill(a, 10);
      await cluster.sleep("40s");
      cluster.pause(b);
      await a.close({ timeoutMs: 2000 });
      expect(troubles).toEqual(reported);
    }));

  test("to a replica that is full", () =>
    play(1, async ({ launch, troubles }) => {
      const [a, b] = [await launch("a"), await launch("b", { maps: { maxBytes: 65_536 } })];
      await Promise.all([a, b].map((node) => node.map("m").ready()));
      await fill(a, 1000);
      await a.close();
      expect(troubles.filter((one) => one.startsWith("a "))).toEqual(reported);
    }));

  test("because its seed has not answered", () =>
    play(1, async ({ cluster, launch, troubles }) => {
      cluster.pause(await launch("seed"));
      const a = await launch("a");
      await fill(a, 1);
      await a.close({ timeoutMs: 2000 });
      expect(troubles.filter((one) => one.includes('"m"'))).toEqual(reported);
    }));
});
