/**
 * Shrinks a failing scenario to fewer commands, fewer nodes and shorter waits, as long as it still
 * fails.
 *
 *     commands   removes halves, then quarters … then single commands      (delta debugging)
 *     waits      halves each wait
 *     nodes      removes the last nodes, if only the first command names them
 *
 * @see Zeller and Hildebrandt 2002, Simplifying and isolating failure-inducing input
 * @module
 */
import { ScenarioError } from "../scenario/scenario-text.ts";
import { optionNames } from "../option-tables.ts";
import { awaited, runSync } from "./steps.ts";
import type { Steps } from "./steps.ts";

/**
 * Returns whether a scenario still fails. A scenario that cannot be executed does not count as
 * failing.
 */
export type StillFails = (text: string) => boolean;

/** Options of `shrinkScenario`. */
export interface ShrinkOptions {
  /** The maximum number of scenarios to try. @default 300 */
  readonly maxTries?: number;
}

const SHRINK_OPTIONS = optionNames<ShrinkOptions>({
  maxTries: "a whole number",
});

/**
 * Returns a smaller scenario that still fails, or the original scenario if none was found. The
 * result is deterministic if `stillFails` is deterministic.
 */
export function shrinkScenario(
  text: string,
  stillFails: StillFails,
  options: ShrinkOptions = {},
): string {
  SHRINK_OPTIONS.resolve(options);
  // More tries may find a smaller scenario, but each try costs a whole run.
  const { maxTries = 300 } = options;
  return runSync(shrink(text, maxTries, (tried) => awaited(stillFails(tried))));
}

type Try = (text: string) => Steps<boolean>;

/** Returns the smallest scenario that was found to fail. */
export function* shrink(text: string, maxTries: number, stillFails: Try): Steps<string> {
  const shrinker = new Shrinker(text, maxTries, stillFails);
  yield* shrinker.dropEnd();
  for (let before = ""; before !== shrinker.text;) {
    before = shrinker.text;
    yield* shrinker.dropCommands();
    yield* shrinker.dropNodes();
    yield* shrinker.shortenWaits();
  }
  return shrinker.text;
}

class Shrinker {
  readonly #stillFails: Try;
  #lines: readonly string[];
  #triesLeft: number;

  constructor(text: string, maxTries: number, stillFails: Try) {
    this.#stillFails = stillFails;
    this.#lines = text.split("\n").filter((line) => line !== "");
    this.#triesLeft = maxTries;
  }

  get text(): string {
    return `${this.#lines.join("\n")}\n`;
  }

  /**
   * Tries to remove the commands from `calm` onwards, which do not matter if the scenario fails
   * before the faults stop.
   */
  *dropEnd(): Steps {
    if (this.#end < this.#lines.length) yield* this.#try(this.#lines.slice(0, this.#end));
  }

  /**
   * Tries to remove commands. Keeps the first command, which starts the cluster, and the commands
   * from `calm` onwards, which stop all faults, because every scenario would fail without them.
   */
  *dropCommands(): Steps {
    for (let size = this.#end >> 1; size >= 1; size >>= 1) {
      for (let at = this.#end - size; at >= 1; at -= size) {
        yield* this.#try([...this.#lines.slice(0, at), ...this.#lines.slice(at + size)]);
      }
    }
  }

  *dropNodes(): Steps {
    const [first = "", ...others] = this.#lines;
    const [, count] = /^cluster n1\.\.n(\d+) /.exec(first) ?? [];
    if (count === undefined) return;
    const named = others.flatMap((line) => line.match(/\bn\d+\b/g) ?? []);
    const highest = Math.max(2, ...named.map((name) => Number(name.slice(1))));
    for (const fewer of [highest, (highest + Number(count)) >> 1, Number(count) - 1]) {
      if (fewer < highest || fewer >= Number(count)) continue;
      const isTaken = yield* this.#try([
        first.replace(`n1..n${count} `, `n1..n${fewer} `),
        ...others,
      ]);
      if (isTaken) return;
    }
  }

  /**
   * Tries to halve the waits. Keeps the waits after the faults, because the checkers give the
   * cluster that time to recover.
   */
  *shortenWaits(): Steps {
    for (const [i, line] of this.#lines.slice(0, this.#end).entries()) {
      const [, ms] = /^run (\d+)ms$/.exec(line) ?? [];
      // Halving a wait below 100 ms costs a try, and gains little.
      if (ms === undefined || Number(ms) < 100) continue;
      yield* this.#try(this.#lines.with(i, `run ${Number(ms) >> 1}ms`));
    }
  }

  /** The index of the command that stops the faults. */
  get #end(): number {
    const calm = this.#lines.lastIndexOf("calm");
    return calm < 0 ? this.#lines.length : calm;
  }

  *#try(lines: readonly string[]): Steps<boolean> {
    if (this.#triesLeft <= 0) return false;
    this.#triesLeft--;
    try {
      if (!(yield* this.#stillFails(`${lines.join("\n")}\n`))) return false;
    } catch (error) {
      // The remaining commands cannot be executed without the removed commands.
      if (error instanceof ScenarioError) return false;
      throw error;
    }
    this.#lines = lines;
    return true;
  }
}
