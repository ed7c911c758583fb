/**
 * Waits that fail when the node stops, so that no promise stays open and no timer keeps the process alive.
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Clock } from "../host/clock.ts";

export class Pauses {
  readonly #clock: Pick<Clock, "now" | "wake">;
  readonly #ends = new Set<() => void>();
  #error: Error | undefined;

  constructor(clock: Pick<Clock, "now" | "wake">) {
    this.#clock = clock;
  }

  /** Resolves after so many ms, or earlier when `event` does. */
  wait(ms: number, event?: Promise<void>): Promise<void> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    return new Promise((resolve, reject) => {
      const end = (): void => {
        this.#ends.delete(end);
        cancel();
        if (this.#error === undefined) resolve();
        else reject(this.#error);
      };
      const cancel = this.#clock.wake(later(this.#clock.now(), ms), end);
      this.#ends.add(end);
      void event?.then(end);
    });
  }

  /** Rejects all present and later waits. */
  close(error: Error): void {
    this.#error = error;
    for (const end of this.#ends) end();
  }
}
