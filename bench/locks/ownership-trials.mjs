/**
 * One trial of the ownership bench: how long two nodes act for the same key, and how long none does, while something goes wrong. Each node
 * has a ring for each policy.
 *
 * Each node asks `isMine` every 100 ms, as a program with a timer would, with the preset `lan` and in virtual time.
 * @module
 */
import { VirtualArbiter, VirtualCluster, way } from "hearsay/sim";
import { Rendezvous } from "../../packages/hearsay/build/hearsay/src/cluster/ownership/rendezvous.js";

const KEY_COUNT = 10;
const LOOK_MS = 100;
const FAULT_MS = 30_000;
/** After the fault, a trial ends when each key has had one owner for a second, or after this time. */
const AFTER_MS = 25_000;
/** In larger clusters a node asks for the keys that it has had, and for the others only when its ring changes. */
const FEW = 5;

/** @typedef {import("hearsay").RingPolicy} RingPolicy */
/**
 * @typedef {object} Scene
 * @property {VirtualCluster} cluster
 * @property {string[]} most three fifths of the nodes, with the oldest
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

/** What happened to the key for which it took longest, by the policy of the ring. */
/** @typedef {Readonly<Record<string, { readonly twoMs: number, readonly noneMs: number }>>} Durations */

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
  /** Keys of each ring, and how many nodes act for them, by the time. */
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
      await cluster.sleep("5s");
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
 * More than half of the members.
 * @param {number} size
 * @param {string} faultName
 */
function quorumOf(size, faultName) {
  return Math.floor((faultName === "a member joins" ? size + 1 : size) / 2) + 1;
}

/**
 * Some keys, and one for each member that a fault strikes.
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
