/** A node that ends works on its maps in slices, so that its event loop goes on. */
import { afterEach, expect, test, vi } from "vitest";
import { AntiEntropy } from "../../../hearsay/src/protocols/maps/anti-entropy/index.ts";
import { MapStore } from "../../../hearsay/src/protocols/maps/replication/index.ts";
import type { HearsayNode } from "../../../hearsay/src/api/index.ts";
import { VirtualCluster } from "./virtual-cluster.ts";

const LARGE = "x".repeat(20_000);
const SIZES = { large: 40, small: 1500, maps: 40 };

afterEach(() => void vi.restoreAllMocks());

function open(node: HearsayNode) {
  const others = Array.from({ length: SIZES.maps }, (_, i) => `map ${i}`);
  return ["large", "small", ...others].map((name) => node.map(name));
}

async function fill(node: HearsayNode): Promise<void> {
  for (let i = 0; i < SIZES.large; i++) await node.map("large").set(`k${i}`, LARGE);
  for (let i = 0; i < SIZES.small; i++) await node.map("small").set(`k${i}`, i);
  for (const map of open(node).slice(2)) await map.set("k", 1);
}

/** The most that the hand-over does at one virtual time. On a slow node, each turn has a time of its own. */
function watchTurns(): () => Record<"maps" | "bytes", number> {
  const turns = new Map<number, { maps: Set<string>; bytes: number }>();
  const { mutate } = MapStore.prototype;
  vi.spyOn(MapStore.prototype, "mutate").mockImplementation(function (this: MapStore, asked, turn) {
    if ((asked as { type: string }).type !== "handOn") return mutate.call(this, asked, turn);
    const work = turns.get(turn.now) ?? { maps: new Set<string>(), bytes: 0 };
    turns.set(turn.now, work);
    work.maps.add(this.name);
    const spread: typeof turn.spread = (delta, ...rest) => {
      work.bytes += delta.length;
      turn.spread(delta, ...rest);
    };
    return mutate.call(this, asked, { ...turn, spread });
  });
  return () => ({
    maps: Math.max(...Array.from(turns.values(), ({ maps }) => maps.size)),
    bytes: Math.max(...Array.from(turns.values(), ({ bytes }) => bytes)),
  });
}

test("a leave hands on a few maps and keys in each turn, and loses none", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    // Only the hand-over can bring these writes to b.
    const maps = { antiEntropy: { newsFanout: 0, intervalMs: 3_600_000 } };
    const [a, b] = await cluster.form(["a", "b"], { maps });
    await Promise.all([a, b].flatMap(open).map((map) => map.ready()));
    await fill(a);
    expect(open(b).filter((map) => map.size > 0)).toEqual([]);
    const troubles: unknown[] = [];
    a.on("trouble", (trouble) => troubles.push(trouble));
    const longest = watchTurns();
    cluster.slow(a, 0.01);
    await a.leave();
    expect(open(b).map((map) => map.size)).toEqual(open(a).map((map) => map.size));
    expect(troubles).toEqual([]);
    expect(longest().maps).toBeOneOf([1, 2, 3, 4]);
    expect(longest().bytes).toBeLessThan(200_000);
  });
});

test("a node that ends does not walk through its members for each map", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"]);
    await Promise.all(open(a).map((map) => map.ready()));
    await fill(a);
    await cluster.sleep("3s");
    const counts = vi.spyOn(AntiEntropy.prototype, "partners", "get");
    await a.leave();
    await a.stop();
    expect(counts).not.toHaveBeenCalled();
  });
});
