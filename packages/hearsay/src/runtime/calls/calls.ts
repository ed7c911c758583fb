/**
 * The boundary between a program and its node. Every public method that returns a promise passes
 * through `run`, and the node calls the program's listeners through `notify`.
 * @see docs/guides/development.md#async-context
 * @module
 */
import { checkOptions, ONLY_SIGNAL, abortable, HearsayError } from "../../core/kernel/index.ts";
import type { AbortOptions } from "../../core/kernel/index.ts";
import { detached } from "../host/clock.ts";
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";
import { withCallerFrames } from "./caller-frames.ts";
import { callListener } from "./listener.ts";
import { OpenWaits } from "./open-waits.ts";
import { TimeSlice } from "./time-slice.ts";

/** The published `Clock` lacks the internal `untilExit`. */
type CallsClock = Pick<
  Clock,
  keyof Clock & ("now" | "afterIo" | "isEnded" | "detached" | "untilExit")
>;

const DONE = /* @__PURE__ */ Promise.resolve();

function throwExited(): never {
  throw new HearsayError("ERR_STATE", "the node was stopped: its simulated process has exited");
}

export class Calls {
  /** Called when `pending` goes from 0 to 1, or from 1 to 0. */
  onPendingChange: () => void = noop;
  /** Called when a call fails with `ERR_QUEUE_FULL`. */
  onRefusal: (error: HearsayError) => void = noop;
  readonly waits: OpenWaits = new OpenWaits();
  readonly #clock: CallsClock;
  readonly #slice: TimeSlice;
  #pending = 0;

  constructor(clock: CallsClock) {
    this.#clock = clock;
    this.#slice = new TimeSlice(clock);
  }

  /**
   * The number of the program's calls that have not settled. Subscriptions and the node's
   * background work do not count.
   */
  get pending(): number {
    return this.#pending;
  }

  /**
   * Starts a call synchronously, in the caller's async context. Only the delivery of its result may
   * wait for the event loop, so calls keep their order.
   * @param call may throw, and returns nothing if it has already finished
   * @param options the options of the call. The abort reason of their signal belongs to the
   * program, and is rethrown unchanged.
   */
  run<T>(call: () => Promise<T>, options?: AbortOptions): Promise<T>;
  run<T>(call: () => Promise<T> | void, options?: AbortOptions): Promise<T | void>;
  run(call: () => Promise<unknown> | void, options?: AbortOptions): Promise<unknown> {
    if (this.#clock.untilExit === undefined) return this.#start(call, options);
    return this.untilExit(() => this.#start(call, options), throwExited);
  }

  /** Like `run`, for a call that closes something, which the exit of the process also achieves. */
  runClose(call: () => Promise<void> | void, options?: AbortOptions): Promise<void> {
    return this.untilExit(() => this.#start(call, options), noop) as Promise<void>;
  }

  /**
   * Reports that a synchronous call has reached a limit, and returns the error to throw. Calls that
   * go through `run` are reported automatically.
   */
  refused(error: HearsayError): HearsayError {
    this.onRefusal(error);
    return error;
  }

  /** Like `run`, for a call that does not watch its signal itself. */
  abortable<T>(
    call: () => Promise<T>,
    options: AbortOptions,
    known: object = ONLY_SIGNAL,
  ): Promise<T> {
    return this.run(() => abortable(call, checkOptions(options, known)), options);
  }

  /** Wraps a response stream so that each of its steps goes through `run`. */
  stream<T>(parts: AsyncIterator<T>, options: AbortOptions): AsyncIterableIterator<T> {
    const end = (value?: unknown): Promise<IteratorResult<T>> => {
      const done = { done: true, value } as const;
      const close = async (): Promise<IteratorResult<T>> => (await parts.return?.(value)) ?? done;
      return this.untilExit(
        () => this.#start(close) as Promise<IteratorResult<T>>,
        () => done,
      );
    };
    const stream = {
      next: () => this.run(() => parts.next(), options),
      return: end,
      throw: (error: unknown) => end().then(() => Promise.reject(error)),
      [Symbol.asyncDispose]: () => end().then(noop),
      [Symbol.asyncIterator]: () => stream,
    };
    return stream;
  }

  /**
   * Lets a call that consists of many steps yield to the event loop. Returns a promise if the event
   * loop must run before the next step.
   */
  pause(steps: number): Promise<void> | undefined {
    return this.#slice.spend(steps);
  }

  /** Runs `task` outside the async context of any call. */
  detached<T>(task: () => T): T {
    return detached(this.#clock, task);
  }

  /**
   * Calls a listener outside the async context of any call. If the listener throws or rejects,
   * `onError` gets the error.
   */
  notify<E>(
    listener: (event: E) => unknown,
    event: E,
    onError: (error: unknown, event: E) => void,
  ): void {
    if (this.#clock.isEnded === true) return;
    this.detached(() => callListener(listener, event, onError, this.#slice));
  }

  /** Starts a wait that does not count as a call. See `Clock.untilExit`. */
  untilExit<T>(wait: () => Promise<T>, instead: () => T): Promise<T> {
    return this.#clock.untilExit?.(wait, instead) ?? wait();
  }

  #start(call: () => Promise<unknown> | void, options?: AbortOptions): Promise<unknown> {
    let outcome: Promise<unknown> | void;
    try {
      outcome = call();
    } catch (error) {
      outcome = Promise.reject(error);
    }
    if (outcome === undefined) return this.#slice.spend() ?? DONE;
    return this.#settle(outcome, options);
  }

  async #settle<T>(outcome: Promise<T>, options: AbortOptions | undefined): Promise<T> {
    const period = this.waits.begin();
    if (this.#pending++ === 0) this.onPendingChange();
    try {
      return await outcome;
    } catch (error) {
      if (error instanceof HearsayError && error.code === "ERR_QUEUE_FULL") this.onRefusal(error);
      throw error === options?.signal?.reason ? error : withCallerFrames(error);
    } finally {
      const pause = this.#slice.spend();
      if (pause !== undefined) await pause;
      this.waits.end(period);
      if (--this.#pending === 0) this.onPendingChange();
    }
  }
}
