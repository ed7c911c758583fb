/**
 * A real agent in a child process with its own sockets. The demo starts, pauses and kills the
 * process.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { waitFor } from "hearsay/internal";
import type { ReadyLine } from "../agent/agent.ts";
import { PACKAGE_FOLDER } from "../package-folder.ts";
import { deadlineIn } from "../timeouts.ts";
import type { Environment } from "@hearsay/terminal";

export interface AgentOptions {
  readonly name: string;
  /** The address to bind. Port 0 picks a free port; a restarted node reuses its old address. */
  readonly bind: string;
  readonly join: readonly string[];
  readonly env: Environment;
}

/** How a process exited: with an exit status, or because of a signal. */
export interface Ending {
  readonly status: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The last part of the process's stderr. */
  readonly stderrTail: string;
}

/**
 * The maximum time from spawning a process to its ready line. It is generous because the machine
 * may be busy.
 */
const READY_TIMEOUT_MS = 20_000;
/** The number of stderr characters to keep, which is enough for a stack trace. */
const STDERR_CHARS = 2000;

const PROGRAM = fileURLToPath(new URL("bin/hearsay.js", PACKAGE_FOLDER));

export class AgentProcess {
  readonly pid: number | undefined;
  /** Resolves when the agent is up. Rejects if the agent exits or takes too long to start. */
  readonly ready: Promise<ReadyLine>;
  /** Resolves when the process has exited. */
  readonly ended: Promise<Ending>;
  readonly #child: ChildProcess;
  #stderrTail = "";
  #isGone = false;

  constructor({ name, bind, join, env }: AgentOptions) {
    const seeds = join.flatMap((address) => ["--join", address]);
    const own = ["--name", name, "--bind", bind, "--http", "127.0.0.1:0", "--ready-json"];
    const timing = ["--preset", "local", "--log-level", "warn"];
    // The demo's transport cannot use the generated secret, and its cluster holds only sample data.
    const args = [PROGRAM, "agent", ...own, "--secret", "false", ...timing, ...seeds];
    this.#child = spawn(process.execPath, args, {
      // The agent gets its own session, so that Ctrl-C reaches only the demo, which then shuts
      // everything down in order.
      detached: true,
      // The IPC channel carries the commands that partition the network.
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      env: { ...withoutOurs(env), HEARSAY_DEMO: "1" },
    });
    this.pid = this.#child.pid;
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.#stderrTail = (this.#stderrTail + chunk.toString()).slice(-STDERR_CHARS);
    });
    this.ended = this.#watchEnd();
    this.ready = this.#watchReady();
    // Avoid an unhandled rejection: killing a process on purpose before it is up is not an error.
    // The caller can still await `ready`.
    this.ready.catch(() => {});
  }

  /** Sends a signal. Returns false if the process has already exited. */
  signal(signal: NodeJS.Signals): boolean {
    return !this.#isGone && this.#child.kill(signal);
  }

  /** Makes the agent drop all traffic to these addresses. */
  cut(addresses: readonly string[]): void {
    // Errors are ignored, because a process that has just exited does not need the command.
    if (this.#child.connected) this.#child.send(addresses, () => {});
  }

  #watchEnd(): Promise<Ending> {
    return new Promise((resolve) => {
      const end = (status: number | null, signal: NodeJS.Signals | null): void => {
        this.#isGone = true;
        resolve({ status, signal, stderrTail: this.#stderrTail.trim() });
      };
      this.#child.once("exit", end);
      this.#child.once("error", (error) => {
        this.#stderrTail = error.message;
        end(null, null);
      });
    });
  }

  #watchReady(): Promise<ReadyLine> {
    const deadline = deadlineIn(READY_TIMEOUT_MS, () => {
      throw new Error(`did not start within ${READY_TIMEOUT_MS / 1000} s`);
    });
    return waitFor<ReadyLine>(
      ({ resolve, reject }) => {
        const input = this.#child.stdout;
        if (input === null) throw new Error("BUG: no pipe to the agent");
        createInterface({ input }).once("line", (text) => resolve(JSON.parse(text) as ReadyLine));
        void this.ended.then(({ stderrTail }) => {
          reject(new Error(stderrTail || "exited during startup"));
        });
      },
      { deadline },
    );
  }
}

/**
 * Removes the `HEARSAY_` variables, because they configure the user's own agent and not the demo's
 * agents.
 */
function withoutOurs(env: Environment): Record<string, string | undefined> {
  return Object.fromEntries(Object.entries(env).filter(([key]) => !key.startsWith("HEARSAY_")));
}
