/**
 * Runs the commands of docs/install.md exactly as written: with npm and pnpm, from git and from
 * tarballs. Each combination (a "way") installs into an empty project, which then runs the chat
 * example. The check needs the registry.
 *
 * Without arguments, as in the gate, it installs the existing build with npm and builds nothing. In
 * the nightly run, or when ways are named as in `node checks/packages/installs/ways.mjs npm-git
 * pnpm-packs`, it builds the last commit, either from git or in a fresh clone that first runs
 * `npm start`.
 * @module
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { hasTurn, isNightly, sized } from "../../../scripts/gate.mjs";
import { manifestOf } from "../packages.mjs";
import { describe, run } from "../../gate/programs.mjs";
import { Assertions, reportFigure } from "../../gate/report.mjs";
import { root } from "../../rules/sources.mjs";
import { checkChat } from "./chat.mjs";
import { Project } from "./project.mjs";
import { Service } from "./service.mjs";

const PNPM = isNightly ? "pnpm@latest" : "pnpm@12.31.0";
/** The gate tests only one way. Every nightly run covers each package manager and each source. */
const WAYS = [
  "npm-git",
  ...sized([], ["pnpm-packs"]),
  ...(hasTurn(6) ? ["npm-packs", "pnpm-git"] : []),
];
/** git.mjs runs this command. */
const LIBRARY_ALONE = "npm install --allow-git=root hearsay@$REPO";
/** Matches one package from each workspace that the build does not need. */
const TEST_TOOLS = /\b(?:vitest|playwright-core|express|moleculer|socket\.io-client|fast-check)\b/u;

const asked = process.argv.slice(2);
const assertions = new Assertions();
const work = mkdtempSync(join(tmpdir(), "hearsay-ways-"));
const clone = join(work, "clone");
const buildsAgain = isNightly || asked.length > 0;
const packs = join(clone, "dist", "packs");

/**
 * Returns the shell blocks of a page that install from git or from tarballs, keyed by way. Of
 * several blocks for one way, the last is used, because it installs all packages.
 * @param {string} page
 * @returns {Map<string, string>}
 */
function commandsOf(page) {
  const block = /^```sh\n(?<code>(?<manager>p?npm) [^`]*?\$(?<source>REPO|PACKS)[^`]*)```$/gmu;
  const matches = readFileSync(join(root, page), "utf8").matchAll(block);
  return new Map(
    Array.from(matches, ({ groups = {} }) => {
      const { code = "", manager, source } = groups;
      return [`${manager}-${source === "REPO" ? "git" : "packs"}`, code];
    }),
  );
}

/**
 * Rewrites the commands to save time. npm would build the same tarball for each use of the git
 * address, so the `npm pack` line runs first, and the other lines use its tarball.
 * @param {string} commands
 */
function packingOnce(commands) {
  const packing = /^npm pack .*$/mu.exec(commands)?.[0];
  if (packing === undefined) throw new Error(`no line starts with npm pack:\n${commands}`);
  const tarball = `file:hearsay-${manifestOf(root).version}.tgz`;
  return `${packing}\nREPO=${tarball}\n${commands.replace(packing, "")}`;
}

/** @param {string} folder A clone of the repository. */
async function checkDemo(folder) {
  const started = performance.now();
  const env = { ...process.env, npm_config_cache: join(work, "cache") };
  const demo = new Service(["npm", "start"], folder, env);
  const isUp = await Service.until([demo], () => demo.output.match(/ is up at /gu)?.length === 5);
  const seconds = Math.round((performance.now() - started) / 1000);
  await demo.stop("SIGTERM");
  assertions.that(isUp, "npm start shows five nodes", demo.output);
  if (folder === clone) reportFigure("npm start in a fresh clone", `${seconds} s`);
  const hint = await run("npx", ["hearsay", "--version"], { cwd: folder, env, timeoutMs: 600_000 });
  assertions.that(hint.code === 0, "the demo's hints work in the clone", describe(hint));
}

