/**
 * Runs steps and stages of steps, and streams their output.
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
 * @typedef {{
 *   name: string, steps: readonly Step[], width: number, continuesOnFailure?: boolean
 * }} Stage
 *   `width` is the number of steps that run at the same time.
 */

/**
 * A shell script that runs its arguments as a command, and writes the CPU time of that command and
 * its child processes to file descriptor 3.
 */
const TIMED = '"$@" 3>&-; status=$?; times >&3; exit $status';

/** Titles are truncated, because a command can name hundreds of test files. */
const MAX_TITLE = 200;

/**
 * Runs one step.
 * @param {Step} step
 * @param {(line: string) => void} show Called with each line of the output as it arrives.
 * @returns {Promise<Result>}
 */
export function perform(step, show) {
  const started = performance.now();
  const command = [...(step.hasOwnNetwork ? ownNetwork() : []), ...step.command];
  return new Promise((resolve) => {
    // The step gets no standard input, so that a prompt fails instead of waiting forever.
    const child = spawn("sh", ["-c", TIMED, step.name, ...command], {
      cwd: root,
      // Extra CA certificates triple Node's startup time, and only a registry needs them.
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
 * @param {PassedSteps} [passed] The steps that may be skipped. If it is omitted, every step runs.
 * @param {(line: string) => void} [show]
 * @returns {Promise<{ results: Result[], skipped: string[] }>} `skipped` names the stages that did
 * not run.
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
      // Prefix each line with the step's name, because other steps may print at the same time.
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
 * Prints the summary at the end of the log, and sets the exit status.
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
