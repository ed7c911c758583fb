/**
 * Fails a test run that leaves a process behind, and kills that process.
 *
 * Descendants inherit an environment variable with a random value, so they are found even if they
 * are detached or orphaned. A test that gives a child its own environment should pass that variable
 * on. The check needs Linux's `/proc`, and finds nothing on other systems.
 * @module
 */
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { PATIENCE_MS } from "./gate.mjs";

export const RUN_VARIABLE = "TEST_RUN_ID";

/**
 * Marks all processes that this process starts from now on.
 * @param {number} [graceMs] How long the processes of a successful run may take to exit.
 * @returns {(status: number) => Promise<number>} A function that takes the exit status of the run,
 * and returns the final status.
 */
export function guardAgainstLeftovers(graceMs = PATIENCE_MS) {
  const id = randomUUID();
  process.env[RUN_VARIABLE] = id;
  return async (status) => {
    // After a failure or Ctrl-C, waiting could not change the result.
    const end = performance.now() + (status === 0 ? graceMs : 0);
    while (marked(id).length > 0 && performance.now() < end) await sleep(100);
    const leftovers = marked(id);
    for (const pid of leftovers) {
      const command = read(pid, "cmdline").join(" ").replaceAll(/\s+/gu, " ").slice(0, 200);
      process.stdout.write(
        `FAILED  the tests left process ${pid} behind; killing it: ${command}\n`,
      );
      try {
        process.kill(Number(pid), "SIGKILL");
      } catch (error) {
        if (/** @type {NodeJS.ErrnoException} */ (error).code !== "ESRCH") throw error;
      }
    }
    return status === 0 && leftovers.length > 0 ? 1 : status;
  };
}

/**
 * @param {string} id
 * @returns {string[]} The ids of the run's processes. Zombies have no environment, and do not
 * count.
 */
function marked(id) {
  if (process.platform !== "linux") return [];
  return readdirSync("/proc").filter((pid) => {
    return /^\d+$/u.test(pid) && read(pid, "environ").includes(`${RUN_VARIABLE}=${id}`);
  });
}

/** @type {(pid: string, file: "environ" | "cmdline") => string[]} */
function read(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8").split("\0");
  } catch {
    // The process has exited, or belongs to another user.
    return [];
  }
}
