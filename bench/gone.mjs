/**
 * What members that are gone cost those that live, in the simulator: traffic, time and memory.
 *
 *     npm run build && node bench/gone.mjs [living=700] [gone=300] [hours=0.2]
 *
 * Two equal clusters take turns. In both, some members crash at the beginning. One cluster keeps them for a day, as nodes do by default;
 * the other forgets them after a minute. All figures are of the last ten minutes, when the dead have been gone for the given hours.
 * @module
 */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { Cluster } from "hearsay/sim";
import { digits, printMachine, table, variantAsked } from "./measure.mjs";

const WINDOW_MS = 600_000;
const FORGETFUL = { goneMs: 60_000, reconnectTimeoutMs: 60_000, forgottenMs: 60_000 };
/** Nodes that start in one second: what gossip can carry, so that no queue of news overflows. */
const JOINED_AT_ONCE = 10;

const asked = variantAsked();
if (asked === undefined) compare(...process.argv.slice(2).map(Number));
else console.log(JSON.stringify(measure(...asked.split(",").map(Number))));

function compare(living = 700, gone = 300, hours = 0.25) {
  printMachine();
  const [kept, forgotten] = [1, 0].map((keeps) => run([living, gone, hours, keeps].join(",")));
  const rows = Object.keys(kept).map((name) => {
    const ratio = kept[name] / forgotten[name];
    return [name, digits(forgotten[name]), digits(kept[name]), digits(ratio)];
  });
  const head = [`one of ${living} living nodes`, `${gone} forgotten`, `${gone} listed`, "ratio"];
  table(head, rows);
  const rowBytes = (1000 * (kept["heap, KB"] - forgotten["heap, KB"])) / gone;
  console.log(`A member that is gone takes ${Math.round(rowBytes)} bytes at each node.`);
}

function run(variant) {
  const args = ["--expose-gc", "--max-old-space-size=12000", fileURLToPath(import.meta.url)];
  const output = execFileSync(process.execPath, [...args, "--variant", variant]);
  return JSON.parse(output.toString());
}

function measure(living, gone, hours, keeps) {
  const { world } = form(living + gone, keeps === 1 ? {} : FORGETFUL);
  for (let i = 0; i < gone; i++) world.crash(`n${living + i}`);
  world.run(Math.max(0, hours * 3_600_000 - WINDOW_MS));
  globalThis.gc();
  const heap = process.memoryUsage().heapUsed;
  const before = { ...world.network.counts };
  const { steps } = world;
  const { user, system } = process.cpuUsage();
  world.run(WINDOW_MS);
  const spent = process.cpuUsage({ user, system });
  const per = (name) => (world.network.counts[name] - before[name]) / living / (WINDOW_MS / 1000);
  return {
    "packets per second": per("datagrams"),
    "bytes per second in packets": per("datagramBytes"),
    "inputs per second, streams too": (world.steps - steps) / living / (WINDOW_MS / 1000),
    "CPU, µs per second": (spent.user + spent.system) / living / (WINDOW_MS / 1000),
    "heap, KB": heap / living / 1000,
  };
}

function form(nodes, membership) {
  const network = { latencyMs: [1, 10] };
  const cluster = new Cluster({ seed: 1, keepEvents: false, membership, network });
  for (let i = 0; i < nodes; i++) {
    cluster.add(`n${i}`);
    // Each joins by one that is there already, so that no node is asked by all.
    if (i > 0) cluster.join(`n${i}`, [`n${Math.floor(i / 2)}`]);
    if (i % JOINED_AT_ONCE === 0) cluster.world.run(1000);
  }
  const isWhole = (name) => cluster.membership(name).aliveCount === nodes;
  while (!cluster.live.every(isWhole)) cluster.world.run(1000);
  return cluster;
}
