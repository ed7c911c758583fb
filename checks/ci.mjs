/**
 * The whole examination of a clone: no step is skipped because another failed. The log ends with the names of what failed, and
 * the sum: `N passed, N failed`. Run it: `npm run check` or `.ci/run` for the gate, `npm run test:nightly` for all in full.
 * Arguments select steps by name, as in `npm run test:nightly -- "slow tests" site`; `--list` prints the names. Run `npm test` first.
 *
 * Node built-ins only: the first step is what installs everything else.
 * @module
 */
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../scripts/bootstrap.mjs";
import { conclusion, cpuSecondsOf, sum, tally } from "./conclusion.mjs";
import { runsAs } from "./report.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./conclusion.mjs").Result} Result */

const tool = (/** @type {string} */ name) => join("node_modules", ".bin", name);

/** @type {(name: string, ...line: string[]) => Step} */
const check = (name, ...line) => ({ name, command: ["node", ...line], counts: true });

/** @type {(name: string, ...projects: string[]) => Step} */
const tests = (name, ...projects) => {
  const chosen = projects.length === 0 ? [] : ["--", ...projects.map((one) => `--project=${one}`)];
  return { name, command: ["npm", "test", ...chosen], counts: true, needsPassed: true };
};

/** It installs and builds, so it runs before all other steps. */
const first = tests("tests");

/**
 * They wait for the registry much of the time.
 * @type {readonly Step[]}
 */
const installs = [
  { name: "frameworks' versions", command: ["node", "checks/frameworks/sets.mjs"], counts: false },
  check("ways to install", "checks/installs/ways.mjs"),
];

const busy = tests("busy tests in real time", "interop-busy");
const realTime = tests("tests in real time", "interop", "processes");
const slow = tests("slow tests", "slow", "fuzz", "metered");

/**
 * They wait for real clusters most of the time.
 * @type {readonly Step[]}
 */
const clusters = [
  check("promises", "checks/promises/check.mjs"),
  check("guides", "checks/guides.mjs"),
  check("examples", "checks/examples.mjs"),
  check("frameworks", "checks/frameworks/check.mjs"),
];

/** @type {readonly Step[]} */
const sources = [
  { name: "typecheck", command: ["npm", "run", "typecheck"], counts: false },
  // A line for each problem, with its place.
  { name: "lint", command: [tool("oxlint"), "--deny-warnings", "--format=unix"], counts: false },
  { name: "format", command: [tool("oxfmt"), "--check"], counts: false },
  {
    name: "unused code",
    command: [tool("knip"), "--no-progress", "--no-config-hints"],
    counts: false,
  },
  check("typed examples", "checks/typed-examples.mjs"),
  check("documentation", "checks/documented.mjs"),
  check("api", "checks/api.mjs"),
  check("layers", "checks/layers.mjs"),
  check("names", "checks/names.mjs"),
  check("banned tokens", "checks/banned.mjs"),
  check("waits", "checks/waits.mjs"),
  check("local paths", "checks/local-paths.mjs"),
  { name: "links", command: ["lychee", "."], counts: false },
  { name: "workflows", command: ["actionlint", "-oneline"], counts: false },
  check("tarballs", "checks/tarballs.mjs"),
];

const nightlyTests = tests("nightly tests", "nightly");

/**
 * Only in the nightly run, because they fetch tools from registries.
 * @type {readonly Step[]}
 */
const otherTools = [
  check("installs", "checks/installs/check.mjs"),
  check("agent installs", "checks/installs/agent.mjs"),
  check("release", "checks/installs/release.mjs"),
  check("windows", "checks/windows.mjs"),
  check("site", "checks/site.mjs"),
];

/** It reads what the tests have recorded, so it runs last. */
const uncalled = check("uncalled functions", "checks/uncalled.mjs");

/** Runs its arguments, and writes the processor's time of all that they started to descriptor 3. */
const TIMED = '"$@" 3>&-; status=$?; times >&3; exit $status';

/**
 * Runs one step.
 * @param {Step} step
 * @param {(text: string) => void} show Gets the output as it comes.
 * @returns {Promise<Result>}
 */
function perform(step, show) {
  const started = performance.now();
  return new Promise((resolve) => {
    // No input, so that a step that asks a question fails and does not wait.
    const child = spawn("sh", ["-c", TIMED, step.name, ...step.command], {
      cwd: root,
      stdio: ["ignore", "pipe", "pipe", "pipe"],
    });
    let output = "";
    let times = "";
    const take = (/** @type {string} */ text) => {
      output += text;
      show(text);
    };
    const end = (/** @type {number | null} */ code) => {
      const seconds = (performance.now() - started) / 1000;
      resolve({ step, code, output, seconds, cpuSeconds: cpuSecondsOf(times) });
    };
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", take);
    child.stdio[3]?.on("data", (text) => (times += text));
    child.on("error", (error) => {
      take(`${error.message}\n`);
      end(null);
    });
    child.on("close", end);
  });
}

