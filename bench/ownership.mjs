/**
 * How long two nodes act for the same key, and how long none does, for each fault and each policy of a ring: median and worst of
 * simulated clusters of 5 and of 150 nodes.
 *
 *     npm run build && node bench/ownership.mjs [SEEDS_OF_5 [SEEDS_OF_150]] [--only=WORD] [--write]
 *
 * `--write` renews what was measured in docs/results/data/ownership.csv and in the table of docs/internals/rings.md. With 150 nodes a fault
 * takes minutes, so `--only` measures those with this word in their name.
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { FAULTS, measure, POLICIES } from "./ownership-trials.mjs";
import { quantile } from "./measure.mjs";

const CSV = new URL("../docs/results/data/ownership.csv", import.meta.url);
const PAGE = new URL("../docs/internals/rings.md", import.meta.url);
const SIZES = [5, 150];
const HEAD =
  "nodes,fault,policy,two_acted_median_s,two_acted_worst_s,none_acted_median_s,none_acted_worst_s";
/** Policies of one column, which differ little. */
const COLUMNS = [["all"], ["quorum", "majority", "oldest"], ["arbiter"], ["none"]];

/**
 * The lines of the CSV file for one fault.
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
 * The table of docs/internals/rings.md: the worst run at each size.
 * @param {readonly string[]} csv
 */
function tableOf(csv) {
  const rows = csv.map((line) => line.split(","));
  const names = COLUMNS.map((policies) => policies.map((policy) => `\`${policy}\``).join(", "));
  const heads = ["two act: `all`", "two act: others", ...names.map((name) => `none acts: ${name}`)];
  const lines = [[`seconds, ${SIZES.join(" / ")} nodes`, ...heads]];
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
 * The greatest value of some policies, at each size.
 * @param {readonly (readonly string[])[]} rows
 * @param {string} fault
 * @param {readonly string[]} policies
 * @param {number} column
 */
function worstOf(rows, fault, policies, column) {
  const some = rows.filter(([, of, policy = ""]) => of === fault && policies.includes(policy));
  return SIZES.map((size) => {
    const values = some.filter(([nodes]) => Number(nodes) === size).map((row) => row[column]);
    return values.length === 0 ? "·" : Math.max(...values.map(Number)).toFixed(1);
  }).join(" / ");
}

const args = process.argv.slice(2);
const counts = args.filter((each) => !each.startsWith("--")).map(Number);
const only = args.find((each) => each.startsWith("--only="))?.slice("--only=".length) ?? "";
const before = readFileSync(CSV, "utf8").split("\n");
const csv = [HEAD];
console.log(HEAD);
for (const [i, size] of SIZES.entries()) {
  const seeds = counts[i] ?? (i === 0 ? 5 : 1);
  for (const fault of Object.keys(FAULTS)) {
    const isKept = seeds === 0 || !fault.includes(only);
    const lines = isKept
      ? before.filter((line) => line.startsWith(`${size},${fault},`))
      : await measureFault(fault, size, seeds);
    if (!isKept) console.log(lines.join("\n"));
    csv.push(...lines);
  }
}
if (args.includes("--write")) {
  const table = tableOf(csv);
  writeFileSync(CSV, `${csv.join("\n")}\n`);
  const page = readFileSync(PAGE, "utf8");
  writeFileSync(PAGE, page.replace(/(?<=\n)\| seconds(?:.*\n\|)*.*\n/u, table));
}
