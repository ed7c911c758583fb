/**
 * A job function whose code can be replaced while the job stays open on the node.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { SingleFunction, SingleRun } from "../../../coordination/locks/api/single-options.ts";

/** How long the new code of a job waits for the old code to return. */
const RETURN_MS = 1000;

export class ReplaceableJob {
  readonly #name: string;
  #code: SingleFunction | undefined;
  #replaced = new AbortController();

  constructor(name: string) {
    this.#name = name;
  }

  /** Aborts the signal of the running code. Without new code, the job is idle. */
  replace(code: SingleFunction | undefined): void {
    const replaced = this.#replaced;
    [this.#code, this.#replaced] = [code, new AbortController()];
    const message = `job ${this.#name} was reloaded by the development server`;
    replaced.abort(new HearsayError("ERR_STATE", message));
  }

  /**
   * The function that the node runs. Its promise stays pending after the code has returned, because
   * a finished job would not run the next version of its code.
   */
  readonly run = async ({ signal: ended, token }: SingleRun): Promise<void> => {
    while (!ended.aborted) {
      const [code, controller] = [this.#code, new AbortController()];
      const { signal } = controller;
      for (const cause of [ended, this.#replaced.signal]) {
        cause.addEventListener("abort", () => controller.abort(cause.reason), { signal });
      }
      const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
      const returned = (async () => code?.({ signal, token }))();
      try {
        await Promise.race([aborted, returned.then(() => aborted)]);
      } catch (error) {
        if (!signal.aborted) throw error;
      }
      const settled = returned.catch(() => {});
      await (ended.aborted ? settled : this.#awaitBriefly(settled));
    }
  };

  #awaitBriefly(settled: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        const message = `the old code of job ${this.#name} has not returned ${RETURN_MS} ms after a reload, and is running alongside the new code. Make the job return when its signal aborts, and restart the development server`;
        process.emitWarning(message, { type: "HearsayWarning", code: "ERR_TIMEOUT" });
        resolve();
      }, RETURN_MS);
      void settled.then(() => (clearTimeout(timer), resolve()));
    });
  }
}
