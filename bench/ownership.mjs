/**
 * How long two nodes act for the same key, and how long none does, for each fault and each policy of a ring: median and worst of many
 * simulated clusters.
 *
 *     npm run build && node bench/ownership.mjs [SEEDS] [--write]
 *
 * `--write` renews docs/results/data/ownership.csv and the table in docs/ownership.md.
 * @module
 */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { FAULTS, measure, POLICIES } from "./ownership-trials.mjs";
import { quantile } from "./measure.mjs";

const CSV = new URL("../docs/results/data/ownership.csv", import.meta.url);
const PAGE = new URL("../docs/ownership.md", import.meta.url);

/** @typedef {{ readonly fault: string, readonly policy: string, readonly two: number[], readonly none: number[] }} Row */

/** @param {number} seeds */
async function measureAll(seeds) {
  const faults = Object.keys(FAULTS);
  /** @type {Map<string, Row[]>} */
  const rows = new Map();
  const run = promisify(execFile);
  const worker = async () => {
    for (let fault = faults.shift(); fault !== undefined; fault = faults.shift()) {
      const args = [fileURLToPath(import.meta.url), "--fault", fault, String(seeds)];
      const { stdout } = await run(process.execPath, args);
      rows.set(fault, JSON.parse(stdout));
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
  return Object.keys(FAULTS).flatMap((fault) => rows.get(fault) ?? []);
}

/**
 * @param {string} fault
 * @param {number} seeds
 */
async function measureFault(fault, seeds) {
  /** @type {Row[]} */
  const rows = Object.keys(POLICIES).map((policy) => ({ fault, policy, two: [], none: [] }));
  for (let seed = 1; seed <= seeds; seed++) {
    const durations = await measure(fault, seed);
    for (const { policy, two, none } of rows) {
      const { twoMs = 0, noneMs = 0 } = durations[policy] ?? {};
      two.push(twoMs / 1000);
      none.push(noneMs / 1000);
    }
  }
  return rows;
}

/** @param {readonly number[]} seconds */
const spread = (seconds) => [0.5, 1].map((q) => quantile(seconds, q).toFixed(1));

/** @param {readonly Row[]} rows */
function csvOf(rows) {
  const lines = rows.map(({ fault, policy, two, none }) => {
    return [fault, policy, ...spread(two), ...spread(none)].join(",");
  });
  const head =
    "fault,policy,two_acted_median_s,two_acted_worst_s,none_acted_median_s,none_acted_worst_s";
  return `${[head, ...lines].join("\n")}\n`;
}

/** Policies of one column, which differ by tenths of a second. */
const COLUMNS = [["all"], ["quorum: 3", "majority", "oldest"], ["none"]];

/**
 * The table of docs/ownership.md: median and worst.
 * @param {string} csv
 */
function tableOf(csv) {
  const rows = csv.split("\n").map((line) => line.split(","));
  const names = COLUMNS.map((policies) => policies.map((policy) => `\`${policy}\``).join(", "));
  const lines = [["seconds", "two act: `all`", ...names.map((name) => `none acts: ${name}`)]];
  lines.push(["---", "--:", ...names.map(() => "--:")]);
  for (const fault of Object.keys(FAULTS)) {
    const [two = "", ...others] = COLUMNS.map((policies) => worstOf(rows, fault, policies, 2));
    if (others.some((cell) => cell !== "0.0/0.0")) {
      throw new Error(
        `${fault}: two nodes acted in spite of a policy, and the page says they never do`,
      );
    }
    lines.push([fault, two, ...COLUMNS.map((policies) => worstOf(rows, fault, policies, 4))]);
  }
  return lines.map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}

/**
 * The greatest median and the greatest worst value of some policies.
 * @param {readonly (readonly string[])[]} rows
 * @param {string} fault
 * @param {readonly string[]} policies
 * @param {number} column
 */
function worstOf(rows, fault, policies, column) {
  const some = rows.filter(([of, policy = ""]) => of === fault && policies.includes(policy));
  return [0, 1]
    .map((i) => Math.max(...some.map((row) => Number(row[column + i]))).toFixed(1))
    .join("/");
}

const args = process.argv.slice(2);
if (args[0] === "--fault") {
  const [, fault = "", seeds] = args;
  console.log(JSON.stringify(await measureFault(fault, Number(seeds))));
} else {
  const csv = csvOf(await measureAll(Number(args.find((each) => each !== "--write") ?? 5)));
  console.log(csv);
  if (args.includes("--write")) {
    writeFileSync(CSV, csv);
    const page = readFileSync(PAGE, "utf8");
    writeFileSync(PAGE, page.replace(/(?<=\n)\| seconds(?:.*\n\|)*.*\n/u, tableOf(csv)));
  }
}
