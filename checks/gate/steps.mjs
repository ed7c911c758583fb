/**
 * The steps of all levels of checks. `plans.mjs` puts them in order.
 * @module
 */
import { join } from "node:path";

/** @typedef {import("./conclusion.mjs").Step} Step */

/** @type {(name: string, ...command: string[]) => Step} */
const program = (name, ...command) => ({ name, command, counts: false });

/** @type {(name: string, binary: string, ...args: string[]) => Step} */
const tool = (name, binary, ...args) =>
  program(name, join("node_modules", ".bin", binary), ...args);

/** @type {(name: string, ...line: string[]) => Step} */
const check = (name, ...line) => ({ name, command: ["node", ...line], counts: true });

/** @type {(name: string, ...projects: string[]) => Step} */
const tests = (name, ...projects) => {
  const command = ["npm", "test", "--", ...projects.map((one) => `--project=${one}`)];
  return { name, command, counts: true, needsPassed: true };
};

/** @type {(step: Step) => Step} */
const preparing = (step) => ({ ...step, prepares: true });

/** @type {(step: Step) => Step} */
const inOwnNetwork = (step) => ({ ...step, hasOwnNetwork: true });

/**
 * The gate builds only once, in these steps. In a fresh clone, the build runs with only the build
 * tools installed, as it does for `npm start` and for an install from git. The type check then
 * installs the other dependencies.
 */
export const build = [
  program("build", "node", "scripts/ensure.mjs", "bundles"),
  program("typecheck", "npm", "run", "typecheck"),
].map(preparing);

/** The scans that take only seconds and need no tools other than those from npm. */
export const quickScans = [
  // The unix format prints one line for each problem, with its location.
  tool("lint", "oxlint", "--deny-warnings", "--format=unix"),
  check("layers", "checks/rules/layers.mjs"),
  check("api", "checks/rules/api.mjs"),
  check("documentation", "checks/rules/documented.mjs"),
  check("banned tokens", "checks/rules/banned.mjs"),
  check("waits", "checks/rules/waits.mjs"),
  tool("format", "oxfmt", "--check"),
];

export const otherScans = [
  check("tarballs", "checks/packages/tarballs.mjs"),
  tool("unused code", "knip", "--no-progress", "--no-config-hints"),
  check("typed examples", "checks/packages/typed-examples.mjs"),
  check("local paths", "checks/rules/local-paths.mjs"),
  program("links", "lychee", "."),
  program("workflows", "actionlint", "-oneline"),
];

/** The quick tests, started with the same command as in the README. */
export const quick = { ...tests("tests"), command: ["npm", "test"] };
export const slow = tests("slow tests", "slow", "fuzz", "metered");

/**
 * @param {readonly string[]} files The test files. The step passes even if all their tests are
 * skipped.
 * @returns {Step}
 */
export function chosenTests(files) {
  return { name: "slow tests", command: ["npm", "test", "--", ...files], counts: true };
}

/** The steps that run real clusters. vitest gives each test file its own network namespace. */
export const realTime = [
  tests("tests with processes", "processes"),
  tests("interop tests", "interop", "drivers"),
  tests("busy tests in real time", "interop-busy"),
  inOwnNetwork(check("promises", "checks/promises/check.mjs")),
  check("ways to install", "checks/packages/installs/ways.mjs"),
];

/** The programs of the manual. The guides mostly wait, so both steps can share two cores. */
export const manual = [
  check("guides", "checks/packages/guides.mjs"),
  check("examples", "checks/packages/examples.mjs"),
].map(inOwnNetwork);

export const nightOnly = [
  tests("nightly tests", "nightly"),
  check("frameworks", "checks/packages/frameworks/check.mjs"),
  check("installs", "checks/packages/installs/check.mjs"),
  check("agent installs", "checks/packages/installs/agent.mjs"),
  check("release", "checks/packages/installs/release.mjs"),
  check("windows", "checks/packages/windows.mjs"),
  check("site", "checks/packages/site.mjs"),
];
