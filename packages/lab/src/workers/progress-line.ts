/**
 * One line of a terminal that shows how far a single long task is, and the time left.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { bar, timeLeft } from "./progress.ts";

/** Time between two changes of the line, ms. Chosen by eye. */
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
   * @param what a word behind the bar @default none
   */
  constructor(terminal: Terminal, all: number, what = "") {
    this.#terminal = terminal;
    this.#all = all;
    this.#what = what;
  }

  /**
   * So much of the task is done.
   * @param more text at the end of the line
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

  /** Makes room for other output. */
  clear(): void {
    if (!this.#isShown) return;
    this.#isShown = false;
    this.#terminal.stderr.write("\r\u001b[K");
  }
}
