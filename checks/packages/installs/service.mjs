/**
 * A program that keeps running while a check observes it.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { TestProcess } from "../../../packages/terminal/src/test/test-process.ts";

const HANGS_MS = 600_000;

/** Signals reach its whole process group. */
export class Service extends TestProcess {
  /**
   * @param {readonly string[]} line
   * @param {string} cwd
   * @param {NodeJS.ProcessEnv} env
   */
  constructor(line, cwd, env) {
    super(line, { cwd, env, detached: true });
  }

  /**
   * Polls a condition while all the services run.
   * @param {readonly Service[]} services
   * @param {() => boolean | Promise<boolean>} holds
   * @returns {Promise<boolean>} False if a service has exited or hangs.
   */
  static async until(services, holds) {
    const deadline = performance.now() + HANGS_MS;
    while (!(await holds())) {
      if (services.some((one) => one.hasEnded) || performance.now() > deadline) return false;
      // Real time: the interval of a poll.
      await sleep(100);
    }
    return true;
  }
}
