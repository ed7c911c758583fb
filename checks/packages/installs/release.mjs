/**
 * Promise: a release takes one command, and a failed release leaves the working tree unchanged.
 *
 * The check makes a release in a clone of the last commit, and uploads nothing. It needs the
 * registry. Usage: `node checks/packages/installs/release.mjs`.
 * @module
 */
import {
  appendFileSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { publishedFolders } from "../packages.mjs";
import { describe, run } from "../../gate/programs.mjs";
import { Assertions } from "../../gate/report.mjs";
import { root } from "../../rules/sources.mjs";

const VERSION = "99.0.0";
const assertions = new Assertions();
const clone = mkdtempSync(join(tmpdir(), "hearsay-release-"));
const env = { ...process.env, GITHUB_SERVER_URL: "https://example.org", GITHUB_REPOSITORY: "a/b" };
const options = { cwd: clone, env, timeoutMs: 20 * 60_000 };

/** @type {(program: string, ...args: string[]) => Promise<string>} */
async function must(program, ...args) {
  const outcome = await run(program, args, options);
  if (outcome.code !== 0) throw new Error(`${program} ${args.join(" ")}: ${describe(outcome)}`);
  return outcome.stdout.trim();
}

/** Describes the state of the clone: the current commit, its tags, and all uncommitted changes. */
async function state() {
  const commit = await must("git", "log", "-1", "--decorate", "--oneline");
  return commit + (await must("git", "status", "--porcelain"));
}

/** @type {(claim: string, code: number, said: RegExp, ...args: string[]) => Promise<void>} */
async function changesNothing(claim, code, said, ...args) {
  const before = await state();
  const outcome = await run("npm", ["run", "release", "--", ...args], options);
  const holds = outcome.code === code && said.test(outcome.stdout + outcome.stderr);
  assertions.that(holds, claim, describe(outcome));
  assertions.that((await state()) === before, `${claim}, and the tree is as it was`, await state());
}

async function checkFailures() {
  await changesNothing("a bad version is refused", 1, /must look like/u, "v1");
  await changesNothing(
    "only a release is packed anew",
    1,
    /is not the release/u,
    VERSION,
    "--tagged",
  );
  writeFileSync(join(clone, "README.md"), '```js run\nthrow new Error("planted");\n```\n');
  await changesNothing("a dirty tree is refused", 1, /has changes/u, VERSION);
  await must("git", "commit", "--all", "--message", "Break the README");
  await changesNothing("a broken README fails", 1, /planted[^]*packs failed/u, VERSION);
  await must("git", "reset", "--hard", "HEAD~");
}

async function checkRelease() {
  const said = await must("npm", "run", "release", "--", VERSION);
  const packs = readdirSync(join(clone, "dist/release")).filter((file) => file.endsWith(".tgz"));
  assertions.that(
    packs.length === publishedFolders().length &&
      packs.every((file) => said.includes(`npm publish ./dist/release/${file} `)),
    "each published package has a pack and a command for its upload",
    said,
  );
  const tag = await must("git", "describe", "--dirty");
  assertions.that(tag === `v${VERSION}`, "the release is committed and tagged", tag);
  const library = `dist/release/hearsay-${VERSION}.tgz`;
  const changelog = await must("tar", "-xzOf", library, "package/CHANGELOG.md");
  assertions.that(changelog.includes(`## ${VERSION}, 20`), "the packed changelog has the date");

  // This runs `npm ci` again, which refuses a lock file that does not match the manifests.
  await changesNothing("the workflow's command packs", 0, /is ready/u, VERSION, "--tagged");
  const { repository } = JSON.parse(await must("tar", "-xzOf", library, "package/package.json"));
  assertions.that(
    repository?.url === "git+https://example.org/a/b.git",
    "and names the repository",
  );
  await changesNothing("a version is released once", 1, /above the last release/u, VERSION);
}

try {
  await must("git", "clone", "--quiet", "--no-tags", root, ".");
  appendFileSync(join(clone, ".git/config"), "[user]\nname = Test\nemail = test@example.org\n");
  // Add a "Not yet released" section, because no changelog has one right after a release.
  const file = join(clone, "packages/hearsay/CHANGELOG.md");
  writeFileSync(file, readFileSync(file, "utf8").replace(/^## .*/mu, "## Not yet released"));
  await must("git", "commit", "--all", "--allow-empty", "--message", "Open the changelog");
  await checkFailures();
  await checkRelease();
} catch (error) {
  assertions.that(false, "the release runs to its end", String(error));
} finally {
  rmSync(clone, { recursive: true, force: true });
}
assertions.conclude("release");
