/** A watcher's last call sees what the ring answers afterwards. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { HearsayError, Sfc32 } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { RingOptions } from "../../agreement/api/ring-options.ts";
import type { Ring } from "../api/ring.ts";

const KEYS = Array.from({ length: 40 }, (_, i) => `key-${i}`);
const WORKERS = { tags: { role: "worker" } };
const RINGS: Record<string, RingOptions> = {
  tagged: WORKERS,
  plain: {},
  strict: { policy: "majority" },
  lists: { ...WORKERS, preferenceLists: true },
};

/** Returns the owners of a key, or the reason why the ring names none. */
function ownersOf(ring: Ring, key: string): unknown {
  const both = { keepFailed: true, spreadZones: true };
  try {
    return ring.name === "lists" ? ring.owners(key, 3, both) : ring.owners(key, 3);
  } catch (error) {
    if (error instanceof HearsayError && error.code === "ERR_NO_OWNER") return error.received;
    throw error;
  }
}

function answersOf(ring: Ring) {
  const owners = KEYS.map((key) => ownersOf(ring, key));
  const hasOwners = owners.every((list) => Array.isArray(list) || list === "handover");
  return { hasOwners, owners, mine: KEYS.filter((key) => ring.isMine(key)) };
}

/** Returns a function that checks a watcher against the ring. */
function follow(ring: Ring, self: string): () => void {
  let seen = answersOf(ring);
  const moved = new Set(seen.mine);
  let wrongClaims = 0;
  ring.watch(({ hasOwners, moveOf }) => {
    seen = answersOf(ring);
    if (hasOwners !== seen.hasOwners) wrongClaims++;
    for (const key of KEYS) {
      const move = moveOf(key);
      if (move?.to === self) moved.add(key);
      if (move?.from === self) moved.delete(key);
    }
  });
  return () => {
    const now = answersOf(ring);
    expect([ring.name, seen, moved, wrongClaims]).toEqual([ring.name, now, new Set(now.mine), 0]);
  };
}

test("a watcher learns that a pause has ended", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const open = (node: HearsayNode) => node.ring("shards", WORKERS).ready();
    const [a] = await cluster.form(["a", "b", "c"], WORKERS, open);
    const check = follow(a.ring("shards"), "a");
    await cluster.sleep("3s");
    cluster.pause("a", "20s");
    await cluster.sleep("100ms");
    await cluster.launch({ name: "d", seeds: ["b"], ...WORKERS }, open);
    await cluster.sleep("2m");
    expect(a.ring("shards").members).toHaveLength(4);
    check();
  });
});

test("a watcher from before the start learns of the first owners", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = cluster.createNode({ name: "a" });
  const ring = node.ring("shards");
  let mine = 0;
  ring.watch(() => (mine = KEYS.filter((key) => ring.isMine(key)).length));
  await cluster.run(() => node.start().then(() => ring.ready()));
  expect(mine).toBe(KEYS.length);
});

test.for(seeds(6, 100))(
  "watchers end with the ring's answers after pauses, partitions, crashes and joins: seed %i",
  async (seed) => {
    const cluster = new VirtualCluster({ seed });
    const rng = new Sfc32(seed);
    const names = ["a", "b", "c", "d", "e", "f"];
    const running = new Map<string, { node: HearsayNode; checks: (() => void)[] }>();
    const launch = async (name: string): Promise<void> => {
      const tags = { ...WORKERS.tags, zone: `zone-${rng.below(3)}` };
      const node = await cluster.launch({ name, seeds: [...running.keys()], tags });
      const checks = Object.entries(RINGS).map(([ring, options]) =>
        follow(node.ring(ring, options), name),
      );
      running.set(name, { node, checks });
    };
    const checkAll = (): void => {
      for (const { checks } of running.values()) for (const check of checks) check();
    };
    await cluster.run(async () => {
      for (const name of names.slice(0, 4)) await launch(name);
      await cluster.sleep("10s");
      for (let round = 0; round < 5; round++) {
        for (const name of new Set([0, 1, 2].map(() => names[rng.below(names.length)]!))) {
          const fault = rng.below(4);
          if (!running.has(name)) await launch(name);
          else if (fault === 0)
            cluster.partition(
              [name],
              names.filter((other) => other !== name && running.has(other)),
            );
          else if (fault === 1 && running.size > 3) {
            cluster.kill(name);
            running.delete(name);
          } else cluster.pause(name, 1000 + rng.below(25_000));
          await cluster.sleep(rng.below(3000));
        }
        await cluster.sleep("40s");
        checkAll();
        cluster.repair();
      }
      await cluster.sleep("2m");
      checkAll();
      const lists = [...running.values()].map(({ node }) => answersOf(node.ring("lists")));
      for (const list of lists)
        expect(list).toMatchObject({ hasOwners: true, owners: lists[0]?.owners });
    });
  },
);
