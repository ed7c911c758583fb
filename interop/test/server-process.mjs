/**
 * A server that a test starts, kills and pauses, together with the processes that the server forks.
 * It is JavaScript because benches use it, too.
 * @module
 */
import { spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Only a server that hangs needs so long. */
const TIMEOUT_MS = 240_000;
const LOG_LENGTH = 4000;

export class ServerProcess {
  #line;
  #options;
  #isReady;
  /** @type {import("node:child_process").ChildProcess | undefined} */
  #child;
  /** @type {Promise<unknown>} */
  #closed = Promise.resolve();
  #log = "";
  /** An interrupted test does not reach its `finally`. */
  #atExit = () => this.#signalAll("SIGKILL");

  /**
   * @param {readonly string[]} line The program and its arguments.
   * @param {() => Promise<boolean>} isReady It may reject for "no".
   * @param {import("node:child_process").SpawnOptions} [options]
   */
  constructor(line, isReady, options = {}) {
    this.#line = line;
    this.#isReady = isReady;
    this.#options = options;
  }

  /** Resolves when the server is ready. After `kill`, it starts the server again. */
  async start() {
    const [program = "", ...more] = this.#line;
    const child = spawn(program, more, { ...this.#options, stdio: ["ignore", "ignore", "pipe"] });
    this.#child = child;
    process.once("exit", this.#atExit);
    const note = (/** @type {unknown} */ text) => {
      this.#log = `${this.#log}${text}`.slice(-LOG_LENGTH);
    };
    child.on("error", note).stderr.on("data", note);
    // Forked processes share the pipe, so it closes when the last of them has ended.
    this.#closed = new Promise((resolve) => child.once("close", resolve));
    const began = performance.now();
    while (!(await this.#isReady().catch(() => false))) {
      const waitedMs = performance.now() - began;
      if (!this.#runs() || waitedMs > TIMEOUT_MS) {
        await this.kill();
        throw new Error(`${this.#line.join(" ")} did not get ready:\n${this.#log}`);
      }
      // Asking can cost a process or a TLS handshake.
      await sleep(Math.min(100 + waitedMs / 8, 1000));
    }
  }

  pause() {
    this.#signalAll("SIGSTOP");
  }

  resume() {
    this.#signalAll("SIGCONT");
  }

  /** Ends all its processes as a crash does, and waits for that. */
  async kill() {
    this.#signalAll("SIGKILL");
    await this.#closed;
    process.off("exit", this.#atExit);
  }

  /**
   * Asks the server to end, and waits for that.
   * @param {NodeJS.Signals} signal
   */
  async stop(signal) {
    this.resume();
    this.#child?.kill(signal);
    await this.#closed;
    process.off("exit", this.#atExit);
  }

  #runs() {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** @param {NodeJS.Signals} signal */
  #signalAll(signal) {
    const pid = this.#child?.pid;
    if (pid === undefined || !this.#runs()) return;
    // A stopped parent forks no child and reaps none, so the list stays true.
    process.kill(pid, "SIGSTOP");
    for (const each of [...childrenOf(pid), pid]) {
      try {
        process.kill(each, signal);
      } catch {
        // It ended just before its parent stopped.
      }
    }
  }
}

/**
 * PostgreSQL gives each child a process group of its own, so no signal to a group reaches them.
 * @param {number} parent
 */
function childrenOf(parent) {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/u.test(name));
  return pids.map(Number).filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/status`, "utf8").includes(`\nPPid:\t${parent}\n`);
    } catch {
      return false;
    }
  });
}
