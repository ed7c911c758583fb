/**
 * Keeps calls and messages in order while an asynchronous schema validates them. Validations run
 * concurrently, but each continuation runs after all earlier continuations. While no validation is
 * pending, a continuation runs synchronously.
 * @module
 */
import { CONVERGENCE_MS, HearsayError } from "../../core/kernel/index.ts";
import type { Validated, Validation } from "./validator.ts";

/** Calls back after a time, and returns a function that cancels the call. */
export type After = (ms: number, callback: () => void) => () => void;

/**
 * How long an asynchronous schema may take to validate one value, in milliseconds. After that, the
 * value is refused with `ERR_INVALID`, because later values are waiting for it.
 */
const MAX_VALIDATION_MS = 2 * CONVERGENCE_MS;
/**
 * The number of values of one topic, map or request that may wait for an asynchronous schema.
 * Further values are refused with `ERR_QUEUE_FULL`.
 */
const MAX_VALIDATIONS = 131_072;

/**
 * The validation result for a call that has no value to validate, but must not overtake earlier
 * calls.
 */
export const NO_VALUE: Validated<undefined> = { value: undefined };

export class ValidationQueue {
  readonly #of: string;
  readonly #after: After;
  #last: Promise<void> | undefined;
  #size = 0;

  /** @param of the name of the definition in error messages */
  constructor(of: string, after: After) {
    this.#of = of;
    this.#after = after;
  }

  /**
   * A promise that resolves when all continuations that are currently waiting have been called, or
   * `undefined` if none is waiting.
   */
  get pending(): Promise<void> | undefined {
    return this.#last;
  }

  /**
   * Calls `next` with the result of the validation, after all earlier continuations. Returns the
   * result of `next`, or a promise of it.
   */
  add<T, R>(
    validation: Validation<T>,
    next: (outcome: Validated<T>) => R | Promise<R>,
  ): R | Promise<R> {
    if (this.#last === undefined && !(validation instanceof Promise)) return next(validation);
    if (this.#size >= MAX_VALIDATIONS) {
      const message = `${this.#of}: ${MAX_VALIDATIONS} values already wait for the asynchronous schema. Await each call, or use a faster schema`;
      return next({ error: new HearsayError("ERR_QUEUE_FULL", message) });
    }
    this.#size++;
    const turn = Promise.all([this.inTime(validation), this.#last]);
    const result = turn.then(([outcome]) => next(outcome));
    this.#last = turn.then(() => {
      if (--this.#size === 0) this.#last = undefined;
    });
    return result;
  }

  /** Applies only the timeout, for a value whose order does not matter. */
  inTime<T>(validation: Validation<T>): Validation<T> {
    if (!(validation instanceof Promise)) return validation;
    return new Promise((resolve) => {
      const cancel = this.#after(MAX_VALIDATION_MS, () => {
        const message = `${this.#of}: the asynchronous schema did not finish within ${MAX_VALIDATION_MS} ms. Check what its refinements wait for`;
        resolve({ error: new HearsayError("ERR_INVALID", message) });
      });
      void validation.then(resolve).then(cancel);
    });
  }
}
