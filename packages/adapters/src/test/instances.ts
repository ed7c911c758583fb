/** Instances of a program, each in a process of its own, for tests that kill, pause and restart them. */
import { fork } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import { freePort } from "../../../../scripts/free-port.mjs";

/** What a program answers to a question: `process.on("message", …)` gets `{ id, question }`, and sends `{ id, answer }`. */
interface Answer {
  readonly id: number;
  readonly answer: unknown;
}

export class Instances {
  readonly #program: string;
  readonly #ports = new Map<string, number>();
  readonly #processes = new Map<string, ChildProcess>();
  readonly #open = new Map<number, (answer: unknown) => void>();
  #count = 0;

  /** The program gets the name of its instance, a port, and the ports of all instances as arguments. */
  constructor(program: URL) {
    this.#program = fileURLToPath(program);
  }

  /** Starts one instance for each name. */
  async startAll(names: readonly string[]): Promise<void> {
    for (const name of names) this.#ports.set(name, await freePort());
    await Promise.all(names.map((name) => this.start(name)));
  }

  /** Starts an instance, also again, with the port that it had. Resolves when it answers. */
  async start(name: string): Promise<void> {
    const ports = [`${this.#ports.get(name)}`, [...this.#ports.values()].join()];
    const child = fork(this.#program, [name, ...ports]);
    this.#processes.set(name, child);
    child.on("exit", (code, signal) => {
      // Otherwise the test would fail later, for what this instance has not done.
      if (signal !== "SIGKILL") throw new Error(`${name} has ended by itself: ${code ?? signal}`);
    });
    child.on("message", (message: object) => {
      const { id, answer } = message as Answer;
      this.#open.get(id)?.(answer);
      this.#open.delete(id);
    });
    await this.ask(name, "ready");
  }

  signal(name: string, signal: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    this.#processes.get(name)?.kill(signal);
  }

  /** Resolves with the answer of an instance; never if it dies. */
  ask<T>(name: string, question: unknown): Promise<T> {
    const id = ++this.#count;
    this.#processes.get(name)?.send({ id, question });
    return new Promise<T>((resolve) => this.#open.set(id, (answer) => resolve(answer as T)));
  }

  end(): void {
    for (const child of this.#processes.values()) child.kill("SIGKILL");
  }
}
