/**
 * Shows how far a scenario is, and the time left: by the virtual time of its `run` commands, or by
 * the rounds of a crowd.
 *
 *     run 24h ─▶ run 14m24s · run 14m24s · …      the same events, with a look at the clock between them
 *     check   ─▶ the same virtual time once more  now its whole length is known
 *
 * @module
 */
import { hearPassage, parseCommand } from "hearsay/sim";
import type { LineRunner } from "hearsay/sim";
import type { Terminal } from "@hearsay/terminal";
import { parseCrowdCommand } from "../crowds/crowd-command.ts";
import { ProgressLine } from "../workers/progress-line.ts";
import { simulatedText } from "../workers/progress.ts";

/** A long `run` is cut into parts of one percent of the whole. */
const PARTS = 100;

export class ScenarioProgress {
  readonly #terminal: Terminal;
  /** Virtual ms, or rounds. */
  readonly #all: number;
  #line: ProgressLine;
  #done = 0;
  /** Virtual ms of the whole run, with those in which the cluster formed. */
  #passedMs = 0;

  constructor(text: string, isCrowd: boolean, terminal: Terminal) {
    this.#terminal = terminal;
    this.#all = isCrowd ? roundsOf(text) : msOf(text);
    this.#line = new ProgressLine(terminal, this.#all, " run");
  }

  /** Carries out the same lines, long runs in parts. */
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

  /** So many virtual ms, or rounds, are over. */
  reach(done: number): void {
    this.#done = done;
    // The end of `run until agreed` is not known, so the virtual time is shown too.
    const passed = { ms: this.#passedMs, rounds: 0, leastLeftMs: 0 };
    this.#line.reach(done, simulatedText(passed, false));
  }

  /** Shows the run of the scenario, and measures its length. */
  first<T>(run: () => T): T {
    return this.#withProgress(run, (ms) => {
      this.#passedMs += ms;
      // A crowd reports its rounds itself.
      if (ms > 0) this.reach(this.#done);
    });
  }

  /** Shows a second run, under checkers. */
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

/** Lines that are no commands, such as expected results, count nothing. */
function sumOf(text: string, of: (line: { number: number; text: string }) => number): number {
  return text.split("\n").reduce((sum, line, index) => {
    if (!/^\s*run\s/u.test(line)) return sum;
    try {
      return sum + of({ number: index + 1, text: line });
    } catch {
      // The run itself reports it.
      return sum;
    }
  }, 0);
}
