/**
 * `npm run release -- VERSION` performs every step of a release except the upload
 * (docs/releasing.md). It sets the versions, dates the changelogs, builds, packs, tests the
 * tarballs, commits and tags. If a step fails, it restores every file.
 *
 * With `--tagged`, it packs a release that is already committed, and changes nothing else.
 * @module
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { install, root } from "./bootstrap.mjs";
import {
  dated,
  distTag,
  lastRelease,
  refusalOf,
  withRepository,
  withVersion,
} from "./versions.mjs";

/** The packages in upload order: each package comes after its dependencies. */
const PUBLISHED = ["hearsay", "lab", "agent", "adapters"].map((name) => `packages/${name}`);
/**
 * The files that may contain the current version. Changelogs and baselines are excluded, because
 * they refer to earlier versions.
 */
const VERSIONED = [
  "*package.json",
  "package-lock.json",
  "*.md",
  "deploy",
  ":!*CHANGELOG.md",
  ":!checks/promises",
];
const PACKS = "dist/release";

/** @type {Map<string, string>} The original contents of the files that have been changed. */
const originals = new Map();

const args = process.argv.slice(2);
const isTagged = args.includes("--tagged");
const [version = "", ...rest] = args.filter((arg) => arg !== "--tagged");
const tag = `v${version}`;

refuseOrGoOn();
install();
const packs = mkdtempSync(join(tmpdir(), "hearsay-packs-"));
process.on("exit", () => {
  restore();
  rmSync(packs, { recursive: true, force: true });
});
/** @type {import("node:child_process").ChildProcess | undefined} */
let running;
let isInterrupted = false;
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
  process.on(signal, () => {
    isInterrupted = true;
    running?.kill(signal);
  });
}

if (isTagged) nameRepository();
else setVersions();
await step("The build", "npm", "run", "build");
await step("The trial of the packs", process.execPath, "checks/packages/installs/packs.mjs", packs);
if (!isTagged) commitAndTag();
rmSync(join(root, PACKS), { recursive: true, force: true });
cpSync(packs, join(root, PACKS), { recursive: true });
printUpload();

function refuseOrGoOn() {
  if (version === "" || rest.length > 0) fail("Name one version: npm run release -- 1.2.3");
  const changelogs = PUBLISHED.map((folder) => read(`${folder}/CHANGELOG.md`));
  const refusal = isTagged ? undefined : refusalOf(version, changelogs);
  if (refusal !== undefined) fail(refusal);
  if (isTagged && changelogs.some((text) => lastRelease(text) !== version)) {
    fail(`This commit is not the release ${version}: make it with npm run release -- ${version}`);
  }
  const changes = git("status", "--porcelain");
  if (changes !== "") fail(`The working tree has changes: commit or remove them.\n${changes}`);
  if (isTagged) return;
  if (git("tag", "--list", tag) !== "") fail(`The tag ${tag} exists: choose another version.`);
  // If git does not know the user, fail here instead of after the build.
  git("var", "GIT_COMMITTER_IDENT");
}

function setVersions() {
  const from = JSON.parse(read("package.json")).version;
  for (const file of git("ls-files", "-z", "--", ...VERSIONED)
    .split("\0")
    .filter(Boolean)) {
    edit(file, (text) => withVersion(file, text, from, version));
  }
  const today = new Date().toISOString().slice(0, 10);
  for (const folder of PUBLISHED) {
    edit(`${folder}/CHANGELOG.md`, (text) => dated(text, version, today));
  }
}

function nameRepository() {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name } = process.env;
  if (!server || !name) return;
  for (const folder of PUBLISHED) {
    edit(`${folder}/package.json`, (text) => withRepository(text, `${server}/${name}`, folder));
  }
}

function commitAndTag() {
  const message = `Release ${version}`;
  // Name the paths, so that a failed commit leaves the index unchanged.
  git("commit", "--message", message, "--", ...originals.keys());
  // If tagging fails, undo the commit.
  process.prependOnceListener("exit", () => originals.size > 0 && git("reset", "--quiet", "HEAD~"));
  git("tag", "--annotate", "--message", message, tag);
  originals.clear();
}

function printUpload() {
  const files = readdirSync(packs);
  const uploads = PUBLISHED.map((folder) => {
    const { name } = JSON.parse(read(`${folder}/package.json`));
    const file = `${name.replace("@", "").replace("/", "-")}-${version}.tgz`;
    return `npm publish ./${PACKS}/${file} --access public --tag ${distTag(version)}`;
  });
  writeFileSync(join(root, PACKS, "upload.sh"), `set -e\n${uploads.join("\n")}\n`);
  const push = `To publish with provenance, push the tag:\n\n  git push --atomic origin HEAD ${tag}\n\n`;
  process.stdout.write(
    `\nRelease ${version} is ready: ${files.length} packs are in ${PACKS}. ${isTagged ? "" : push}` +
      `To upload from here (${PACKS}/upload.sh):\n\n  ${uploads.join("\n  ")}\n`,
  );
}

/**
 * @param {string} name
 * @param {string} program
 * @param {...string} line
 */
async function step(name, program, ...line) {
  running = spawn(program, line, { cwd: root, stdio: "inherit" });
  const [code] = await once(running, "exit");
  if (code === 0 && !isInterrupted) return;
  fail(`${name} ${isInterrupted ? "was interrupted" : "failed"}. The working tree is as it was.`);
}

/** @param {...string} line */
function git(...line) {
  const { status, stdout, stderr, error } = spawnSync("git", line, { cwd: root, encoding: "utf8" });
  if (status !== 0) fail(`git ${line[0]} failed: ${error?.message ?? stderr.trim()}`);
  return stdout.trimEnd();
}

/** @param {string} file */
function read(file) {
  return readFileSync(join(root, file), "utf8");
}

/**
 * @param {string} file
 * @param {(text: string) => string} change
 */
function edit(file, change) {
  const text = read(file);
  const changed = change(text);
  if (changed === text) return;
  originals.set(file, text);
  writeFileSync(join(root, file), changed);
}

function restore() {
  for (const [file, text] of originals) writeFileSync(join(root, file), text);
}

/**
 * @param {string} sentence
 * @returns {never}
 */
function fail(sentence) {
  process.stderr.write(`${sentence}\n`);
  process.exit(1);
}
