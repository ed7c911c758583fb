/**
 * One trial of the ownership benchmark. It injects a fault, and measures for how long two nodes act
 * as the owner of the same key, and for how long no node does. Each node has one ring for each
 * policy.
 *
 * Each node calls `isMine` every 100 ms, as a program with a timer would. The trial runs in virtual
 * time, with the `lan` preset.
 * @module
 */
import { VirtualArbiter, VirtualCluster, way } from "hearsay/sim";
import { Rendezvous } from "../../packages/hearsay/build/hearsay/src/cluster/ownership/rendezvous.js";

const KEY_COUNT = 10;
const LOOK_MS = 100;
const FAULT_MS = 30_000;
/**
 * After the fault, a trial ends when each key has had exactly one owner for a second, or after this
 * time at the latest.
 */
const AFTER_MS = 25_000;
/**
 * In clusters with more nodes than this, a node polls only the keys that it has owned. It checks
 * the other keys only when its ring changes.
 */
const FEW = 5;

/** @typedef {import("hearsay").RingPolicy} RingPolicy */
/**
 * @typedef {object} Scene
 * @property {VirtualCluster} cluster
 * @property {string[]} most three fifths of the nodes, including the oldest node
 * @property {string[]} rest
 * @property {string} one a member that is not the oldest
 * @property {() => Promise<unknown>} join
 */

export const POLICIES = ["all", "quorum", "majority", "oldest", "arbiter", "none"];

/** @type {Readonly<Record<string, (scene: Scene) => unknown>>} */
export const FAULTS = {
  "a partition": ({ cluster, most, rest }) => cluster.partition(most, rest),
  "two fifths can only receive": ({ cluster, most, rest }) => cluster.links.cut(way(rest, most)),
  "two fifths can only send": ({ cluster, most, rest }) => cluster.links.cut(way(most, rest)),
  "a process is paused": ({ cluster, one }) => cluster.pause(one, FAULT_MS),
  "a process is killed": ({ cluster, one }) => cluster.kill(one),
  "a member leaves": ({ cluster, one }) => cluster.node(one).leave(),
  "a member joins": ({ join }) => join(),
  "a fifth of all packets is lost": ({ cluster }) => cluster.links.setLoss(0.2),
};

/** For each ring policy, the worst key's time with two owners and its time without an owner. */
/**
 * @typedef {Readonly<Record<string, { readonly twoMs: number, readonly noneMs: number }>>}
 * Durations
 */

/**
 * @param {string} faultName
 * @param {number} size
 * @param {number} seed
 * @returns {Promise<Durations>}
 */
export async function measure(faultName, size, seed) {
  const fault = FAULTS[faultName];
  if (fault === undefined) throw new Error(`no fault is called ${faultName}`);
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  const store = new VirtualArbiter(cluster);
  const names = Array.from({ length: size }, (_, i) => `n${String(i).padStart(3, "0")}`);
  const [one, newcomer, cutAt] = ["n001", "x", (3 * size) / 5];
  const keys = keysFor(names, one, newcomer);
  /**
   * For each key of each ring, `turns` counts the nodes that act as the owner in each polling
   * interval.
   */
  const watched = POLICIES.flatMap((name) => {
    return keys.map((key) => ({ name, key, turns: new Uint8Array((4 * FAULT_MS) / LOOK_MS) }));
  });
  let began = Infinity;
  const turnNow = () => Math.floor((cluster.now() - began) / LOOK_MS);
  /** @type {import("hearsay/sim").Program} */
  const program = async (node, platform) => {
    const special = {
      quorum: { quorum: quorumOf(size, faultName) },
      arbiter: { arbiter: store.client(node, platform) },
    };
    const changed = new Set(POLICIES);
    const rings = new Map(
      POLICIES.map((name) => {
        const policy = name === "quorum" || name === "arbiter" ? special[name] : name;
        const ring = node.ring(name, { policy: /** @type {RingPolicy} */ (policy) });
        ring.watch(() => changed.add(name));
        return [name, ring];
      }),
    );
    const had = new Set();
    for (;;) {
      await platform.sleep(LOOK_MS);
      const turn = turnNow();
      if (turn < 0) continue;
      for (const entry of watched) {
        const { name, key, turns } = entry;
        const isAsked = size <= FEW || changed.has(name) || had.has(entry);
        if (!isAsked || rings.get(name)?.isMine(key) !== true) continue;
        had.add(entry);
        turns[turn] = (turns[turn] ?? 0) + 1;
      }
      changed.clear();
    }
  };
  const isCalm = () => {
    return watched.every(({ turns }) => {
      return turns.subarray(turnNow() - 10, turnNow()).every((count) => count === 1);
    });
  };
  let last = 0;
  await cluster.run(
    async () => {
      await cluster.form(names, {}, program);
      // A new cluster waits 5 s before it forms its rings.
      await cluster.sleep("15s");
      began = cluster.now();
      const join = () => cluster.launch({ name: newcomer, seeds: names.slice(0, 1) }, program);
      await fault({ cluster, most: names.slice(0, cutAt), rest: names.slice(cutAt), one, join });
      await cluster.sleep(FAULT_MS);
      cluster.calm();
      do await cluster.sleep("2s");
      while (!isCalm() && cluster.now() < began + FAULT_MS + AFTER_MS);
      last = turnNow();
    },
    { within: "1h" },
  );
  return durationsOf(watched, last);
}

/**
 * Returns the smallest number that is more than half of the members.
 * @param {number} size
 * @param {string} faultName
 */
function quorumOf(size, faultName) {
  return Math.floor((faultName === "a member joins" ? size + 1 : size) / 2) + 1;
}

/**
 * Returns `KEY_COUNT` keys, plus one key owned by each member that a fault affects.
 * @param {readonly string[]} names
 * @param {string} one
 * @param {string} newcomer
 */
function keysFor(names, one, newcomer) {
  const line = new Rendezvous([...names, newcomer].map((name) => ({ name, weight: 1 })));
  const all = Array.from({ length: 20 * names.length + 100 }, (_, i) => `key-${i}`);
  const struck = [one, newcomer].flatMap(
    (name) => all.find((key) => line.owner(key) === name) ?? [],
  );
  return [...new Set([...all.slice(0, KEY_COUNT), ...struck])];
}

/**
 * @param {readonly { readonly name: string, readonly turns: Uint8Array }[]} watched
 * @param {number} last
 * @returns {Durations}
 */
function durationsOf(watched, last) {
  /** @type {Record<string, { twoMs: number, noneMs: number }>} */
  const durations = Object.fromEntries(POLICIES.map((name) => [name, { twoMs: 0, noneMs: 0 }]));
  for (const { name, turns } of watched) {
    const longest = /** @type {{ twoMs: number, noneMs: number }} */ (durations[name]);
    let [doubled, gap] = [0, 0];
    // Skip the first polling interval, which is incomplete.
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
