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
  "gossip/aggregation/simulated/accuracy",
  "gossip/node/simulated/aged-cluster",
  "gossip/node/simulated/aggregates",
  "gossip/node/simulated/links",
  "gossip/node/simulated/map-traffic",
  "gossip/node/simulated/maps-at-scale",
  "gossip/node/simulated/rollout",
  "gossip/node/simulated/zones",
  "cluster/maps/simulated/map-scale",
  "cluster/requests/simulated/many-callers",
  "gossip/aggregation/simulated/aggregates",
  "coordination/rings/simulated/large-rings",
].map((name) => `packages/hearsay/src/${name}.slow.test.ts`);

/** Statistics of protocols among hundreds of nodes, and the lab's experiments that report them. */
const STATISTICS = [
  ...["aggregation", "many-publishers", "overlays", "peer-sampling", "rumors"].map((name) => {
    return `simulator/src/crowd/${name}`;
  }),
  "simulator/src/cluster/joins",
  "lab/src/experiments/crowd/crowd-experiments",
  "lab/src/experiments/gates",
  "lab/src/measure/measure",
].map((name) => `packages/${name}.slow.test.ts`);

/** It tests the model checker, and the gate checks the protocol itself in `model.slow.test.ts`. */
const PLANTED_IN_MODEL =
  "packages/hearsay/src/coordination/agreement/api/planted-faults.slow.test.ts";

/** A trial of the largest benchmark at a small size. */
const BENCHMARK = "checks/packages/scale.slow.test.ts";

/** Each case waits 5 s for a new agent's ring. `single.slow.test.ts` also tests `hearsay lock`. */
const LOCK_COMMAND = "packages/agent/src/commands/lock.slow.test.ts";

/** A stall of 250 ms in the primary process can fail a request. `http-servers.test.ts` has the rules. */
const REPLACED_WORKERS = "packages/hearsay/src/node/platform/replaced-workers.slow.test.ts";

/** @type {readonly string[]} */
export const NIGHT_ONLY = [
  ...WITH_TOOLS,
  ...MEASUREMENTS,
  ...STATISTICS,
  PLANTED_IN_MODEL,
  BENCHMARK,
  LOCK_COMMAND,
  REPLACED_WORKERS,
];
