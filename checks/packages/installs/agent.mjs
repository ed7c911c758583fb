/**
 * Installs the `hearsay` command as users do, from the tarballs of `npm pack`, and runs it with and
 * without its optional package.
 *
 * The check needs a build, and the registry for the dependencies of `@hearsay/lab`. Usage:
 * `node checks/packages/installs/agent.mjs`.
 * @module
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestProcess } from "../../../packages/terminal/src/test/test-process.ts";
import { pack } from "../packages.mjs";
import { describe, run } from "../../gate/programs.mjs";
import { Assertions } from "../../gate/report.mjs";
import { slugOf } from "../../rules/slugs.mjs";
import { root } from "../../rules/sources.mjs";

/**
 * @typedef {import("../packages.mjs").Packed} Packed
 * @typedef {{ library: Packed, lab: Packed, agent: Packed, adapters: Packed }} Packages
 */

const minute = 60_000;
const LAB_COMMANDS = ["sim", "papers", "experiment", "replay"];
const INSTALL = ["install", "--no-audit", "--no-fund", "--prefer-offline"];
const PACKS = "CLONE/dist/packs/*.tgz";
/** The dependencies that only `@hearsay/lab` needs. */
const OF_THE_LAB = new Set(["bullmq", "ioredis", "piscina", "uplot"]);

/** @type {(packages: Packages) => string[]} The tarballs that the glob in `PACKS` would match. */
const tarballsOf = (packages) =>
  Object.values(packages)
    .map(({ tarball }) => tarball)
    .toSorted();

async function main() {
  const assertions = new Assertions();
  const work = mkdtempSync(join(tmpdir(), "hearsay-agent-"));
  try {
    const library = await pack("packages/hearsay", work, assertions);
    const lab = await pack("packages/lab", work, assertions);
    const agent = await pack("packages/agent", work, assertions);
    const adapters = await pack("packages/adapters", work, assertions);
    if (library === null || lab === null || agent === null || adapters === null) return;
    const packages = { library, lab, agent, adapters };
    checkContents(packages, assertions);
    await checkWhole(join(work, "whole"), packages, assertions);
    await checkWithoutLab(join(work, "without-lab"), packages, assertions);
    await checkGlobal(join(work, "global"), packages, assertions);
  } finally {
    rmSync(work, { recursive: true, force: true });
    assertions.conclude("agent installs");
  }
}

/**
 * @param {Packages} packages
 * @param {Assertions} assertions
 */
function checkContents({ library, lab, agent }, assertions) {
  const names = [library, lab, agent].map(({ manifest }) => manifest.name);
  for (const { folder, manifest, files } of [library, lab, agent]) {
    const text = readFileSync(join(root, folder, "README.md"), "utf8");
    const broken = brokenLinks(text, names);
    assertions.that(
      broken.length === 0,
      `links in the README of ${manifest.name} work on the npm page`,
      broken.join("\n"),
    );
    const tools = files.filter((file) => /(?:^|\/)(?:test|bench)(?:\/|\.)/u.test(file));
    assertions.that(tools.length === 0, `${manifest.name} ships no tests or benches`, `${tools}`);
  }
  for (const { manifest } of [library, agent]) {
    const needed = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });
    const strangers = needed.filter((name) => OF_THE_LAB.has(name));
    assertions.that(strangers.length === 0, `${manifest.name} needs nothing of the laboratory's`);
  }
}

/**
 * Finds the links that would not work on npm. The npm page shows only the README, so a link must be
 * an absolute URL or point to a heading on the same page.
 * @param {string} markdown
 * @param {readonly string[]} ours The names of the packages that are published together.
 * @returns {string[]}
 */
export function brokenLinks(markdown, ours) {
  const headings = new Set(
    [...markdown.matchAll(/^#+ +(?<title>.+)$/gmu)].map(({ groups }) =>
      slugOf(groups?.["title"] ?? ""),
    ),
  );
  const links = markdown.matchAll(/\]\((?<inline>[^)\s]+)[^)]*\)|^\[[^\]]+\]: *(?<below>\S+)/gmu);
  return [...links].flatMap(({ groups }) => {
    const link = groups?.["inline"] ?? groups?.["below"] ?? "";
    if (link.startsWith("#")) return headings.has(link.slice(1)) ? [] : [`${link}: no heading`];
    if (!link.startsWith("https://")) return [`${link}: is not in what the page shows`];
    const name = /^https:\/\/www\.npmjs\.com\/package\/(?<name>[^#?]+)/u.exec(link)?.groups?.[
      "name"
    ];
    if (name?.includes("hearsay") && !ours.includes(name)) return [`${link}: no package of ours`];
    return [];
  });
}

/**
 * Creates a project that depends on the packages in `asked`. Until our packages are in the
 * registry, their names resolve to local tarballs.
 * @param {string} folder
 * @param {Packages} packages
 * @param {...Packed} asked
 */
function createProject(folder, { library, lab, agent }, ...asked) {
  mkdirSync(folder, { recursive: true });
  const file = (/** @type {Packed} */ { manifest, tarball }) => [manifest.name, `file:${tarball}`];
  const others = [library, lab, agent].filter((packed) => !asked.includes(packed));
  const manifest = {
    private: true,
    dependencies: Object.fromEntries(asked.map(file)),
    overrides: Object.fromEntries(others.map(file)),
  };
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
}

