/**
 * A child process of a test or a check: its output, its signals and its exit.
 * @module
 */
import { spawn } from "node:child_process";
import type { ChildProcess, SpawnOptions } from "node:child_process";
import { createInterface } from "node:readline";

/** An update that gossip has missed comes with a state exchange, every 30 s. Two may be needed, and the first can be late. */
const TIMEOUT_MS = 120_000;

export interface ProcessOptions extends SpawnOptions {
  /** Changes the command line, for example to run it inside a namespace. */
  readonly within?: (...line: [string, ...string[]]) => readonly string[];
  /** Whether standard error goes to the test's own, instead of to `stderr` and `output`. */
  readonly showsErrors?: boolean;
  /** Whether the process gets a channel for `ask` and `process.send`. */
  readonly hasIpc?: boolean;
}

export interface Exit {
  readonly status: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** The command line that runs this source text as an ES module. */
export function evaluating(source: string, ...args: string[]): string[] {
  return [process.execPath, "--input-type=module", "--eval", source, ...args];
}

export class TestProcess {
  readonly child: ChildProcess;
  /** Resolves when the process has exited and its output is complete. */
  readonly ended: Promise<Exit>;
  stdout = "";
  stderr = "";
  /** Both streams, in the order of their arrival. */
  output = "";
  /** The exit status or the signal, once `ended` has resolved. */
  status: number | NodeJS.Signals | undefined;
  readonly #isGroup: boolean;
  readonly #questions = new Map<number, (answer: object) => void>();
  #lastId = 0;

  /** With `detached`, the process leads a group, and signals reach the whole group. */
  constructor(line: readonly string[], options: ProcessOptions = {}) {
    const { within, showsErrors, hasIpc, ...rest } = options;
    const [program = "", ...args] = within?.(...(line as [string])) ?? line;
    const ipc = hasIpc ? (["ipc"] as const) : [];
    this.child = spawn(program, args, {
      stdio: ["pipe", "pipe", showsErrors ? "inherit" : "pipe", ...ipc],
      ...rest,
    });
    this.#isGroup = options.detached === true;
    for (const stream of ["stdout", "stderr"] as const) {
      this.child[stream]?.setEncoding("utf8").on("data", (text: string) => {
        this[stream] += text;
        this.output += text;
      });
    }
    this.child.on("error", ({ message }) => (this.output += message));
    this.child.on("message", (answer: { id: number }) => this.#questions.get(answer.id)?.(answer));
    this.ended = new Promise((resolve) => {
      this.child.once("close", (status, signal) => {
        this.status = status ?? signal!;
        resolve({ status, signal });
      });
    });
  }

  get pid(): number {
    return this.child.pid as number;
  }

  get hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  /** The complete lines of standard output. */
  get lines(): string[] {
    return this.stdout.split(/\r?\n/u).slice(0, -1);
  }

  onLine(listener: (line: string) => unknown): this {
    createInterface(this.child.stdout!).on("line", listener);
    return this;
  }

  /** Waits for a pattern in standard output, and returns its first group, or else the match. */
  shows(pattern: RegExp | string, boundMs?: number): Promise<string> {
    return this.#find("stdout", pattern, boundMs);
  }

  /** Like `shows`, but in both streams. */
  logs(pattern: RegExp | string): Promise<string> {
    return this.#find("output", pattern);
  }

  firstLine(): Promise<string> {
    return this.shows(/(.*)\n/u);
  }

  /** Writes a line to standard input. */
  tell(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Sends a message with a new `id`, and resolves with the reply that has this `id`, if one comes. */
  ask<Answer>(question: object): Promise<Answer> {
    const id = ++this.#lastId;
    this.child.send({ id, ...question }, () => {});
    const answer = new Promise<object>((resolve) => this.#questions.set(id, resolve));
    return answer.finally(() => this.#questions.delete(id)) as Promise<Answer>;
  }

  kill(signal: NodeJS.Signals = "SIGKILL"): void {
    if (!this.#isGroup) return void this.child.kill(signal);
    try {
      if (this.status === undefined && this.child.pid !== undefined)
        process.kill(-this.pid, signal);
    } catch (error) {
      // The last process of the group can exit before its output is complete.
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }

  stop(signal?: NodeJS.Signals): Promise<Exit> {
    this.kill(signal);
    return this.ended;
  }

  /** Kills the process in a hook, such as `onTestFinished`. */
  killedBy(hook: (cleanUp: () => Promise<void>) => unknown): this {
    hook(async () => void (await this.stop()));
    return this;
  }

  /** Fails as soon as the process has ended, because no more output can come. */
  async #find(
    stream: "stdout" | "output",
    wanted: RegExp | string,
    boundMs?: number,
  ): Promise<string> {
    const match = (): string | undefined => {
      if (typeof wanted === "string") return this[stream].includes(wanted) ? wanted : undefined;
      const found = wanted.exec(this[stream]);
      return found?.[1] ?? found?.[0];
    };
    const missing = (): Error =>
      new Error(`no ${wanted} in ${stream}; the process wrote:\n${this.output}`);
    await until(() => {
      if (match() === undefined && this.status === undefined) throw missing();
    }, boundMs);
    const found = match();
    if (found === undefined) throw missing();
    return found;
  }
}

/** Tries again until it no longer throws. */
export async function until(
  check: () => void | Promise<void>,
  boundMs: number = TIMEOUT_MS,
): Promise<void> {
  const began = Date.now();
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() - began > boundMs) throw error;
    }
    // Some checks start processes. Asking must not keep the machine busy.
    const pauseMs = Math.min(50 + (Date.now() - began) / 8, 500);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
