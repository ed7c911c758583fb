/**
 * Selects the slow tests for `npm run check:changed`. The import graph cannot narrow the selection,
 * because nearly every test imports the whole library. The gate runs all tests, and so catches what
 * this selection misses.
 * @module
 */

/** A file's feature is its folder in a part of the library, its package, or its top folder. */
const FEATURE =
  /^packages\/hearsay\/src\/((?:core|gossip|cluster|coordination)\/[^/]+|[^/]+)\/|^packages\/([^/]+)\/src\/|^(fuzz|checks\/(?:promises|campaign))\//u;

/**
 * Code that is tested through another feature: each key also owns the files whose paths start with
 * one of its values. The paths are relative to the sources of the library or of the simulator.
 * @type {Readonly<Record<string, string>>}
 */
const TESTED_THROUGH = {
  "gossip/node": `
    gossip/reliable-broadcast/ gossip/map-relay/ gossip/aggregate-relay/ gossip/topic/
    gossip/peer-finder/ gossip/overlay/ gossip/hyparview/ gossip/plumtree/ gossip/rumor-mongering/
    gossip/spanning-tree/`,
  "gossip/overlay": `
    gossip/hyparview/ gossip/peer-sampling/ gossip/random-links/ gossip/broadcast/ gossip/plumtree/
    gossip/rumor-mongering/ gossip/flood/ gossip/direct-mail/ gossip/repair/ crowd/ topology/
    research/ world/overlay-healing world/partial-views world/peer-sampling`,
  "gossip/swim": `
    gossip/detection/ gossip/exits/ gossip/bootstrap/ gossip/serf/ cluster/ world/detection
    world/serf-events`,
  "cluster/topics": "gossip/topic/ gossip/ordering/ gossip/messaging/ campaign/topics",
  "cluster/requests": "core/composition/ core/multicast/ cluster/directory/ campaign/sessions",
  "cluster/maps": "gossip/crdt/ gossip/anti-entropy/ gossip/maps/ scenario/maps",
  "coordination/rings": "coordination/agreement/ cluster/ownership/",
  "coordination/database": "coordination/arbiters/ campaign/database conformance/database",
  "core/codec": "campaign/encryption scenario/wire-modes",
};

/** The rows of the table, with paths that are relative to the repository's root. */
export const SHARED_PATHS = Object.entries(TESTED_THROUGH).flatMap(([feature, paths]) =>
  paths
    .trim()
    .split(/\s+/u)
    .map((path) => {
      const isLibrary = /^(?:core|gossip|cluster|coordination)\/./u.test(path);
      return { feature, path: `packages/${isLibrary ? "hearsay" : "simulator"}/src/${path}` };
    }),
);

/**
 * @param {string} file The path relative to the repository root, with "/" as the separator.
 * @returns {string[]}
 */
export function featuresOf(file) {
  const own = FEATURE.exec(file)?.slice(1).find(Boolean);
  const others = SHARED_PATHS.filter(({ path }) => file.startsWith(path));
  return own === undefined ? [] : [own, ...others.map(({ feature }) => feature)];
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
