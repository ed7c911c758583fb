/**
 * Runs the test suites of other projects against our adapters. It needs a build, access to the npm
 * registry, and a checkout of the other project:
 *
 *     node checks/gate/suites/run.mjs                lists the suites and their repositories
 *     node checks/gate/suites/run.mjs moleculer ../moleculer
 *
 * The tests are copied into a temporary folder. There, their imports from their own project resolve
 * to its published packages, and the project's Redis or in-memory adapter is replaced with ours.
 * @module
 */
import { spawn } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { pack } from "../../packages/packages.mjs";
import { Assertions } from "../report.mjs";
import { suites } from "./suites.mjs";

/** @typedef {import("./suites.mjs").Suite} Suite */

const INSTALL = ["install", "--silent", "--no-audit", "--no-fund", "--legacy-peer-deps"];

const [name = "", checkout] = process.argv.slice(2);
const suite = suites[name];
if (suite === undefined || checkout === undefined) {
  for (const [known, { repository }] of Object.entries(suites)) {
    process.stdout.write(`${known.padEnd(20)} https://github.com/${repository}\n`);
  }
  process.exitCode = name === "" ? 0 : 2;
} else {
  const work = mkdtempSync(join(tmpdir(), "hearsay-suite-"));
  try {
    process.exitCode = await examine(suite, resolve(checkout), work);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * @param {Suite} suite
 * @param {string} from
 * @param {string} work
 */
async function examine({ tests, type, packages, files, skipped = {}, command }, from, work) {
  const assertions = new Assertions();
  const library = await pack("packages/hearsay", work, assertions);
  const adapters = await pack("packages/adapters", work, assertions);
  if (library === null || adapters === null) return 1;
  writeFileSync(join(work, "package.json"), JSON.stringify({ private: true, type }));
  const all = [...packages.split(" "), library.tarball, adapters.tarball];
  const installed = await show("npm", [...INSTALL, ...all], work);
  if (installed !== 0) return installed;
  for (const path of tests) cpSync(join(from, path), join(work, path), { recursive: true });
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(work, path)), { recursive: true });
    writeFileSync(join(work, path), text);
  }
  for (const [path, titles] of Object.entries(skipped)) skip(join(work, path), titles);
  const [program = "", ...args] = command;
  return show(program, args, work);
}

/**
 * Marks tests as skipped by adding `.skip`, which the test runners of all suites understand.
 * @param {string} file
 * @param {readonly string[]} titles
 */
function skip(file, titles) {
  let text = readFileSync(file, "utf8");
  for (const title of titles) {
    const marked = text.replaceAll(/\b(it|test)\((?=["'`](.*?)["'`],)/gu, (call, kind, found) => {
      return found === title ? `${kind}.skip(` : call;
    });
    if (marked === text) throw new Error(`${file} has no test with the title "${title}"`);
    text = marked;
  }
  writeFileSync(file, text);
}

/**
 * Runs a program without capturing its output, and resolves with its exit code.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} cwd
 * @returns {Promise<number>}
 */
function show(command, args, cwd) {
  return new Promise((settle) => {
    const PATH = `${join(cwd, "node_modules/.bin")}:${process.env["PATH"]}`;
    const child = spawn(command, args, { cwd, stdio: "inherit", env: { ...process.env, PATH } });
    child.on("error", (error) => {
      process.stderr.write(`${error.message}\n`);
      settle(1);
    });
    child.on("close", (code) => settle(code ?? 1));
  });
}
