/**
 * The packed adapters install beside any version of a framework. Only the adapter of that framework refuses one that it cannot work
 * with. The frameworks are empty packages, so no registry is asked. Needs a build.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { pack } from "../packages.mjs";
import { describe, run } from "../../gate/programs.mjs";
import { Assertions } from "../../gate/report.mjs";
import { root } from "../../rules/sources.mjs";

const { peerDependenciesMeta } = JSON.parse(
  readFileSync(join(root, "packages/adapters/package.json"), "utf8"),
) as { peerDependenciesMeta: Record<string, unknown> };

/** No range but `*` takes a prerelease. */
const FRAMEWORKS: Record<string, string> = {
  ...Object.fromEntries(Object.keys(peerDependenciesMeta).map((name) => [name, "0.0.1-alpha.1"])),
  next: "15.6.0-canary.1",
  "node-cron": "3.0.3",
  moleculer: "0.13.13",
};

const timeoutMs = 600_000;
const work = mkdtempSync(join(tmpdir(), "hearsay-peers-"));
const project = join(work, "project");
const tarballs = new Map<string, string>();

function writePackage(folder: string, manifest: object): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  writeFileSync(join(folder, "index.js"), "");
}

async function emptyTarball(manifest: object): Promise<string> {
  const cwd = mkdtempSync(join(work, "empty-"));
  writePackage(join(cwd, "package"), manifest);
  const outcome = await run("tar", ["-czf", "empty.tgz", "package"], { cwd, timeoutMs });
  expect(outcome.code, describe(outcome)).toBe(0);
  return join(cwd, "empty.tgz");
}

function install(cwd: string, packages: Iterable<[name: string, tarball: string]>) {
  const dependencies = Array.from(packages, ([name, tarball]) => [name, `file:${tarball}`]);
  writePackage(cwd, { private: true, dependencies: Object.fromEntries(dependencies) });
  const flags = ["--offline", "--no-audit", "--no-fund", "--legacy-peer-deps=false"];
  const places = ["--prefix", cwd, "--cache", join(work, "cache")];
  // `npm run --silent` would pass its level on, and hide the errors that the tests read.
  return run("npm", ["install", "--loglevel=warn", ...flags, ...places], { cwd, timeoutMs });
}

/** For each subpath, `ok`, or the code and the message of the error. */
async function importAll(subpaths: readonly string[]): Promise<string[]> {
  const program = `for (const subpath of ${JSON.stringify(subpaths)}) {
    const said = import("@hearsay/adapters/" + subpath);
    console.log(await said.then(() => "ok", (error) => error.code + " " + error.message));
  }`;
  const args = ["--input-type=module", "--eval", program];
  const outcome = await run(process.execPath, args, { cwd: project, timeoutMs });
  expect(outcome.code, describe(outcome)).toBe(0);
  return outcome.stdout.trimEnd().split("\n");
}

beforeAll(async () => {
  for (const [name, version] of Object.entries(FRAMEWORKS)) {
    tarballs.set(name, await emptyTarball({ name, version }));
  }
  for (const folder of ["packages/hearsay", "packages/adapters"]) {
    const packed = await pack(folder, work, new Assertions());
    if (packed === null) throw new Error(`npm cannot pack ${folder}`);
    tarballs.set(packed.manifest.name, packed.tarball);
  }
});

afterAll(() => rmSync(work, { recursive: true, force: true }));

test("npm installs the adapters beside old frameworks, and only their own adapters refuse them", async () => {
  const outcome = await install(project, tarballs);
  expect(outcome.code, describe(outcome)).toBe(0);
  expect(outcome.stderr).not.toContain("ERESOLVE");
  expect(await importAll(["effect-cluster", "next", "node-cron"])).toEqual([
    "ok",
    expect.stringMatching(/^ERR_OPTION .* next 16\.0\.0 or later, .* has 15\.6\.0-canary\.1/u),
    expect.stringMatching(/^ERR_OPTION .* node-cron 4\.4\.0 or later, .* has 3\.0\.3/u),
  ]);

  // Version 4 of node-cron does not export its package.json.
  const modules = join(project, "node_modules");
  writePackage(join(modules, "node-cron"), { version: "4.3.0", exports: "./index.js" });
  writePackage(join(modules, "next"), { version: "16.10.0-canary.1" });
  expect(await importAll(["next", "node-cron"])).toEqual([
    "ok",
    expect.stringMatching(/^ERR_OPTION .* has 4\.3\.0/u),
  ]);
});

test("a range for an optional peer would fail that install", async () => {
  const strict = await emptyTarball({
    name: "strict",
    version: "1.0.0",
    peerDependencies: { next: ">=0.0.0" },
    peerDependenciesMeta: { next: { optional: true } },
  });
  const next = [...tarballs].filter(([name]) => name === "next");
  const outcome = await install(join(work, "strict"), [...next, ["strict", strict]]);
  expect(outcome.code).toBe(1);
  expect(outcome.stderr).toContain("ERESOLVE");
});
