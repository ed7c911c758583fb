/**
 * Tracks which blocks of the library's code have run, using V8's coverage counters. It needs no
 * native add-on, and does not instrument the code.
 *
 *     a batch of inputs ──▶ run ──▶ take: were there blocks that never ran before?
 *                                     └─ yes: halve the batch until the inputs are found
 *
 * Reading the counters takes milliseconds, so they are read only once for each batch.
 * @see https://chromedevtools.github.io/devtools-protocol/v8/Profiler/
 * @module
 */
import { Session } from "node:inspector";
import type { Profiler } from "node:inspector";

/** Only the code of the library counts. */
const OURS = /\/packages\/(?:hearsay\/dist|agent\/build|terminal\/build)\//u;

export class Coverage {
  readonly #session = new Session();
  readonly #known = new Set<string>();

  constructor() {
    this.#session.connect();
    this.#post("Profiler.enable");
    this.#post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  }

  /** The number of blocks that are known to have run. */
  get size(): number {
    return this.#known.size;
  }

  /**
   * Returns the blocks that have run since the last call, except those that were passed to `learn`.
   */
  take(): string[] {
    const { result } = this.#post(
      "Profiler.takePreciseCoverage",
    ) as Profiler.TakePreciseCoverageReturnType;
    const fresh: string[] = [];
    for (const { url, functions } of result) {
      if (!OURS.test(url)) continue;
      for (const { functionName, ranges } of functions) {
        for (const { startOffset, endOffset, count } of ranges) {
          if (count === 0) continue;
          const block = `${url}:${functionName}:${startOffset}-${endOffset}`;
          if (!this.#known.has(block)) fresh.push(block);
        }
      }
    }
    return fresh;
  }

  learn(blocks: readonly string[]): void {
    for (const block of blocks) this.#known.add(block);
  }

  stop(): void {
    this.#session.disconnect();
  }

  /** The inspector calls the callback synchronously, before `post` returns. */
  #post(method: string, parameters: object = {}): object {
    let answer: object = {};
    this.#session.post(method, parameters, (error, result) => {
      if (error !== null) throw new Error(`BUG: ${method}: ${error.message}`);
      answer = result ?? {};
    });
    return answer;
  }
}
