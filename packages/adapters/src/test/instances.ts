/** Instances of a program, each in a process of its own, for tests that kill, pause and restart them. */
import { fileURLToPath } from "node:url";
import { TestProcess } from "../../../terminal/src/test/test-process.ts";
import { freePort } from "../../../../scripts/free-port.mjs";

export class Instances {
  readonly #program: string;
  readonly #ports = new Map<string, number>();
  readonly #processes = new Map<string, TestProcess>();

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
    const line = [process.execPath, ...process.execArgv, this.#program, name, ...ports];
    const instance = new TestProcess(line, { hasIpc: true, showsErrors: true });
    this.#processes.set(name, instance);
    instance.child.on("exit", (code, signal) => {
      // Otherwise the test would fail later, for what this instance has not done.
      if (signal !== "SIGKILL") throw new Error(`${name} has ended by itself: ${code ?? signal}`);
    });
    await this.ask(name, "ready");
  }

  signal(name: string, signal: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    this.#processes.get(name)?.kill(signal);
  }

  /** The program gets `{ id, question }`, and sends `{ id, answer }`. Never resolves if it dies. */
  async ask<T>(name: string, question: unknown): Promise<T> {
    return (await this.#processes.get(name)!.ask<{ answer: T }>({ question })).answer;
  }

  end(): void {
    for (const child of this.#processes.values()) child.kill("SIGKILL");
  }
}
