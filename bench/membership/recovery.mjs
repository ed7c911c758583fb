/**
 * Measures how fast member lists recover on real sockets, for `createNode` compared with Serf
 * agents.
 *
 *     npm run build && node bench/membership/recovery.mjs [--nodes 30] [--rounds 3] [--delay 0]
 *         [--cases partition,loss] [--systems hearsay,serf] [--partition-seconds 120]
 *         [--start-seconds 30] [--patience-seconds 600]
 *
 * - `partition`: one of three hosts, with a third of the nodes, is isolated. The figure is the time
 *   from the end of the partition until every node lists all nodes.
 * - `loss`: all but three nodes get SIGKILL, and packets to their addresses are silently dropped.
 *   The figure is the time until the survivors, each on its own host, list only each other.
 *
 * A member counts as listed until the node declares it dead, because Serf does not show suspicions.
 * The lists must then stay correct for 10 s. `--delay` adds milliseconds to each packet between two
 * hosts, in each direction; a list such as `0,20` measures several delays.
 *
 * Both systems have their default settings, no encryption, and the first three nodes as seeds. The
 * nodes start one by one over 30 s, which is Serf's `reconnect_interval`. If the agents started
 * together, they would also reconnect together, and Serf's figure would depend on the moment at
 * which the partition ends.
 *
 * Each round of each system, case and delay is a cluster in its own network namespaces. The
 * clusters mostly wait for timers, so they all run at the same time, for about five minutes. Each
 * Serf agent is a process, and the hearsay nodes of a host share one process. The default twelve
 * clusters need most of a core, so on two cores, measure one delay at a time.
 *
 * The benchmark needs Linux with VXLAN, `unshare`, `ip`, `ethtool` and `serf`.
 * @see ../README.md for the settings that determine Serf's times
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Child } from "../harness/children.mjs";
import { digits, median, printMachine, table } from "../harness/measure.mjs";

const ROUND = fileURLToPath(new URL("recovery-round.mjs", import.meta.url));
/**
 * The delay between the starts of two clusters, so that they do not load their code or heal at the
 * same time.
 */
const STAGGER_MS = 1000;

const { values: args } = parseArgs({
  options: {
    nodes: { type: "string", default: "30" },
    rounds: { type: "string", default: "3" },
    delay: { type: "string", default: "0" },
    cases: { type: "string", default: "partition,loss" },
    systems: { type: "string", default: "hearsay,serf" },
    "partition-seconds": { type: "string", default: "120" },
    "start-seconds": { type: "string", default: "30" },
    "patience-seconds": { type: "string", default: "600" },
  },
});

function integer(name, min, text = args[name]) {
  if (/^\d+$/.test(text) && Number(text) >= min) return Number(text);
  throw new Error(`--${name} must be a whole number of at least ${min}, not "${text}"`);
}

function choices(name, known) {
  const chosen = args[name].split(",");
  if (chosen.every((one) => known.includes(one))) return chosen;
  throw new Error(`--${name} must list some of ${known.join(",")}, not "${args[name]}"`);
}

const settings = {
  size: integer("nodes", 4),
  partitionMs: 1000 * integer("partition-seconds", 1),
  startMs: 1000 * integer("start-seconds", 0),
  timeoutMs: 1000 * integer("patience-seconds", 1),
};
const rounds = integer("rounds", 1);
const systems = choices("systems", ["hearsay", "serf"]);
const delays = args.delay.split(",").map((text) => integer("delay", 0, text));
const rows = choices("cases", ["partition", "loss"]).flatMap((fault) =>
  delays.map((delayMs) => ({ fault, delayMs, results: systems.map(() => []) })),
);
const TITLES = {
  partition: `a partition of ${args["partition-seconds"]} s heals`,
  loss: `${settings.size} members drop to 3`,
};

async function measure(question, results) {
  const round = new Child(ROUND, { hasOwnNetwork: true });
  try {
    results.push(await round.ask({ type: "run", ...settings, ...question }));
  } finally {
    round.end();
  }
}

const shown = (seconds) =>
  seconds === Infinity ? `>${args["patience-seconds"]}` : digits(seconds);

function cellsOf({ fault, delayMs, results }) {
  const figures = results.map((all) => median(all.map(({ seconds }) => seconds)));
  const cells = figures.map(
    (one) => `${shown(one.median)} (${shown(one.low)}..${shown(one.high)})`,
  );
  const [ours, theirs] = ["hearsay", "serf"].map((one) => figures[systems.indexOf(one)]?.median);
  const hasRatio = [ours, theirs, ours / theirs].every(Number.isFinite);
  return [TITLES[fault], `${delayMs} ms`, ...cells, hasRatio ? (ours / theirs).toFixed(2) : ""];
}

printMachine();
const running = [];
// The `loss` cases take longest, so they start first.
for (const { fault, delayMs, results } of rows.toSorted((a, b) => a.fault.localeCompare(b.fault))) {
  for (let round = 0; round < rounds; round++) {
    for (const [i, system] of systems.entries()) {
      running.push(measure({ fault, delayMs, system }, results[i]));
      await sleep(STAGGER_MS);
    }
  }
}
await Promise.all(running);
table(
  [`${settings.size} nodes: seconds until all lists are right`, "delay", ...systems, "ratio"],
  rows.map(cellsOf),
);
for (const { delayMs, results } of rows) {
  for (const [i, system] of systems.entries()) {
    const early = results[i].filter(({ wasSplit }) => wasSplit === false).length;
    if (early === 0) continue;
    console.log(
      `${system}, ${delayMs} ms: in ${early} of ${rounds} rounds, the partition healed before each ` +
        "side had declared the whole other side dead. Raise --partition-seconds.",
    );
  }
}
