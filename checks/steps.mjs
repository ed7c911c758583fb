/**
 * The steps of the gate and of the nightly run. `plans.mjs` puts them in order.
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
  return { name, command, counts: true, needsPassed: true, projects };
};

/** @type {(kinds: import("./conclusion.mjs").FileKind[], ...steps: Step[]) => Step[]} */
const ignoring = (ignores, ...steps) => steps.map((step) => Object.assign(step, { ignores }));

/**
 * The only build of the gate. In a fresh clone it has only the build tools, as `npm start` and an
 * install from git do. The type check then installs the other dependencies.
 */
export const build = [
  program("build", "node", "scripts/ensure.mjs", "bundles"),
  program("typecheck", "npm", "run", "typecheck"),
];

export const scans = [
  ...ignoring(
    ["page"],
    // A line for each problem, with its place.
    tool("lint", "oxlint", "--deny-warnings", "--format=unix"),
    tool("unused code", "knip", "--no-progress", "--no-config-hints"),
    check("layers", "checks/layers.mjs"),
    check("documentation", "checks/documented.mjs"),
    check("banned tokens", "checks/banned.mjs"),
    check("waits", "checks/waits.mjs"),
  ),
  ...ignoring(
    ["test"],
    check("typed examples", "checks/typed-examples.mjs"),
    check("api", "checks/api.mjs"),
  ),
  tool("format", "oxfmt", "--check"),
  check("local paths", "checks/local-paths.mjs"),
  program("links", "lychee", "."),
  ...ignoring(["page", "test"], program("workflows", "actionlint", "-oneline")),
];

/** The README's command. Without arguments, it runs these projects. */
export const quick = { ...tests("tests", "library", "checks"), command: ["npm", "test"] };
export const busy = tests("busy tests in real time", "interop-busy");
export const realTime = tests("tests in real time", "interop", "processes");
export const slow = tests("slow tests", "slow", "fuzz", "metered");
export const nightlyTests = tests("nightly tests", "nightly");

/** They wait for the registry much of the time. */
export const installs = [
  ...ignoring(
    ["page", "test"],
    program("frameworks' versions", "node", "checks/frameworks/sets.mjs"),
  ),
  ...ignoring(["test"], check("ways to install", "checks/installs/ways.mjs")),
];

/** They wait for real clusters most of the time. */
export const clusters = [
  ...ignoring(["page", "test"], check("promises", "checks/promises/check.mjs")),
  ...ignoring(
    ["test"],
    check("guides", "checks/guides.mjs"),
    check("examples", "checks/examples.mjs"),
  ),
  ...ignoring(["page", "test"], check("frameworks", "checks/frameworks/check.mjs")),
];

export const packs = ignoring(["test"], check("tarballs", "checks/tarballs.mjs"));

/** Only in the nightly run, because they fetch tools from registries. */
export const otherTools = [
  check("installs", "checks/installs/check.mjs"),
  check("agent installs", "checks/installs/agent.mjs"),
  check("release", "checks/installs/release.mjs"),
  check("windows", "checks/windows.mjs"),
  check("site", "checks/site.mjs"),
];

/** It reads what the tests have recorded, so it runs last. */
export const uncalled = check("uncalled functions", "checks/uncalled.mjs");

/** @type {readonly Step[]} */
export const GATE = [
  ...build,
  ...scans,
  quick,
  ...installs,
  busy,
  realTime,
  ...clusters,
  ...packs,
  slow,
];

/** @type {readonly Step[]} */
export const NIGHTLY = [...GATE, nightlyTests, ...otherTools, uncalled];
