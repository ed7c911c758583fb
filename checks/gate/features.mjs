/**
 * The table with which `npm run check:changed` selects slow tests. The import graph cannot narrow
 * the selection, because nearly every test imports the whole library. The gate runs all tests, and
 * so catches what the table misses.
 * @module
 */

/** @type {(base: string) => (...paths: string[]) => string[]} */
const below =
  (base) =>
  (...paths) =>
    paths.map((path) => `${base}${path}`);
const library = below("packages/hearsay/src/");
const gossip = below("packages/hearsay/src/gossip/");
const simulator = below("packages/simulator/src/");
const programs = below("packages/simulator/src/programs/");

/**
 * The folders that hold the sources and tests of each feature. A path without a trailing slash is a
 * prefix of file names. A file belongs to the features that list the longest matching path.
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const FEATURES = {
  "gossip node": [
    ...gossip("node/", "reliable-broadcast/", "map-relay/", "aggregate-relay/", "topic/"),
    ...gossip("peer-finder/", "overlay/", "hyparview/", "plumtree/", "rumor-mongering/"),
    ...gossip("spanning-tree/"),
    ...simulator("programs/gossip/", "campaign/gossip", "test/gossip-campaign/"),
  ],
  "overlays and broadcast": [
    ...gossip("overlay/", "hyparview/", "peer-sampling/", "random-links/"),
    ...gossip("broadcast/", "plumtree/", "rumor-mongering/", "flood/", "direct-mail/", "repair/"),
    ...simulator("crowd/", "topology/", "research/"),
    ...simulator("world/overlay-healing", "world/partial-views", "world/peer-sampling"),
  ],
  membership: [
    ...gossip("swim/", "detection/", "exits/", "bootstrap/", "serf/"),
    ...simulator("programs/membership/", "cluster/", "world/detection", "world/serf-events"),
  ],
  topics: [
    ...library("cluster/topics/", "gossip/topic/", "gossip/ordering/", "gossip/messaging/"),
    ...simulator("programs/topics/", "campaign/topics", "cluster/topics"),
  ],
  messaging: [
    ...library("core/composition/", "core/multicast/", "cluster/directory/"),
    ...library("cluster/requests/", "cluster/channels/", "cluster/presence/"),
    ...simulator("programs/messaging/", "campaign/sessions"),
  ],
  maps: [
    ...gossip("crdt/", "anti-entropy/", "maps/", "scuttlebutt/"),
    ...library("cluster/maps/"),
    ...programs("maps/", "snapshots/"),
    ...simulator("research/anti-entropy/", "scenario/maps", "test/map-lifecycle/"),
  ],
  aggregates: [
    ...gossip("aggregation/"),
    ...simulator("programs/aggregates/", "crowd/aggregation"),
  ],
  agreement: [
    ...library("coordination/", "cluster/ownership/"),
    ...simulator("programs/rings/", "campaign/agreement", "test/agreement/"),
  ],
  "locks and jobs": [...library("coordination/locks/"), ...programs("locks/", "jobs/")],
  updates: [...library("coordination/updates/"), ...programs("updates/")],
  database: [
    ...library("coordination/database/", "coordination/arbiters/"),
    ...simulator("programs/database/", "campaign/database", "conformance/database"),
  ],
  diagnosis: [...library("cluster/diagnosis/"), ...programs("monitoring/")],
  codec: [
    ...library("core/codec/"),
    ...simulator("programs/encryption/", "campaign/encryption", "scenario/wire-modes"),
  ],
  kernel: [...library("core/kernel/", "core/recording/"), ...simulator("cluster/saved")],
  runtime: [...library("runtime/"), ...simulator("conformance/transport")],
  createNode: [...library("node/"), ...programs("lifecycle/")],
  packaging: [...library("entry/"), "scripts/bundle", "checks/packages/build."],
  simulator: ["packages/simulator/src/"],
  adapters: ["packages/adapters/src/"],
  agent: ["packages/agent/src/", "packages/terminal/src/"],
  lab: ["packages/lab/src/"],
  pages: ["packages/pages/src/"],
  fuzzing: ["fuzz/src/"],
  upgrades: ["checks/promises/"],
};

const PATHS = Object.values(FEATURES)
  .flat()
  .toSorted((a, b) => b.length - a.length);

/**
 * @param {string} file The path relative to the repository root, with "/" as the separator.
 * @returns {string[]}
 */
export function featuresOf(file) {
  const longest = PATHS.find((path) => file.startsWith(path));
  if (longest === undefined) return [];
  return Object.keys(FEATURES).filter((name) => FEATURES[name]?.includes(longest));
}

/**
 * The features whose code has changed. Changes to test files and Markdown files do not count.
 * @param {readonly string[]} changed
 * @returns {string[]}
 */
export function changedFeatures(changed) {
  const code = changed.filter((file) => !/\.(?:test\.ts|md)$/u.test(file));
  return [...new Set(code.flatMap(featuresOf))];
}

/**
 * The tests of the changed features, and the tests that have changed themselves.
 * @param {readonly string[]} changed
 * @param {readonly string[]} tests
 * @returns {string[]}
 */
export function testsFor(changed, tests) {
  const features = changedFeatures(changed);
  return tests.filter((test) => {
    return changed.includes(test) || featuresOf(test).some((name) => features.includes(name));
  });
}
