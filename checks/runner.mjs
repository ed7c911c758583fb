/**
 * Runs steps and stages of steps, and prints their output as it comes.
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { root } from "../scripts/bootstrap.mjs";
import { conclusion, cpuSecondsOf, sum, tally } from "./conclusion.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./conclusion.mjs").Result} Result */
/** @typedef {{ name: string, run: () => Promise<Result[]> }} Stage */

/** Runs its arguments, and writes the CPU time of all that they started to descriptor 3. */
const TIMED = '"$@" 3>&-; status=$?; times >&3; exit $status';

/** A command can name hundreds of test files. */
const MAX_TITLE = 200;

/**
 * Runs one step.
 * @param {Step} step
 * @param {(line: string) => void} show Gets each line of the output as it comes.
 * @returns {Promise<Result>}
 */
export function perform(step, show) {
  const started = performance.now();
  return new Promise((resolve) => {
    // No input, so that a step that asks a question fails and does not wait.
    const child = spawn("sh", ["-c", TIMED, step.name, ...step.command], {
      cwd: root,
      stdio: ["ignore", "pipe", "pipe", "pipe"],
    });
    let output = "";
    let times = "";
    const take = (/** @type {string} */ line) => {
      output += `${line}\n`;
      show(line);
    };
    const end = (/** @type {number | null} */ code) => {
      const seconds = (performance.now() - started) / 1000;
      resolve({ step, code, output, seconds, cpuSeconds: cpuSecondsOf(times) });
    };
    for (const input of [child.stdout, child.stderr]) {
      if (input) createInterface({ input, crlfDelay: Infinity }).on("line", take);
    }
    child.stdio[3]?.on("data", (text) => (times += text));
    child.on("error", (error) => {
      take(error.message);
      end(null);
    });
    child.on("close", end);
  });
}

/** @param {string} line */
export function print(line) {
  process.stdout.write(`${line}\n`);
}

/**
 * Runs steps one after the other. Each line of output starts with the name of its step, because
 * other lanes may print at the same time.
 * @param {Iterable<Step>} steps Lanes that share an iterator each take the next step when they are free.
 * @returns {Promise<Result[]>}
 */
export async function lane(steps) {
  const results = [];
  for (const step of steps) {
    print(`== ${step.name}: ${step.command.join(" ")}`.slice(0, MAX_TITLE));
    results.push(await perform(step, (line) => print(`[${step.name}] ${line}`)));
  }
  return results;
}

/**
 * Runs stages one after the other, and stops after the first stage with a failure.
 * @param {readonly Stage[]} stages
 * @returns {Promise<{ results: Result[], skipped: string[] }>} `skipped` names the stages that did not run.
 */
export async function runStages(stages) {
  /** @type {Result[]} */
  const results = [];
  const skipped = [];
  for (const { name, run } of stages) {
    if (hasFailure(results)) skipped.push(name);
    else results.push(...(await run()));
  }
  return { results, skipped };
}

/**
 * Prints the end of the log, and sets the exit status.
 * @param {Awaited<ReturnType<typeof runStages>>} outcome
 */
export function conclude({ results, skipped }) {
  print("");
  if (skipped.length > 0) print(`Not run, because an earlier stage failed: ${skipped.join(", ")}`);
  print(conclusion(results).join("\n"));
  process.exitCode = hasFailure(results) ? 1 : 0;
}

/** @param {readonly Result[]} results */
function hasFailure(results) {
  return sum(results.map(tally)).failed > 0;
}
