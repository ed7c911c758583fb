/**
 * Measures failure detection among real processes, for `createNode` compared with Serf agents,
 * which use memberlist.
 *
 *     npm run build && node bench/membership/detection.mjs [--nodes 10] [--trials 5]
 *         [--systems hearsay,serf] [--outage-seconds 3] [--loss-percent 20] [--loss-seconds 30]
 *
 * - A _killed process_ gets SIGKILL, and its host keeps running.
 * - A _lost host_ silently drops all packets, and its process is killed.
 *
 * The figure is the time until the last member has declared the victim dead. Then the same cluster
 * is disturbed, and no member dies:
 *
 * - One member is paused with SIGSTOP, once for each trial.
 * - A firewall rejects all packets from and to one member, once for each trial.
 * - The whole cluster loses packets at random, on UDP and TCP.
 *
 * A _false death_ is one member's report that a running member is dead.
 *
 * Both systems have their default settings, and encrypt. Each system has its own network
 * namespaces, and both run at the same time, for about six minutes. Each Serf agent is a process.
 * Above ten members, the hearsay nodes other than the victim share nine processes. A hundred Serf
 * agents need a whole core, so that size needs more than two cores.
 *
 * The benchmark needs Linux, `unshare`, `nsenter`, `ip`, `nft` and `serf`.
 * @module
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Child } from "../harness/children.mjs";
import { median, printMachine, spread, table } from "../harness/measure.mjs";

const CLUSTER = join(import.meta.dirname, "detection-cluster.mjs");
const SYSTEMS = ["hearsay", "serf"];

const { values: args } = parseArgs({
  options: {
    nodes: { type: "string", default: "10" },
    trials: { type: "string", default: "5" },
    systems: { type: "string", default: SYSTEMS.join() },
    "outage-seconds": { type: "string", default: "3" },
    "loss-percent": { type: "string", default: "20" },
    "loss-seconds": { type: "string", default: "30" },
  },
});

function integer(name, min) {
  if (/^\d+$/.test(args[name]) && Number(args[name]) >= min) return Number(args[name]);
  throw new Error(`--${name} must be a whole number of at least ${min}, not "${args[name]}"`);
}

const systems = args.systems.split(",");
if (!systems.every((system) => SYSTEMS.includes(system))) {
  throw new Error(`--systems must list some of ${SYSTEMS.join()}, not "${args.systems}"`);
}
const settings = {
  size: integer("nodes", 2),
  trials: integer("trials", 1),
  outageMs: 1000 * integer("outage-seconds", 1),
  lossPercent: integer("loss-percent", 0),
  lossMs: 1000 * integer("loss-seconds", 1),
};

async function measure(system) {
  const cluster = new Child(CLUSTER, { hasOwnNetwork: true });
  try {
    return await cluster.ask({ type: "run", system, ...settings });
  } finally {
    cluster.end();
  }
}

printMachine();
const results = await Promise.all(systems.map(measure));

function timeRow([fault, title]) {
  const times = results.map(({ seconds }) => seconds[fault]);
  const [ours, theirs] = SYSTEMS.map((one) => median(times[systems.indexOf(one)] ?? []).median);
  const ratio = ours / theirs;
  return [title, ...times.map(spread), Number.isFinite(ratio) ? ratio.toFixed(2) : ""];
}

table(
  [`${settings.size} members: seconds until all know`, ...systems, "ratio"],
  Object.entries({ killed: "a killed process", lost: "a lost host" }).map(timeRow),
);
table(
  ["false deaths", ...systems],
  Object.entries({
    undisturbed: "during the trials above",
    pause: `${args.trials} pauses of ${args["outage-seconds"]} s`,
    firewall: `${args.trials} times ${args["outage-seconds"]} s behind a rejecting firewall`,
    loss: `${args["loss-seconds"]} s with ${args["loss-percent"]}% packet loss`,
  }).map(([name, title]) => [title].concat(results.map(({ deaths }) => `${deaths[name]}`))),
);
