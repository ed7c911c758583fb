/**
 * `npm run coverage`: runs the tests that load the library's sources, and fails for each function that none of them calls.
 * Arguments go to vitest. `coverage/index.html` then shows lines and branches.
 * @module
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { root } from "../scripts/bootstrap.mjs";
import { Assertions, runsAs } from "./report.mjs";

/**
 * @typedef {{ name: string, decl: { start: { line: number } } }} Declared
 * @typedef {Record<string, { fnMap: Record<string, Declared>, f: Record<string, number> }>} Coverage
 *   Istanbul's format: by file, its functions and the numbers of their calls.
 */

const PROJECTS = ["library", "slow", "processes"];

/**
 * @param {Coverage} coverage
 * @returns {{ file: string, line: number, name: string, isCalled: boolean }[]}
 */
export function functionsOf(coverage) {
  return Object.entries(coverage).flatMap(([file, { fnMap, f: calls }]) =>
    Object.entries(fnMap).map(([id, { name, decl }]) => {
      return { file, line: decl.start.line, name, isCalled: (calls[id] ?? 0) > 0 };
    }),
  );
}

function main() {
  const report = join(root, "coverage", "coverage-final.json");
  rmSync(report, { force: true });
  const projects = PROJECTS.map((name) => `--project=${name}`);
  const args = ["scripts/test.mjs", "--coverage", ...projects, ...process.argv.slice(2)];
  // As in the gate: fixed seeds give the same list each time, and measured code misses bounds on time.
  const env = { ...process.env, HEARSAY_NIGHTLY: "" };
  const { status } = spawnSync(process.execPath, args, { cwd: root, env, stdio: "inherit" });
  const functions = existsSync(report) ? functionsOf(JSON.parse(readFileSync(report, "utf8"))) : [];
  const assertions = new Assertions();
  assertions.that(status === 0 && functions.length > 0, "the tests pass, and are measured");
  for (const { file, line, name, isCalled } of functions) {
    assertions.that(isCalled, `${relative(root, file)}:${line}  no test calls ${name}`);
  }
  assertions.conclude("coverage");
}

if (runsAs(import.meta.url)) main();
