/**
 * A program that keeps running while a check observes it.
 * @module
 */
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

const HANGS_MS = 600_000;

export class Service {
  /** Everything that the program has written to standard output and standard error so far. */
  output = "";
  #hasExited = false;
  #child;
  #closed;

  /**
   * @param {readonly string[]} line
   * @param {string} cwd
   * @param {NodeJS.ProcessEnv} env
   */
  constructor([program = "", ...args], cwd, env) {
    const child = spawn(program, args, { cwd, env, detached: true, stdio: "pipe" });
    this.#child = child;
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text) => (this.output += text));
    }
    child.on("error", ({ message }) => (this.output += message));
    child.on("exit", () => (this.#hasExited = true));
    this.#closed = new Promise((resolve) => child.on("close", resolve));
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
      if (services.some((one) => one.#hasExited) || performance.now() > deadline) return false;
      // Real time: the interval of a poll.
      await sleep(100);
    }
    return true;
  }

  /**
   * Signals the program's process group, and waits for the program to exit.
   * @param {NodeJS.Signals} signal
   */
  async stop(signal) {
    const { pid } = this.#child;
    if (pid !== undefined && !this.#hasExited) process.kill(-pid, signal);
    await this.#closed;
  }
}