/**
 * @param {string} folder
 * @param {Packages} packages
 * @param {Assertions} assertions
 */
async function checkWhole(folder, packages, assertions) {
  createProject(folder, packages, packages.agent);
  const installed = await run("npm", INSTALL, { cwd: folder, timeoutMs: 5 * minute });
  assertions.that(installed.code === 0, "the agent installs", describe(installed));
  if (installed.code !== 0) return;
  const optional = ["bullmq", "ioredis"].filter((name) =>
    existsSync(join(folder, "node_modules", name)),
  );
  assertions.that(optional.length === 0, "a plain install brings no client of Redis");
  const bin = join(folder, "node_modules", ".bin");
  await checkAgent(bin, packages, assertions);
  for (const line of [
    ["sim", "campaign", "--seeds", "2", "--nodes", "2..4", "--workers", "2"],
    ["papers", "--help"],
    ["experiment", "swim", "--n", "4", "--runs", "1"],
    ["replay", "--help"],
  ]) {
    const outcome = await hearsay(bin, ...line);
    const claim = `after a plain install, hearsay ${line.join(" ")} works`;
    assertions.that(outcome.code === 0 && outcome.stdout !== "", claim, describe(outcome));
  }
}

/**
 * @param {string} folder
 * @param {Packages} packages
 * @param {Assertions} assertions
 */
async function checkWithoutLab(folder, packages, assertions) {
  createProject(folder, packages, packages.agent);
  const omitting = [...INSTALL, "--omit=optional"];
  const installed = await run("npm", omitting, { cwd: folder, timeoutMs: 5 * minute });
  assertions.that(installed.code === 0, "the agent installs alone", describe(installed));
  if (installed.code !== 0) return;
  const bin = join(folder, "node_modules", ".bin");
  await checkAgent(bin, packages, assertions);
  await checkRefusals(bin, `npm install ${PACKS}`, assertions);

  // Install the tarballs, as the error message recommends.
  await run("npm", ["pkg", "delete", "overrides"], { cwd: folder, timeoutMs: minute });
  const added = await run("npm", [...INSTALL, ...tarballsOf(packages)], {
    cwd: folder,
    timeoutMs: 5 * minute,
  });
  const help = await hearsay(bin, "sim", "--help");
  assertions.that(
    added.code === 0 && help.code === 0,
    "hearsay sim works once the laboratory is installed",
    describe(added) + describe(help),
  );
}

/**
 * @param {string} prefix
 * @param {Packages} packages
 * @param {Assertions} assertions
 */
async function checkGlobal(prefix, packages, assertions) {
  mkdirSync(prefix);
  const install = [...INSTALL, "--global", "--prefix", prefix];
  const options = { cwd: prefix, timeoutMs: 5 * minute };
  const installed = await run(
    "npm",
    [...install, "--omit=optional", packages.agent.tarball],
    options,
  );
  assertions.that(installed.code === 0, "the agent installs globally", describe(installed));
  if (installed.code !== 0) return;
  const bin = join(prefix, "bin");
  await checkAgent(bin, packages, assertions);
  await checkRefusals(bin, `npm install --global ${PACKS}`, assertions);

  const added = await run("npm", [...install, ...tarballsOf(packages)], options);
  const help = await hearsay(bin, "sim", "--help");
  assertions.that(
    added.code === 0 && help.code === 0,
    "hearsay sim works once the laboratory is installed globally",
    describe(added) + describe(help),
  );
}

/**
 * @param {string} bin
 * @param {string} cure
 * @param {Assertions} assertions
 */
async function checkRefusals(bin, cure, assertions) {
  const help = await hearsay(bin, "--help");
  for (const command of LAB_COMMANDS) {
    const outcome = await hearsay(bin, command, "x");
    assertions.that(
      outcome.code === 1 &&
        /^hearsay: [^\n]+\n$/u.test(outcome.stderr) &&
        outcome.stderr.endsWith(`: ${cure}\n`),
      `without the laboratory, hearsay ${command} says: ${cure}`,
      describe(outcome),
    );
    assertions.that(help.stdout.includes(`\n  ${command} `), `and the help lists ${command}`);
  }
}

/**
 * Starts an agent, and queries it with `hearsay members`.
 * @param {string} bin
 * @param {Pick<Packages, "agent">} packages
 * @param {Assertions} assertions
 */
export async function checkAgent(bin, { agent }, assertions) {
  const version = await hearsay(bin, "--version");
  const isRight = version.stdout === `${agent.manifest.version}\n`;
  assertions.that(isRight, "the installed command prints its version", describe(version));
  const options = ["--name", "a", "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-json"];
  const running = new TestProcess([join(bin, "hearsay"), "agent", ...options]);
  try {
    const { http } = JSON.parse(await running.firstLine());
    const members = await hearsay(bin, "members", "--http", http);
    assertions.that(members.code === 0, "an installed agent answers", describe(members));
  } catch (error) {
    assertions.that(false, "an installed agent starts", String(error));
  }
  await running.stop("SIGTERM");
}

/**
 * @param {string} bin
 * @param {...string} args
 */
function hearsay(bin, ...args) {
  return run(join(bin, "hearsay"), args, { cwd: tmpdir(), timeoutMs: 2 * minute });
}

if (import.meta.main) await main();
