/**
 * Measures what an idle, encrypted node costs: with the default options, with
 * `membership.watches: false`, and in the previous release.
 *
 *     npm run build && node bench/membership/idle.mjs [--nodes 20] [--rounds 5]
 *         [--settle-seconds 120] [--seconds 200]
 *
 * Each round of each variant is a cluster in one process and in its own network namespace, so the
 * kernel's counters describe that cluster alone. All clusters run at the same time, so that other
 * work on the machine affects them equally.
 *
 * The links from the start close after 60 to 90 s, so the measurement starts after 120 s. Watches
 * are renewed every 100 s, so `--seconds` should be a multiple of 100. A connection counts at both
 * of its nodes. Bytes include the headers of IP, UDP and TCP.
 *
 * The benchmark needs Linux, `unshare` and `ip`.
 * @module
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { askAll, Child, isChild, serve } from "../harness/children.mjs";
import { median, printMachine, spread, table } from "../harness/measure.mjs";
import { SECRET } from "../harness/secret.mjs";

const SAMPLES = 10;
const ROWS = {
  datagrams: "datagrams/s",
  segments: "TCP segments/s",
  bytes: "bytes/s",
  connections: "open connections",
  cpuUs: "CPU time, µs/s",
};

/** Reads a counter of this network namespace, such as `Udp` and `OutDatagrams`. */
function counter(file, group, name) {
  const lines = readFileSync(`/proc/net/${file}`, "utf8").split("\n");
  const [names, values] = lines.filter((line) => line.startsWith(`${group}:`));
  return Number(values.split(" ")[names.split(" ").indexOf(name)]);
}

function totals() {
  const { user, system } = process.cpuUsage();
  return {
    datagrams: counter("snmp", "Udp", "OutDatagrams"),
    segments: counter("snmp", "Tcp", "OutSegs"),
    bytes: counter("netstat", "IpExt", "OutOctets"),
    cpuUs: user + system,
  };
}

function serveCluster() {
  const nodes = [];
  let failures = 0;
  process.on("disconnect", () => process.exit(0));
  serve({
    async start({ library, options, size }) {
      execFileSync("ip", ["link", "set", "lo", "up"]);
      const { createNode } = await import(library);
      for (let i = 0; i < size; i++) {
        const seeds = nodes.slice(0, 1).map(({ address }) => address);
        const place = { name: `node-${i}`, bind: "127.0.0.1:0", seeds };
        const node = createNode({ ...place, secret: SECRET, ...options });
        node.on("fail", () => failures++);
        await node.start();
        nodes.push(node);
      }
    },
    async measure({ seconds }) {
      const [before, startedAt, open] = [totals(), performance.now(), []];
      for (let i = 0; i < SAMPLES; i++) {
        await sleep((1000 * seconds) / SAMPLES);
        open.push(counter("snmp", "Tcp", "CurrEstab") / nodes.length);
      }
      const nodeSeconds = (nodes.length * (performance.now() - startedAt)) / 1000;
      if (failures > 0 || nodes.some((node) => node.members().length < nodes.length)) {
        throw new Error("the cluster was not complete and idle; run on a less busy machine");
      }
      const rates = Object.entries(totals()).map(([name, total]) => {
        return [name, (total - before[name]) / nodeSeconds];
      });
      return { ...Object.fromEntries(rates), connections: median(open).median };
    },
  });
}

async function compare() {
  const { values: args } = parseArgs({
    options: {
      nodes: { type: "string", default: "20" },
      rounds: { type: "string", default: "5" },
      "settle-seconds": { type: "string", default: "120" },
      seconds: { type: "string", default: "200" },
    },
  });
  const { installOld, PREVIOUS } = await import("../../checks/promises/baseline.mjs");
  const folder = mkdtempSync(join(tmpdir(), "hearsay-previous-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  await installOld(folder);
  const previous = pathToFileURL(join(folder, "node_modules/hearsay/dist/index.js")).href;
  const variants = [
    { title: "default", library: "hearsay" },
    { title: "without watches", library: "hearsay", options: { membership: { watches: false } } },
    { title: PREVIOUS, library: previous },
  ];
  const clusters = variants.map(() => []);
  printMachine();
  for (let round = 0; round < Number(args.rounds); round++) {
    for (const [i, variant] of variants.entries()) {
      const cluster = new Child(import.meta.filename, { hasOwnNetwork: true });
      await cluster.ask({ type: "start", size: Number(args.nodes), ...variant });
      clusters[i].push(cluster);
    }
  }
  await sleep(1000 * Number(args["settle-seconds"]));
  const question = { type: "measure", seconds: Number(args.seconds) };
  const results = await Promise.all(clusters.map((rounds) => askAll(rounds, question)));
  for (const cluster of clusters.flat()) cluster.end("SIGKILL");
  table(
    [
      `each of ${args.nodes} idle nodes`,
      ...variants.map(({ title }) => title),
      `ratio to ${PREVIOUS}`,
    ],
    Object.entries(ROWS).map(([field, title]) => {
      const figures = results.map((rounds) => rounds.map((round) => round[field]));
      const [ours, theirs] = [figures[0], figures.at(-1)].map((all) => median(all).median);
      return [title].concat(figures.map(spread), theirs > 0 ? (ours / theirs).toFixed(2) : "");
    }),
  );
}

if (isChild()) serveCluster();
else await compare();
