/**
 * One real agent: a process of its own with its own sockets, started, paused and ended by us.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { waitFor } from "hearsay/kernel";
import type { ReadyLine } from "../agent/agent.ts";
import { PACKAGE_FOLDER } from "../package-folder.ts";
import { deadlineIn } from "../timeouts.ts";
import type { Environment } from "@hearsay/terminal";

export interface AgentOptions {
  readonly name: string;
  /** Port 0 for a free one; a node that comes back takes its old address. */
  readonly bind: string;
  readonly join: readonly string[];
  readonly env: Environment;
}

/** How a process ended: by itself with a status, or by a signal. */
export interface Ending {
  readonly status: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The end of its stderr. */
  readonly stderrTail: string;
}

/** From the start of a process to the line that says it is up. Generous, for busy machines. */
const READY_TIMEOUT_MS = 20_000;
/** Enough for a stack trace. */
const STDERR_CHARS = 2000;

const PROGRAM = fileURLToPath(new URL("bin/hearsay.js", PACKAGE_FOLDER));

export class AgentProcess {
  readonly pid: number | undefined;
  /** Resolves when the agent is up; rejects if it ends or takes too long. */
  readonly ready: Promise<ReadyLine>;
  /** Resolves when the process is gone. */
  readonly ended: Promise<Ending>;
  readonly #child: ChildProcess;
  #stderrTail = "";
  #isGone = false;

  constructor({ name, bind, join, env }: AgentOptions) {
    const seeds = join.flatMap((address) => ["--join", address]);
    const own = ["--name", name, "--bind", bind, "--http", "127.0.0.1:0", "--ready-json"];
    const timing = ["--preset", "local", "--log-level", "warn"];
    this.#child = spawn(process.execPath, [PROGRAM, "agent", ...own, ...timing, ...seeds], {
      // A session of its own: a Ctrl-C at the terminal is the demo's, to end everything in order.
      detached: true,
      // The last is for orders to cut the network.
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      env: { ...withoutOurs(env), HEARSAY_DEMO: "1" },
    });
    this.pid = this.#child.pid;
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.#stderrTail = (this.#stderrTail + chunk.toString()).slice(-STDERR_CHARS);
    });
    this.ended = this.#watchEnd();
    this.ready = this.#watchReady();
    // The caller may await it; a process that is ended on purpose before it was up is no error.
    this.ready.catch(() => {});
  }

  /** False if the process is gone already. */
  signal(signal: NodeJS.Signals): boolean {
    return !this.#isGone && this.#child.kill(signal);
  }

  /** Nothing goes from it to these addresses any more. */
  cut(addresses: readonly string[]): void {
    // One that has just ended needs no order.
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

/** The user's HEARSAY_ variables are about the user's own agent. */
function withoutOurs(env: Environment): Record<string, string | undefined> {
  return Object.fromEntries(Object.entries(env).filter(([key]) => !key.startsWith("HEARSAY_")));
}
