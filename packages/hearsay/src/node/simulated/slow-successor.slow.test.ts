/** A closing node has the only copy of a map, and the event loop of its successor is blocked. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import type { Discovery } from "../../core/kernel/index.ts";
import type { HearsayNode } from "../node.ts";
import type { NodeOptions } from "../options/node-options.ts";
import { troublesOf } from "../test/troubles.ts";

/** PM2 kills a process this long after the signal. */
const GRACE_MS = 1600;
const MAJORITY = { policy: "majority" } as const;
/** The successor is blocked before its join, during its join, or as a member. */
const BLOCKED_AFTER_MS = [0, 3, 6, 10];

/** The registry reports no exits, so the vote of a killed node would stay in its rings. */
class Scene {
  readonly cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 1 } });
  readonly #listed = new Set<string>();
  readonly #discovery: Discovery = {
    name: "a registry",
    isRegistry: true,
    find: ({ address }) => [...this.#listed.add(address)],
    withdraw: async ({ address }) => void this.#listed.delete(address),
  };

  start(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
    return this.cluster.launch({ name, discovery: this.#discovery, ...options });
  }

  async block(node: HearsayNode, afterMs: number, forMs: number): Promise<void> {
    if (afterMs > 0) await this.cluster.sleep(afterMs);
    this.cluster.pause(node, forMs);
  }

  async timeToClose(node: HearsayNode): Promise<number> {
    const from = this.cluster.now();
    await node.close();
    return this.cluster.now() - from;
  }
}

function play(transcript: (scene: Scene, cluster: VirtualCluster) => Promise<void>): Promise<void> {
  const scene = new Scene();
  return scene.cluster.run(() => transcript(scene, scene.cluster));
}

const MAPS = {
  "a map": { map: {}, node: {}, hasHook: false },
  "a map with a policy that a hook closes": { map: MAJORITY, node: {}, hasHook: true },
  "a map with a policy and snapshots": {
    map: MAJORITY,
    node: { maps: { snapshots: "data" } },
    hasHook: true,
  },
};

test.for(Object.keys(MAPS) as (keyof typeof MAPS)[])("a slow successor gets %s", async (kind) => {
  const { map: options, node, hasHook } = MAPS[kind];
  for (const afterMs of BLOCKED_AFTER_MS) {
    for (const forMs of [1500, 4500]) {
      await play(async (scene, cluster) => {
        const old = await scene.start("old", node);
        const map = old.map<number>("m", options);
        if (hasHook) old.onClose("an adapter", () => map.close());
        await (hasHook ? map.add("k", 1) : map.set("k", 1));
        await cluster.sleep("6s");
        const next = await scene.start("new", node);
        const [copy, troubles] = [next.map<number>("m", options), troublesOf(old, next)];
        await scene.block(next, afterMs, forMs);
        const closeMs = await scene.timeToClose(old);
        await cluster.kill(old);
        await copy.ready({ complete: true });
        const value = hasHook ? await copy.add("k", 0) : copy.get("k");
        expect({ afterMs, forMs, value, troubles }).toEqual({
          afterMs,
          forMs,
          value: 1,
          troubles: [],
        });
        expect(closeMs).toBeLessThan(forMs + 1000);
      });
    }
  }
});

test("a kill during the wait halts neither the other members nor the successor", async () => {
  for (const others of [[], ["other"]]) {
    // After 10 ms the successor is a voter, and a ring of two voters cannot change without it.
    for (const afterMs of BLOCKED_AFTER_MS.filter((ms) => others.length > 0 || ms < 10)) {
      await play(async (scene, cluster) => {
        const old = await scene.start("old");
        const map = old.map("m");
        old.onClose("an adapter", () => map.close());
        await map.set("k", 1);
        await old.ring("jobs", MAJORITY).once("first");
        const rings = [];
        for (const name of others) rings.push((await scene.start(name)).ring("jobs", MAJORITY));
        await cluster.sleep("6s");
        const next = await scene.start("new");
        next.map("m");
        rings.push(next.ring("jobs", MAJORITY));
        await scene.block(next, afterMs, 3000);
        old.close().catch(() => {});
        await cluster.sleep(GRACE_MS);
        await cluster.kill(old);
        await cluster.sleep("40s");
        const granted = await Promise.all(rings.map((ring, i) => ring.once(`later ${i}`)));
        expect({ others, afterMs, granted }).toEqual({
          others,
          afterMs,
          granted: rings.map(() => true),
        });
      });
    }
  }
});

test("the keys of a node that waits go to another member", () =>
  play(async (scene, cluster) => {
    const [old, other] = [await scene.start("old"), await scene.start("other")];
    for (const node of [old, other]) node.handle("who", () => node.name);
    await old.map("m").set("k", 1);
    await cluster.sleep("6s");
    await scene.block(await scene.start("new"), 0, 5000);
    const closed = old.close();
    await cluster.sleep("2s");
    const keys = Array.from({ length: 10 }, (_, i) => `key ${i}`);
    const answers = keys.map((key) => other.request("who", key, 0, { timeoutMs: 1000 }));
    expect(new Set(await Promise.all(answers))).toEqual(new Set(["other"]));
    await closed;
  }));

test("ticks that end before the successor answers are reported", () =>
  play(async (scene) => {
    const old = await scene.start("old");
    await old.map("m").set("k", 1);
    await old.ring("cron").once("k");
    const next = await scene.start("new");
    const [copy, troubles] = [next.map("m"), troublesOf(old)];
    await scene.block(next, 0, 3000);
    await old.close();
    expect(copy.get("k")).toBe(1);
    expect(troubles).toEqual([expect.stringMatching(/^ERR_TIMEOUT.*ticks of ring "cron"/u)]);
  }));

test("a successor that never answers is reported within the timeout", () =>
  play(async (scene) => {
    const old = await scene.start("old", { closeTimeoutMs: 20_000 });
    await old.map("m").set("k", 1);
    const [next, troubles] = [await scene.start("new"), troublesOf(old)];
    await scene.block(next, 0, 60_000);
    const closeMs = await scene.timeToClose(old);
    expect(closeMs).toBeGreaterThanOrEqual(15_000);
    expect(closeMs).toBeLessThanOrEqual(20_000);
    expect(troubles.at(-1)).toContain(`waiting for the new instance at ${next.address}`);
  }));

test.for([3, 6, 10])(
  "a successor that is blocked after %i ms and declared dead is reported",
  (ms) =>
    play(async (scene) => {
      const old = await scene.start("old");
      await old.map("m").set("k", 1);
      const [next, troubles] = [await scene.start("new"), troublesOf(old)];
      next.map("m");
      await scene.block(next, ms, 60_000);
      await old.close();
      expect(troubles).toEqual([expect.stringMatching(/^ERR_TIMEOUT.* "m"/u)]);
    }),
);

test.for(["is empty", "has another replica"])("a node whose map %s does not wait long", (kind) =>
  play(async (scene, cluster) => {
    const old = await scene.start("old");
    await old.map("m").ready();
    if (kind !== "is empty") await (await scene.start("other")).map("m").set("k", 1);
    await cluster.sleep("6s");
    await scene.block(await scene.start("new"), 0, 60_000);
    expect(await scene.timeToClose(old)).toBeLessThan(2000);
  }),
);
