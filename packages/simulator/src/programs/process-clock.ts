/**
 * The clock of a node in a simulated process. It also decides what becomes of the node's calls when
 * the process is killed.
 *
 *     call of the program   stays pending, so that no `catch` or `finally` runs
 *     call of the test      settles without the node, usually with `ERR_STATE`
 *
 * A killed node is not stopped, because stopping would abort signals and emit events. Its event
 * loop has ended, so nothing wakes it again.
 * @module
 */
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Clock } from "../../../hearsay/src/runtime/host/clock.ts";
import type { EventLoop } from "../world/event-loop.ts";
import { caller, runAs, whileRunning } from "./callers.ts";

export class ProcessClock implements Clock {
  readonly #loop: EventLoop;
  readonly #callsOfTest = new Set<() => void>();

  /**
   * @param afterPromises runs a task when no microtask is left, so that a call which had finished
   * before the kill still delivers its result
   */
  constructor(loop: EventLoop, afterPromises: (task: () => void) => void) {
    this.#loop = loop;
    loop.whenEnded(() => {
      if (this.#callsOfTest.size === 0) return;
      afterPromises(() => {
        for (const end of this.#callsOfTest) end();
        this.#callsOfTest.clear();
      });
    });
  }

  get isEnded(): boolean {
    return this.#loop.isEnded;
  }

  get appearsEnded(): boolean {
    return this.#loop.isEnded && caller() !== this.#loop;
  }

  now(): Instant {
    return this.#loop.now();
  }

  wallMs(): number {
    return this.#loop.wallMs();
  }

  epochSeconds(): number {
    return this.#loop.epochSeconds();
  }

  wake(at: Instant, callback: () => void): () => void {
    return this.#loop.wake(at, callback);
  }

  afterIo(callback: () => void): void {
    this.#loop.afterIo(callback);
  }

  /** Listeners, handlers and jobs belong to the process, even if a call of the test starts them. */
  detached<T>(task: () => T): T {
    return runAs(this.#loop, task);
  }

  untilExit<T>(call: () => Promise<T>, instead: () => T): Promise<T> {
    const loop = this.#loop;
    if (caller() === loop) return whileRunning(loop, call);
    if (loop.isEnded) return Promise.try(instead);
    return new Promise((resolve, reject) => {
      const end = (): void => void Promise.try(instead).then(resolve, reject);
      this.#callsOfTest.add(end);
      void call()
        .then(resolve, reject)
        .then(() => this.#callsOfTest.delete(end));
    });
  }
}
