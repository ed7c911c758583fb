/**
 * The whole examination of a clone: no step is skipped because another failed. The log ends with the names of what failed, and
 * the sum: `N passed, N failed`. Run it: `npm run check` or `.ci/run`.
 *
 * Node built-ins only: the first step is what installs everything else.
 * @module
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { root } from "../scripts/bootstrap.mjs";
import { conclusion, sum, tally } from "./conclusion.mjs";
import { each } from "./programs.mjs";
import { runsAs } from "./report.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./conclusion.mjs").Result} Result */

const tool = (/** @type {string} */ name) => join("node_modules", ".bin", name);

/**
 * One after the other. The tests install, build, and need the whole machine: on a busy one, failure detectors suspect members that
 * are alive. The next two write what other steps read.
 * @type {readonly Step[]}
 */
const alone = [
  { name: "tests", command: ["npm", "test"], counts: true, needsPassed: true },
  { name: "slow tests", command: ["npm", "run", "test:slow"], counts: true, needsPassed: true },
  { name: "typecheck", command: ["npm", "run", "typecheck"], counts: false },
  { name: "build", command: ["npm", "run", "build"], counts: false },
];

/**
 * Two at a time, the longest first: they often wait for a registry, a browser or a cluster.
 * @type {readonly Step[]}
 */
const beside = [
  { name: "site", command: ["node", "checks/site.mjs"], counts: true },
  { name: "installs", command: ["node", "checks/installs/check.mjs"], counts: true },
  { name: "promises", command: ["node", "checks/promises/check.mjs"], counts: true },
  { name: "examples", command: ["node", "checks/examples.mjs"], counts: true },
  { name: "guides", command: ["node", "checks/guides.mjs"], counts: true },
  { name: "agent installs", command: ["node", "checks/installs/agent.mjs"], counts: true },
  { name: "tarballs", command: ["node", "checks/tarballs.mjs"], counts: true },
  {
    name: "unused code",
    command: [tool("knip"), "--no-progress", "--no-config-hints"],
    counts: false,
  },
  // A line for each problem, with its place.
  { name: "lint", command: [tool("oxlint"), "--deny-warnings", "--format=unix"], counts: false },
  { name: "documentation", command: ["node", "checks/documented.mjs"], counts: true },
  { name: "format", command: [tool("oxfmt"), "--check"], counts: false },
  { name: "layers", command: ["node", "checks/layers.mjs"], counts: true },
  { name: "names", command: ["node", "checks/names.mjs"], counts: true },
  { name: "banned tokens", command: ["node", "checks/banned.mjs"], counts: true },
  { name: "docs", command: ["node", "checks/docs.mjs"], counts: true },
];

/**
 * Runs one step.
 * @param {Step} step
 * @param {(text: string) => void} show Gets the output as it comes.
 * @returns {Promise<Result>}
 */
function perform(step, show) {
  const [program = "", ...args] = step.command;
  const started = performance.now();
  return new Promise((resolve) => {
    // No input, so that a step that asks a question fails and does not wait.
    const child = spawn(program, args, { cwd: root, stdio: ["ignore", "pipe", "pipe"] });
    let output = "";
    const take = (/** @type {string} */ text) => {
      output += text;
      show(text);
    };
    const end = (/** @type {number | null} */ code) => {
      resolve({ step, code, output, seconds: (performance.now() - started) / 1000 });
    };
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", take);
    child.on("error", (error) => {
      take(`${error.message}\n`);
      end(null);
    });
    child.on("close", end);
  });
}

async function main() {
  const print = (/** @type {string} */ text) => process.stdout.write(text);
  const title = (/** @type {Step} */ { name, command }) => `\n== ${name}: ${command.join(" ")}\n`;
  /** @type {Result[]} */
  const results = [];
  for (const step of alone) {
    print(title(step));
    results.push(await perform(step, print));
  }
  const others = await each(beside, 2, async (step) => {
    print(`-- ${step.name} begins\n`);
    const result = await perform(step, () => {});
    print(title(step) + result.output);
    return result;
  });
  results.push(...others);
  print(`\n${conclusion(results).join("\n")}\n`);
  process.exitCode = sum(results.map(tally)).failed === 0 ? 0 : 1;
}

if (runsAs(import.meta.url)) await main();
