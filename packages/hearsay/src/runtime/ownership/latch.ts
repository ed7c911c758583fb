/**
 * A promise that is settled from outside, once, and made only when it is needed.
 * @module
 */
import { noop } from "../noop.ts";
export class Latch {
  #outcome: Promise<void> | undefined;
  readonly #waiting: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] =
    [];

  /** Resolves when the latch is open, at once if it is. */
  opened(): Promise<void> {
    return (
      this.#outcome ?? new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }))
    );
  }

  open(): void {
    this.#outcome ??= Promise.resolve();
    for (const { resolve } of this.#waiting.splice(0)) resolve();
  }

  /** Rejects all present and later waits, unless it was open. */
  close(error: Error): void {
    if (this.#outcome !== undefined) return;
    this.#outcome = Promise.reject(error);
    this.#outcome.catch(noop);
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}
