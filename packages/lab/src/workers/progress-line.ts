/**
 * A terminal line that shows the progress and the remaining time of a single long task.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { bar, timeLeft } from "./progress.ts";

/** The interval between two updates of the line, chosen by eye. */
const EVERY_MS = 200;

export class ProgressLine {
  readonly #terminal: Terminal;
  readonly #all: number;
  readonly #what: string;
  readonly #began: number = performance.now();
  #shownAt: number = this.#began;
  #isShown = false;

  /**
   * @param all the size of the task, in any unit
   * @param what a label after the bar
   * @default none
   */
  constructor(terminal: Terminal, all: number, what = "") {
    this.#terminal = terminal;
    this.#all = all;
    this.#what = what;
  }

  /**
   * Shows that `done` units of the task are complete.
   * @param more text for the end of the line
   */
  reach(done: number, more = ""): void {
    const now = performance.now();
    if (now - this.#shownAt < EVERY_MS) return;
    this.#shownAt = now;
    this.#isShown = true;
    const left = timeLeft(done, this.#all, now - this.#began);
    const text = `[${bar(done, this.#all)}]${this.#what}${left}${more}`;
    this.#terminal.stderr.write(`\r${text}\u001b[K`);
  }

  /** Erases the line, so that other output can be written. */
  clear(): void {
    if (!this.#isShown) return;
    this.#isShown = false;
    this.#terminal.stderr.write("\r\u001b[K");
  }
}
