/**
 * Implements Node.js's `setTimeout`, `setInterval` and `setImmediate` on a simulated event loop.
 * @module
 */
import { later } from "../../../../hearsay/src/core/kernel/index.ts";
import type { EventLoop } from "../../world/event-loop.ts";

/** The maximum delay of a timer. As in Node.js, a longer delay is replaced with 1 ms. */
const MAX_DELAY_MS = 0x7fff_ffff;
/**
 * The ids of simulated timers start far above those of real timers, because the same `clearTimeout`
 * accepts both kinds.
 */
const FIRST_ID = 0x1_0000_0000;

/** The timers of one process. */
export class Timers {
  readonly loop: EventLoop;
  /** The pending timers that were converted to numeric ids, so that they can be cleared by id. */
  readonly #byId = new Map<number, Timeout>();
  #nextId = FIRST_ID;

  constructor(loop: EventLoop) {
    this.loop = loop;
  }

  setTimeout(callback: unknown, delay: unknown, ...args: unknown[]): Timeout {
    return new Timeout(this, this.#nextId++, taskOf(callback, args), delayOf(delay), false);
  }

  setInterval(callback: unknown, delay: unknown, ...args: unknown[]): Timeout {
    return new Timeout(this, this.#nextId++, taskOf(callback, args), delayOf(delay), true);
  }

  setImmediate(callback: unknown, ...args: unknown[]): Immediate {
    return new Immediate(this.loop, taskOf(callback, args));
  }

  find(id: unknown): Timeout | undefined {
    return typeof id === "object" ? undefined : this.#byId.get(Number(id));
  }

  remember(id: number, timeout: Timeout): void {
    this.#byId.set(id, timeout);
  }

  forget(id: number): void {
    this.#byId.delete(id);
  }

  /** Releases the callbacks after the process has been killed. */
  end(): void {
    this.#byId.clear();
  }
}

type Task = (handle: Handle) => void;

/** A simulated process runs until it is killed, so `unref` changes only `hasRef`. */
abstract class Handle {
  #hasRef = true;

  abstract close(): this;

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

export class Timeout extends Handle {
  readonly #timers: Timers;
  readonly #id: number;
  readonly #delayMs: number;
  readonly #repeats: boolean;
  #task: Task | undefined;
  #cancel: (() => void) | undefined;

  constructor(timers: Timers, id: number, task: Task, delayMs: number, repeats: boolean) {
    super();
    this.#timers = timers;
    this.#id = id;
    this.#task = task;
    this.#delayMs = delayMs;
    this.#repeats = repeats;
    this.refresh();
  }

  /**
   * Restarts the delay. This also works after the timer has fired, but not after it was cleared.
   */
  refresh(): this {
    const { loop } = this.#timers;
    this.#cancel?.();
    if (this.#task === undefined || loop.isEnded) return this;
    this.#cancel = loop.wake(later(loop.now(), this.#delayMs), () => this.#fire());
    return this;
  }

  close(): this {
    this.#cancel?.();
    this.#task = this.#cancel = undefined;
    this.#timers.forget(this.#id);
    return this;
  }

  [Symbol.toPrimitive](): number {
    if (this.#task !== undefined) this.#timers.remember(this.#id, this);
    return this.#id;
  }

  #fire(): void {
    this.#cancel = undefined;
    try {
      this.#task?.(this);
    } finally {
      if (this.#repeats) this.refresh();
      if (this.#cancel === undefined) this.#timers.forget(this.#id);
    }
  }
}

export class Immediate extends Handle {
  /**
   * Makes the real `clearImmediate` ignore this object. Otherwise that function would corrupt the
   * queue of real immediates.
   */
  readonly "_destroyed": boolean = true;
  #task: Task | undefined;

  constructor(loop: EventLoop, task: Task) {
    super();
    this.#task = task;
    if (!loop.isEnded) loop.afterIo(() => this.#task?.(this));
  }

  close(): this {
    this.#task = undefined;
    return this;
  }
}

function taskOf(callback: unknown, args: readonly unknown[]): Task {
  if (typeof callback === "function") return (handle) => Reflect.apply(callback, handle, args);
  const error = new TypeError('The "callback" argument must be of type function');
  throw Object.assign(error, { code: "ERR_INVALID_ARG_TYPE" });
}

function delayOf(delay: unknown): number {
  const ms = Number(delay);
  return ms >= 1 && ms <= MAX_DELAY_MS ? Math.trunc(ms) : 1;
}
