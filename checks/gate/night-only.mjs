/**
 * The test files that the gate omits to save time. The nightly run has them all, and they also run
 * when a command names them or `check:changed` selects them.
 * @module
 */

/** Deployments and pages under other tools, which spend minutes waiting for those tools. */
const WITH_TOOLS = [
  "chat-on-kubernetes",
  "chat-with-dns",
  "dashboard",
  "dashboard-keyboard",
  "dashboard-versus-commands",
  "demo-page",
  "deploy-pm2",
  "deploy-processes",
  "logins-under-pm2",
  "maelstrom",
  "playground",
  "queue",
  "reloads",
].map((name) => `interop/${name}.test.ts`);

/** Simulations that measure traffic, accuracy or speed in larger clusters. */
const MEASUREMENTS = [
  "aggregates/accuracy",
  "gossip/aged-cluster",
  "gossip/aggregates",
  "gossip/links",
  "gossip/map-traffic",
  "gossip/maps-at-scale",
  "gossip/rollout",
  "gossip/zones",
  "maps/map-scale",
  "messaging/many-callers",
].map((name) => `packages/simulator/src/programs/${name}.slow.test.ts`);

/** Trials of the large benchmarks at a small size. */
const BENCHMARKS = ["hundreds", "thousand"].map((name) => `checks/packages/${name}.slow.test.ts`);

/** Each case waits 5 s for a new agent's ring. `single.slow.test.ts` also tests `hearsay lock`. */
const LOCK_COMMAND = "packages/agent/src/commands/lock.slow.test.ts";

/** A stall of 250 ms in the primary process can fail a request. `http-servers.test.ts` has the rules. */
const REPLACED_WORKERS = "packages/hearsay/src/node/platform/replaced-workers.slow.test.ts";

/** @type {readonly string[]} */
export const NIGHT_ONLY = [
  ...WITH_TOOLS,
  ...MEASUREMENTS,
  ...BENCHMARKS,
  LOCK_COMMAND,
  REPLACED_WORKERS,
];