/** @returns {Promise<boolean>} Whether the clone has built its tarballs. */
async function checkFreshClone() {
  const project = new Project(work, assertions);
  if (!(await project.runs("git clones", ["git", "clone", "--quiet", root, clone]))) return false;
  await checkDemo(clone);
  const inClone = (/** @type {string} */ command) => ["sh", "-ec", `cd clone; ${command}`];
  const hasPacks = await project.runs("npm run packs succeeds", inClone("npm run packs"));
  const installed = readFileSync(join(clone, "node_modules", ".package-lock.json"), "utf8");
  checkNoTestTools("a fresh clone", Object.keys(JSON.parse(installed).packages).join("\n"));
  if (isNightly) {
    await project.runs("npm run build installs the rest", inClone("npm run build"));
    await project.runs("npm test passes after it", inClone("npm test -- root-package"));
  }
  return hasPacks;
}

/**
 * @param {string} way
 * @param {string} packages The names of the packages that were downloaded.
 */
function checkNoTestTools(way, packages) {
  const holds = packages.includes("typescript") && !TEST_TOOLS.test(packages);
  assertions.that(holds, `${way}: the compiler is downloaded, and no test tool`, packages);
}

/**
 * @param {string} way
 * @param {string} commands
 */
async function checkWay(way, commands) {
  const home = join(work, way);
  const project = new Project(join(home, "project"), assertions);
  const globals = [join(home, "npm", "bin"), join(home, "pnpm", "bin")];
  const pnpm = join(work, "tools", "node_modules", ".bin");
  const isGit = way.endsWith("git");
  // The environment confines global installs to the temporary folder.
  project.env = {
    ...process.env,
    // Given a folder, npm runs `prepare` and packs as it does for a git address, but the build is
    // already up to date.
    REPO: buildsAgain ? `git+file://${root}` : root,
    PACKS: packs,
    PATH: [...globals, pnpm, process.env["PATH"]].join(delimiter),
    PNPM_HOME: join(home, "pnpm"),
    npm_config_prefix: join(home, "npm"),
    ...(isGit && { npm_config_cache: join(home, "cache") }),
  };
  const script =
    way === "npm-git" && !hasTurn(5) && asked.length === 0 ? packingOnce(commands) : commands;
  if (!(await project.runs(`${way}: the commands succeed`, ["sh", "-ec", script]))) return;
  if (isGit && buildsAgain) {
    checkNoTestTools(way, (await project.run(["npm", "cache", "ls"])).stdout);
  }

  const agent = join(globals[way.startsWith("npm") ? 0 : 1] ?? "", "hearsay");
  const version = new RegExp(`^${manifestOf(root).version}$`, "mu");
  await project.runs(`${way}: the agent's command runs`, [agent, "--version"], version);
  project.write("handler.mjs", 'import { createHandler } from "@hearsay/agent/handler";\n');
  await project.runs(`${way}: the project has the handler`, [process.execPath, "handler.mjs"]);
  const add = way.startsWith("npm") ? ["npm", "install", "--allow-git=root"] : ["pnpm", "add"];
  await checkChat(project, way, add, assertions);
}

const chosen = asked.length > 0 ? asked : WAYS;
try {
  const documented = commandsOf("docs/install.md");
  for (const page of ["README.md", "docs/install.md"]) {
    const first = /^p?npm .*\$(?:REPO|PACKS).*$/mu.exec(
      readFileSync(join(root, page), "utf8"),
    )?.[0];
    assertions.that(first === LIBRARY_ALONE, `${page} leads with ${LIBRARY_ALONE}`, first);
  }
  const needsPacks = chosen.some((way) => way.endsWith("packs"));
  const needsPnpm = chosen.some((way) => way.startsWith("pnpm"));
  if (!buildsAgain) await checkDemo(root);
  // Nothing else runs while the fresh clone is tested, because its duration is reported.
  const isReady =
    (!needsPacks || (await checkFreshClone())) &&
    (!needsPnpm || (await new Project(join(work, "tools"), assertions).install([PNPM])));
  // Test one way at a time, so that a build never competes with the cluster of another way.
  for (const way of isReady ? chosen : []) {
    const commands = documented.get(way);
    assertions.that(commands !== undefined, `docs/install.md has the commands for ${way}`);
    if (commands !== undefined) await checkWay(way, commands);
  }
} finally {
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("ways to install");
