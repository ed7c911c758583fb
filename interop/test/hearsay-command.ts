/** Runs the built `hearsay` command as a process, and keeps its output and log. */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Within } from "./within.ts";

const PROGRAM = fileURLToPath(new URL("../../packages/agent/bin/hearsay.js", import.meta.url));

export class HearsayCommand {
  stdout = "";
  stderr = "";
  /** The exit status, when it has ended. */
  status: number | undefined;
  readonly #child: ChildProcess;

  constructor(within: Within, ...more: string[]) {
    // What is before the command are options of Node.
    const at = more.findIndex((word) => !word.startsWith("--"));
    const engine = more.slice(0, at);
    const line = more.slice(at);
    const [program, ...all] = within(process.execPath, ...engine, PROGRAM, ...line);
    this.#child = spawn(program, all, {
      env: { ...process.env, NO_COLOR: "1" },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.#child.once("close", (status) => {
      this.status = status ?? 1;
      // Not where a test has ended it by a signal.
      if (status !== null && status !== 0) process.stderr.write(this.stderr);
    });
    this.#child.stderr?.on("data", (chunk: Buffer) => (this.stderr += chunk.toString()));
    this.#child.stdout?.on("data", (chunk: Buffer) => (this.stdout += chunk.toString()));
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  kill(signal: NodeJS.Signals = "SIGKILL"): void {
    this.#child.kill(signal);
  }
}
