/**
 * Measures how well network coordinates estimate round-trip times, in simulated clusters.
 *
 *     npm run build
 *     node bench/membership/coordinates.mjs [nodes=60] [minutes=15] [--matrix FILE]
 *
 * The file is a matrix of round-trip times in ms, with one line and one column for each host. Hosts
 * are left out if a time between them is missing. Without a file, the hosts lie on a plane, and
 * each host has an access link with its own latency.
 * @module
 */
import { readFileSync } from "node:fs";
import { VirtualCluster } from "hearsay/sim";
import { option } from "../harness/children.mjs";
import { digits, printMachine, quantile, table } from "../harness/measure.mjs";

const args = process.argv.slice(2);
const file = option(args, "matrix", "");
const [wanted = 60, minutes = 15] = args.map(Number);

async function measure() {
  const truth = choose(file === "" ? planeOf(wanted) : read(file));
  const latencyMatrixMs = truth.map((row) => row.map((ms) => ms / 2));
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMatrixMs } });
  const nodes = await cluster.form(
    truth.map((_, i) => `n${i}`),
    { serf: { coordinates: true } },
  );
  const rows = [];
  for (let minute = 1; minute <= minutes; minute++) {
    await cluster.sleep("1m");
    if (minute === 1 || minute % 5 === 0) rows.push([`${minute}`, ...errorsOf(nodes, truth)]);
  }
  printMachine();
  table(["minutes", "pairs", "median error %", "p90 %"], rows);
}

/**
 * Computes the relative error of the estimate for every pair of members, as seen by the first node.
 */
function errorsOf([observer, ...others], truth) {
  const errors = [];
  for (const [i, { name }] of others.entries()) {
    for (const [j, other] of others.entries()) {
      if (j <= i || !isKnown(observer, name) || !isKnown(observer, other.name)) continue;
      const actual = truth[i + 1][j + 1];
      errors.push(Math.abs(observer.serf.rtt(name, other.name) - actual) / actual);
    }
  }
  return [`${errors.length}`, ...[0.5, 0.9].map((q) => digits(100 * quantile(errors, q)))];
}

const isKnown = (observer, name) => observer.serf.coordinateOf(name) !== undefined;

const read = (path) => {
  const lines = readFileSync(path, "utf8").trim().split("\n");
  return lines.map((line) =>
    line
      .trim()
      .split(/[\s,]+/u)
      .map(Number),
  );
};

/**
 * Chooses up to `wanted` hosts that all have a round-trip time to each other, and makes their
 * matrix symmetric.
 */
function choose(matrix) {
  const chosen = [];
  for (let i = 0; i < matrix.length && chosen.length < wanted; i++) {
    if (chosen.every((j) => matrix[i][j] > 0 && matrix[j][i] > 0)) chosen.push(i);
  }
  return chosen.map((i) => chosen.map((j) => (i === j ? 0 : (matrix[i][j] + matrix[j][i]) / 2)));
}

function planeOf(count) {
  const part = (i, step) => (i * step) % 1;
  const hosts = Array.from({ length: count }, (_, i) => {
    return { x: 80 * part(i, 0.618), y: 40 * part(i, 0.755), access: 1 + 10 * part(i, 0.57) };
  });
  return hosts.map((a) => hosts.map((b) => Math.hypot(a.x - b.x, a.y - b.y) + a.access + b.access));
}

await measure();
