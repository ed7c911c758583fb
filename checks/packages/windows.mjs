/**
 * Installs the tarballs in a new project, and runs `windows-scenarios.mjs` there with the Windows
 * build of Node.js under Wine.
 *
 * It needs a build, Wine 10 or later, and the path of `node.exe` in `WINDOWS_NODE`. If the system
 * has no such Wine, `WINE_ROOT` names a folder with a Debian installation that has it, and
 * bubblewrap runs Wine from there. `.ci/run --nightly windows` installs all of these and runs this
 * check. The tarballs are built on Linux.
 * @module
 */
import { spawnSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { guideBlocks } from "./guides.mjs";
import { pack, place } from "./packages.mjs";
import { Assertions } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

const TIMEOUT_MS = 300_000;

const node = process.env["WINDOWS_NODE"] ?? "";
if (!existsSync(node)) {
  throw new Error(
    `WINDOWS_NODE is "${node}"; set it to the path of node.exe, or run .ci/run --nightly windows`,
  );
}

const assertions = new Assertions();
const work = mkdtempSync(join(tmpdir(), "hearsay-windows-"));
// Many home folders on Windows have a space in their name.
const project = join(work, "My Project");
const env = {
  PATH: process.env["PATH"],
  HOME: work,
  WINEPREFIX: join(work, "wine"),
  WINEDEBUG: "-all",
  // Otherwise, Wine offers to download Mono and Gecko.
  WINEDLLOVERRIDES: "mscoree,mshtml=",
};

/**
 * Runs a program of Wine: from `WINE_ROOT` if that is set, and otherwise from the system.
 * @param {string} program
 * @param {string[]} args
 * @param {import("node:child_process").SpawnSyncOptions} [options]
 */
function run(program, args, options) {
  const debian = process.env["WINE_ROOT"];
  if (debian) {
    // Only the programs and their libraries are replaced, so that the project keeps its path.
    const replace = (/** @type {string} */ path) => ["--ro-bind", join(debian, path), path];
    const mounts = ["--dev-bind", "/", "/", ...replace("/usr"), ...replace("/etc/alternatives")];
    args = [...mounts, program, ...args];
    program = "bwrap";
  }
  return spawnSync(program, args, { env, timeout: TIMEOUT_MS, ...options });
}

/**
 * Asserts that a Windows program exits with status 0.
 * @param {string} claim
 * @param {string[]} args
 */
function succeeds(claim, ...args) {
  // Under Wine, Node.js can write to a file, but not to a Linux pipe.
  const path = join(work, "output");
  const file = openSync(path, "w");
  const { status, error } = run("wine", args, { cwd: project, stdio: ["ignore", file, file] });
  closeSync(file);
  assertions.that(
    status === 0,
    claim,
    `${error ?? `exit status ${status}`}\n${readFileSync(path, "utf8")}`,
  );
}

try {
  for (const folder of ["packages/hearsay", "packages/agent"]) {
    const packed = await pack(folder, work, assertions);
    if (packed !== null) await place(packed.tarball, project);
  }
  const blocks = guideBlocks(readFileSync(join(root, "README.md"), "utf8"));
  writeFileSync(join(project, "readme.json"), JSON.stringify(blocks));
  writeFileSync(join(project, "package.json"), "{}");

  const scenarios = join(root, "checks", "packages", "windows-scenarios.mjs");
  succeeds("the README's commands work in cmd", node, scenarios, "readme");
  succeeds("the demo runs to its end", node, scenarios, "demo");
  succeeds("a job and its data survive a crash", node, scenarios, "failover");
} finally {
  // Only the processes of this check's WINEPREFIX are stopped.
  for (const flag of ["--kill", "--wait"]) run("wineserver", [flag]);
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("windows");
