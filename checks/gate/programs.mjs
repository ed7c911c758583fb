/**
 * Runs other programs for a check.
 * @module
 */
import { spawn } from "node:child_process";

/**
 * @typedef {{ code: number | null, stdout: string, stderr: string, timedOut: boolean }} Outcome
 *   `code` is null if the program was killed or could not be started.
 */

/**
 * Runs a program until it exits, and captures its output. Errors are reported in the outcome and
 * are never thrown.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ cwd: string, timeoutMs: number, stdin?: string, env?: NodeJS.ProcessEnv }} options
 * @returns {Promise<Outcome>}
 */
export function run(command, args, { cwd, timeoutMs, stdin = "", env = process.env }) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd, env, stdio: "pipe" });
    let stdout = "";
    let stderr = "";
    let timedOut = false;
    // Real time: a limit for programs that hang.
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill("SIGKILL");
    }, timeoutMs);
    child.stdout.setEncoding("utf8").on("data", (text) => (stdout += text));
    child.stderr.setEncoding("utf8").on("data", (text) => (stderr += text));
    // A program may exit without reading its input.
    child.stdin.on("error", () => {}).end(stdin);
    child.on("error", (error) => {
      clearTimeout(timer);
      resolve({ code: null, stdout, stderr: `${stderr}${error.message}\n`, timedOut });
    });
    child.on("close", (code) => {
      clearTimeout(timer);
      resolve({ code, stdout, stderr, timedOut });
    });
  });
}

/**
 * Describes how a program exited and what it printed, for a failure message.
 * @param {Outcome} outcome
 */
export function describe({ code, stdout, stderr, timedOut }) {
  const end = timedOut ? "did not end in time and was killed" : `exit code ${code}`;
  return `${end}\n${stdout}${stderr}`;
}

/**
 * Runs a job for each item, with at most `width` jobs at the same time.
 * @template Item, Result
 * @param {readonly Item[]} items
 * @param {number} width
 * @param {(item: Item) => Promise<Result>} job
 * @returns {Promise<Result[]>} The results, in the order of the items.
 */
export async function each(items, width, job) {
  /** @type {Result[]} */
  const results = [];
  const queue = items.entries();
  const worker = async () => {
    for (const [index, item] of queue) results[index] = await job(item);
  };
  await Promise.all(Array.from({ length: width }, worker));
  return results;
}