const print = (/** @type {string} */ text) => void process.stdout.write(text);
const title = (/** @type {Step} */ { name, command }) => `\n== ${name}: ${command.join(" ")}\n`;

/**
 * Runs steps while nothing else runs, and prints their output as it comes.
 * @param {readonly Step[]} steps
 */
async function alone(steps) {
  const results = [];
  for (const step of steps) {
    print(title(step));
    results.push(await perform(step, print));
  }
  return results;
}

/**
 * Runs a lane beside others, and prints the output of each step at its end.
 * @param {Iterable<Step>} steps
 */
async function beside(steps) {
  const results = [];
  for (const step of steps) {
    print(`-- ${step.name} begins\n`);
    const result = await perform(step, () => {});
    print(title(step) + result.output);
    results.push(result);
  }
  return results;
}

/**
 * Lowers a step's priority. At a niceness of 10, a worker of vitest can starve before it has started.
 * @param {Step} step
 * @returns {Step}
 */
function yielding(step) {
  return { ...step, command: ["nice", "-n", "5", ...step.command] };
}

/**
 * Gives all later steps a temporary folder.
 * @param {string} variable The environment variable that names it.
 */
function shareFolder(variable) {
  const folder = (process.env[variable] = mkdtempSync(join(tmpdir(), "hearsay-ci-")));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
}

/**
 * Real clusters and browsers have timeouts, so they must never wait for the processor. Only a few run at a time, and the steps that
 * only compute use the time that they leave.
 *
 *     first ─┬─ installs, side by side ── busy tests in real time ─┬─ tests in real time
 *            │                                                     └─ clusters
 *            └─ at a low priority: sources, slow tests
 */
async function runGate() {
  const results = await alone([first]);
  // For `pack` of packages.mjs. The build does not change from here on.
  shareFolder("GATE_PACKS");
  const waiting = async () => {
    const installed = await Promise.all(installs.map((step) => beside([step])));
    // With this variable, Node needs three times as long to start. No later step asks a registry.
    delete process.env["NODE_EXTRA_CA_CERTS"];
    const computed = await beside([busy]);
    const waited = await Promise.all([beside([realTime]), beside(clusters)]);
    return [...installed, computed, ...waited].flat();
  };
  const lanes = await Promise.all([waiting(), beside([...sources, slow].map(yielding))]);
  return [...results, ...lanes.flat()];
}

const GATE = [first, ...installs, busy, realTime, ...clusters, slow, ...sources];

/**
 * At night, the tests in real time have bounds on time, so nothing runs beside them.
 *
 *     first ── tests in real time ── nightly tests ─┬─ installs, busy tests, clusters, other tools ─┬─ uncalled
 *                                                   └─ at a low priority: sources, slow tests ──────┘
 */
async function runNightly() {
  // For `hasTurn` of gate.mjs.
  process.env["HEARSAY_TURNS"] ||= "one";
  shareFolder("HEARSAY_CALLS");
  const built = await alone([first]);
  shareFolder("GATE_PACKS");
  const timed = await alone([realTime, nightlyTests]);
  const lanes = await Promise.all([
    beside([...installs, busy, ...clusters, ...otherTools]),
    beside([...sources, slow].map(yielding)),
  ]);
  return [...built, ...timed, ...lanes.flat(), ...(await alone([uncalled]))];
}

const NIGHTLY = [...GATE, nightlyTests, ...otherTools, uncalled];

/**
 * Draws the seed of a nightly run, unless one is given, and prints it before and after the run.
 * @param {() => Promise<Result[]>} run
 */
async function withSeed(run) {
  const seed = (process.env["HEARSAY_NIGHTLY"] ||= String(randomInt(1, 1e9)));
  const again = `The seed of this run: HEARSAY_NIGHTLY=${seed}\n`;
  print(again);
  const results = await run();
  print(`\n${again}`);
  return results;
}

async function main() {
  const { values, positionals: asked } = parseArgs({
    options: { nightly: { type: "boolean" }, list: { type: "boolean" } },
    allowPositionals: true,
  });
  const all = values.nightly ? NIGHTLY : GATE;
  const names = all.map(({ name }) => name);
  if (values.list) return print(`${names.join("\n")}\n`);
  const unknown = asked.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new Error(`there is no step "${unknown}"; --list prints the names of the steps`);
  }
  const steps = all.filter(({ name }) => asked.includes(name));
  const runAll = values.nightly ? runNightly : runGate;
  const run = asked.length === 0 ? runAll : () => alone(steps);
  const results = await (values.nightly ? withSeed(run) : run());
  print(`\n${conclusion(results).join("\n")}\n`);
  process.exitCode = sum(results.map(tally)).failed === 0 ? 0 : 1;
}

if (runsAs(import.meta.url)) await main();
