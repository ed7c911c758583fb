/**
 * Runs steps and stages of steps, and prints their output as it comes.
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { root } from "../../scripts/bootstrap.mjs";
import { ownNetwork } from "../../scripts/own-network.mjs";
import { conclusion, cpuSecondsOf, sum, tally } from "./conclusion.mjs";
import { each } from "./programs.mjs";

/** @typedef {import("./conclusion.mjs").Step} Step */
/** @typedef {import("./conclusion.mjs").Result} Result */
/** @typedef {import("./passed-steps.mjs").PassedSteps} PassedSteps */
/**
 * @typedef {{ name: string, steps: readonly Step[], width: number, continuesOnFailure?: boolean }} Stage
 *   `width` is the number of steps that run at the same time.
 */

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
  const command = [...(step.hasOwnNetwork ? ownNetwork() : []), ...step.command];
  return new Promise((resolve) => {
    // No input, so that a step that asks a question fails and does not wait.
    const child = spawn("sh", ["-c", TIMED, step.name, ...command], {
      cwd: root,
      // With certificates for a registry, Node needs three times as long to start.
      env: { ...process.env, ...(step.hasOwnNetwork && { NODE_EXTRA_CA_CERTS: "" }) },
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
 * Runs stages one after the other, and stops after the first stage with a failure.
 * @param {readonly Stage[]} stages
 * @param {PassedSteps} [passed] Without it, every step runs.
 * @param {(line: string) => void} [show]
 * @returns {Promise<{ results: Result[], skipped: string[] }>} `skipped` names the stages that did not run.
 */
export async function runStages(stages, passed, show = print) {
  /** @type {Result[]} */
  const results = [];
  for (const [index, { steps, width, continuesOnFailure }] of stages.entries()) {
    const own = await each(steps, width, async (step) => {
      const earlier = passed?.recall(step);
      const title = earlier ? "has passed on this tree" : step.command.join(" ");
      show(`== ${step.name}: ${title}`.slice(0, MAX_TITLE));
      if (earlier) return earlier;
      // Other steps may print at the same time.
      const result = await perform(step, (line) => show(`[${step.name}] ${line}`));
      passed?.record(result);
      return result;
    });
    results.push(...own);
    if (hasFailure(own) && !continuesOnFailure) {
      return { results, skipped: stages.slice(index + 1).map(({ name }) => name) };
    }
  }
  return { results, skipped: [] };
}

/**
 * Prints the end of the log, and sets the exit status.
 * @param {Awaited<ReturnType<typeof runStages>>} outcome
 */
export function conclude({ results, skipped }) {
  print(`\nThe run took ${(process.uptime() / 60).toFixed(1)} minutes.`);
  if (skipped.length > 0) print(`Not run, because an earlier stage failed: ${skipped.join(", ")}`);
  print(conclusion(results).join("\n"));
  process.exitCode = hasFailure(results) ? 1 : 0;
}

/** @param {readonly Result[]} results */
function hasFailure(results) {
  return sum(results.map(tally)).failed > 0;
}
