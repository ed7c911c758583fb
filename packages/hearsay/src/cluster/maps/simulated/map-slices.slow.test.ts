/** A node that ends works on its maps in slices, so that its event loop goes on. */
import { afterEach, expect, test, vi } from "vitest";
import { AntiEntropy } from "../../../gossip/anti-entropy/index.ts";
import { HandOvers } from "../../../gossip/anti-entropy/hand-overs.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const LARGE = "x".repeat(20_000);
const SIZES = { large: 40, small: 1500, maps: 200 };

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

/** The most hand-overs that begin at one virtual time. On a slow node, each event-loop iteration has a time of its own. */
function watchTurns(): () => number {
  const begin = vi.spyOn(HandOvers.prototype, "begin");
  return () => {
    const times = begin.mock.calls.map(([, { now }]) => now);
    return Math.max(...times.map((time) => times.filter((other) => other === time).length));
  };
}

test("a leave starts a limited number of hand-overs in each event-loop iteration, and loses none", async () => {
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
    expect(longest()).toBeLessThanOrEqual(64);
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
