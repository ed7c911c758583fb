/**
 * One trial of the ownership bench: how long two nodes act for the same key, and how long none does, while something goes wrong. Each node
 * has a ring for each policy.
 *
 * Each node asks `isMine` every 100 ms, as a program with a timer would, in a cluster of five with the preset `lan` and virtual time.
 * @module
 */
import { VirtualCluster, way } from "hearsay/sim";

const KEYS = Array.from({ length: 10 }, (_, i) => `key-${i}`);
const LOOK_MS = 100;
const FAULT_MS = 30_000;
const NAMES = ["a", "b", "c", "d", "e"];

/** @typedef {import("hearsay").RingPolicy} RingPolicy */
/** @typedef {(cluster: VirtualCluster, join: (name: string) => Promise<unknown>) => unknown} Fault */

/** @type {Readonly<Record<string, RingPolicy>>} */
export const POLICIES = {
  all: "all",
  "quorum: 3": { quorum: 3 },
  majority: "majority",
  oldest: "oldest",
  none: "none",
};

/** @type {Readonly<Record<string, Fault>>} */
export const FAULTS = {
  "the network is cut": (cluster) => cluster.partition(["a", "b", "c"], ["d", "e"]),
  "two only hear the others": (cluster) => cluster.links.cut(way(["d", "e"], ["a", "b", "c"])),
  "two are not answered": (cluster) => cluster.links.cut(way(["a", "b", "c"], ["d", "e"])),
  "a process is paused": (cluster) => cluster.pause("b", FAULT_MS),
  "a process is killed": (cluster) => cluster.kill("b"),
  "a member leaves": (cluster) => cluster.node("b").leave(),
  "a member joins": (_, join) => join("f"),
  "a fifth of all packets is lost": (cluster) => cluster.links.setLoss(0.2),
};

/** What happened to the key for which it took longest, by the policy of the ring. */
/** @typedef {Readonly<Record<string, { readonly twoMs: number, readonly noneMs: number }>>} Durations */

/**
 * @param {string} faultName
 * @param {number} seed
 * @returns {Promise<Durations>}
 */
export async function measure(faultName, seed) {
  const fault = FAULTS[faultName];
  if (fault === undefined) throw new Error(`no fault is called ${faultName}`);
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  const policies = Object.entries(POLICIES);
  /** Keys of each ring, and how many nodes act for them, by the time. */
  const watched = policies.flatMap(([name]) => {
    return KEYS.map((key) => ({ name, key, turns: new Uint8Array((4 * FAULT_MS) / LOOK_MS) }));
  });
  let began = Infinity;
  const turnNow = () => Math.floor((cluster.now() - began) / LOOK_MS);
  /** @type {import("hearsay/sim").Program} */
  const program = async (node, platform) => {
    const rings = new Map(policies.map(([name, policy]) => [name, node.ring(name, { policy })]));
    for (;;) {
      await platform.sleep(LOOK_MS);
      const turn = turnNow();
      if (turn < 0) continue;
      for (const { name, key, turns } of watched) {
        if (rings.get(name)?.isMine(key)) turns[turn] = (turns[turn] ?? 0) + 1;
      }
    }
  };
  let last = 0;
  await cluster.run(
    async () => {
      await cluster.form(NAMES, {}, program);
      await cluster.sleep("20s");
      began = cluster.now();
      await fault(cluster, (name) => cluster.launch({ name, seeds: ["a"] }, program));
      await cluster.sleep(FAULT_MS);
      cluster.calm();
      await cluster.sleep("25s");
      last = turnNow();
    },
    { within: "1h" },
  );
  /** @type {Record<string, { twoMs: number, noneMs: number }>} */
  const durations = Object.fromEntries(policies.map(([name]) => [name, { twoMs: 0, noneMs: 0 }]));
  for (const { name, turns } of watched) {
    const longest = /** @type {{ twoMs: number, noneMs: number }} */ (durations[name]);
    let [doubled, gap] = [0, 0];
    // The first turn is not whole.
    for (let turn = 1; turn < last; turn++) {
      const count = turns[turn] ?? 0;
      if (count > 1) doubled++;
      gap = count === 0 ? gap + 1 : 0;
      longest.noneMs = Math.max(longest.noneMs, gap * LOOK_MS);
    }
    longest.twoMs = Math.max(longest.twoMs, doubled * LOOK_MS);
  }
  return durations;
}
