/**
 * A value that propagates through the asynchronous work of a module, and can be set in the middle
 * of the module's top level.
 *
 * `AsyncLocalStorage.enterWith` cannot do that before Node.js 24. It leaves the value on the
 * current async resource, and all promises that are older than the first context share one
 * resource, so the server and its requests would inherit the value.
 * @see https://nodejs.org/api/async_hooks.html#async_hooksexecutionasyncresource
 * @module
 */
import asyncHooks from "node:async_hooks";
import type { AsyncHook } from "node:async_hooks";

export class ModuleContext<T> {
  readonly #values = new WeakMap<object, T>();
  /**
   * An async hook slows promises down, so it is enabled only after a development server has been
   * detected.
   */
  #hook: AsyncHook | undefined;

  get value(): T | undefined {
    return this.#hook && this.#values.get(asyncHooks.executionAsyncResource());
  }

  /** Sets the value for the running code, and for the asynchronous work that it starts. */
  enter(value: T): void {
    const { createHook, executionAsyncResource } = asyncHooks;
    this.#hook ??= createHook({
      init: (_id, _type, _trigger, created) => this.#set(created, this.value),
    }).enable();
    const resource = executionAsyncResource();
    this.#set(resource, value);
    // A promise runs only one callback. Any other resource may run unrelated code later, so its
    // value is removed again.
    if (!(resource instanceof Promise)) queueMicrotask(() => this.#values.delete(resource));
  }

  /** Runs a function without the value. */
  exit<Result>(act: () => Result): Result {
    const { value } = this;
    if (value === undefined) return act();
    const resource = asyncHooks.executionAsyncResource();
    this.#values.delete(resource);
    try {
      return act();
    } finally {
      this.#set(resource, value);
    }
  }

  #set(resource: object, value: T | undefined): void {
    if (value !== undefined) this.#values.set(resource, value);
  }
}
