/**
 * Measures for how long two nodes act as the owner of the same key, and for how long no node does.
 * For each fault and each ring policy, it reports the median and the worst of several simulated
 * clusters.
 *
 *     npm run build && node bench/locks/ownership.mjs [seeds=3] [nodes=5] [--write]
 *
 * It prints CSV. `--write` also replaces the table in docs/protocols/rings.md. The number of nodes
 * must be a multiple of 5; with 150 nodes, each fault takes minutes.
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { FAULTS, measure, POLICIES } from "./ownership-trials.mjs";
import { quantile } from "../harness/measure.mjs";

const PAGE = new URL("../../docs/protocols/rings.md", import.meta.url);
const HEAD =
  "nodes,fault,policy,two_acted_median_s,two_acted_worst_s,none_acted_median_s,none_acted_worst_s";
/** The policies of each table column. Policies share a column if their results differ little. */
const COLUMNS = [["all"], ["quorum", "majority", "oldest"], ["arbiter"], ["none"]];

/**
 * Measures one fault, and returns its CSV lines.
 * @param {string} fault
 * @param {number} size
 * @param {number} seeds
 */
async function measureFault(fault, size, seeds) {
  /** @type {import("./ownership-trials.mjs").Durations[]} */
  const trials = [];
  for (let seed = 1; seed <= seeds; seed++) trials.push(await measure(fault, size, seed));
  return POLICIES.map((policy) => {
    const two = trials.map((durations) => durations[policy]?.twoMs ?? NaN);
    const none = trials.map((durations) => durations[policy]?.noneMs ?? NaN);
    return [size, fault, policy, ...spread(two), ...spread(none)].join(",");
  });
}

/** @param {readonly number[]} ms */
const spread = (ms) => [0.5, 1].map((q) => (quantile(ms, q) / 1000).toFixed(1));

/**
 * Builds the table for docs/protocols/rings.md, which shows the worst run of each fault.
 * @param {readonly string[]} csv
 */
function tableOf(csv) {
  const rows = csv.map((line) => line.split(","));
  const names = COLUMNS.map((policies) => policies.map((policy) => `\`${policy}\``).join(", "));
  const heads = ["two act: `all`", "two act: others", ...names.map((name) => `none acts: ${name}`)];
  const lines = [["seconds", ...heads]];
  lines.push(["---", ...heads.map(() => "--:")]);
  for (const fault of Object.keys(FAULTS)) {
    const two = [["all"], POLICIES.slice(1)].map((policies) => worstOf(rows, fault, policies, 4));
    if (/[1-9]/u.test(two[1] ?? "")) {
      throw new Error(`${fault}: two nodes acted in spite of a policy`);
    }
    lines.push([fault, ...two, ...COLUMNS.map((policies) => worstOf(rows, fault, policies, 6))]);
  }
  return lines.map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}

/**
 * Returns the greatest value in a column, among the rows of the given fault and policies.
 * @param {readonly (readonly string[])[]} rows
 * @param {string} fault
 * @param {readonly string[]} policies
 * @param {number} column
 */
function worstOf(rows, fault, policies, column) {
  const some = rows.filter(([, of, policy = ""]) => of === fault && policies.includes(policy));
  return Math.max(...some.map((row) => Number(row[column]))).toFixed(1);
}

const args = process.argv.slice(2);
const [runs = 3, clusterSize = 5] = args.filter((each) => !each.startsWith("--")).map(Number);
const measured = [];
console.log(HEAD);
for (const fault of Object.keys(FAULTS)) {
  const lines = await measureFault(fault, clusterSize, runs);
  console.log(lines.join("\n"));
  measured.push(...lines);
}
if (args.includes("--write")) {
  const page = readFileSync(PAGE, "utf8");
  writeFileSync(PAGE, page.replace(/(?<=\n)\| seconds(?:.*\n\|)*.*\n/u, tableOf(measured)));
}
