/**
 * Shows the progress of a scenario and the estimated time left. Progress is measured in the virtual
 * time of the scenario's `run` commands, or in the rounds of a crowd.
 *
 * A long command such as `run 24h` is split into parts (`run 14m24s`, `run 14m24s`, …), which
 * produce the same events but allow progress updates in between. The second pass, with the
 * checkers, covers the same virtual time, so its total length is known in advance.
 * @module
 */
import { hearPassage, parseCommand } from "hearsay/internal";
import type { LineRunner } from "hearsay/internal";
import type { Terminal } from "@hearsay/terminal";
import { parseCrowdCommand } from "../crowds/crowd-command.ts";
import { ProgressLine } from "../workers/progress-line.ts";
import { simulatedText } from "../workers/progress.ts";

/**
 * A long `run` command is split into parts, each of which is one percent of the scenario's length.
 */
const PARTS = 100;

export class ScenarioProgress {
  readonly #terminal: Terminal;
  /** The total length of the scenario, in virtual milliseconds or in rounds. */
  readonly #all: number;
  #line: ProgressLine;
  #done = 0;
  /**
   * The virtual milliseconds that have passed in the first pass, including the time in which the
   * cluster formed.
   */
  #passedMs = 0;

  constructor(text: string, isCrowd: boolean, terminal: Terminal) {
    this.#terminal = terminal;
    this.#all = isCrowd ? roundsOf(text) : msOf(text);
    this.#line = new ProgressLine(terminal, this.#all, " run");
  }

  /**
   * Wraps a runner, so that it executes long `run` commands in parts and reports progress after
   * each part.
   */
  runner(inner: LineRunner): LineRunner {
    const part = Math.max(1, Math.ceil(this.#all / PARTS));
    return {
      run: (line) => {
        const command = parseCommand(line);
        if (command.type !== "run" || !Number.isInteger(command.ms)) return inner.run(line);
        const output: string[] = [];
        for (let left = command.ms; left > 0; left -= part) {
          const ms = Math.min(left, part);
          output.push(...inner.run({ ...line, text: `run ${ms}ms` }));
          this.reach(this.#done + ms);
        }
        return output;
      },
    };
  }

  /** Reports that `done` virtual milliseconds or rounds are complete. */
  reach(done: number): void {
    this.#done = done;
    // The length of `run until agreed` is not known in advance, so the elapsed virtual time is
    // shown too.
    const passed = { ms: this.#passedMs, rounds: 0, minLeftMs: 0 };
    this.#line.reach(done, simulatedText(passed, false));
  }

  /** Shows the progress of the first pass of the scenario, and measures its length. */
  first<T>(run: () => T): T {
    return this.#withProgress(run, (ms) => {
      this.#passedMs += ms;
      // A crowd reports its rounds itself.
      if (ms > 0) this.reach(this.#done);
    });
  }

  /** Shows the progress of the second pass, which runs with the checkers. */
  second<T>(run: () => T): T {
    this.#line = new ProgressLine(this.#terminal, this.#passedMs, " check");
    let passed = 0;
    return this.#withProgress(run, (ms) => this.#line.reach((passed += ms)));
  }

  #withProgress<T>(run: () => T, passed: (ms: number) => void): T {
    hearPassage(({ ms }) => passed(ms));
    try {
      return run();
    } finally {
      hearPassage(undefined);
      this.#line.clear();
    }
  }
}

function msOf(text: string): number {
  return sumOf(text, (line) => {
    const command = parseCommand(line);
    return command.type === "run" ? command.ms : 0;
  });
}

function roundsOf(text: string): number {
  return sumOf(text, (line) => {
    const command = parseCrowdCommand(line);
    return command.type === "run" ? command.rounds : 0;
  });
}

/**
 * Sums a value over the `run` commands of a scenario. All other lines, such as expected results,
 * count as zero.
 */
function sumOf(text: string, of: (line: { number: number; text: string }) => number): number {
  return text.split("\n").reduce((sum, line, index) => {
    if (!/^\s*run\s/u.test(line)) return sum;
    try {
      return sum + of({ number: index + 1, text: line });
    } catch {
      // The syntax error is reported when the scenario runs.
      return sum;
    }
  }, 0);
}
