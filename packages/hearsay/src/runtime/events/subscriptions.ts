/**
 * Ends a subscription exactly once: when the program calls the returned function, leaves its
 * `using` block, or aborts its signal.
 *
 * Invariant: a signal refers only to live subscriptions of open sources, so a signal that lives as
 * long as the process keeps nothing in memory.
 * @module
 */
import { checkOptions, checkSignal, LazySet, ONLY_SIGNAL } from "../../core/kernel/index.ts";
import type { AbortOptions, AbortSignalLike } from "../../core/kernel/index.ts";

/** Ends a subscription. Call it, also more than once, or declare it with `using`. */
export type Unsubscribe = (() => void) & Disposable;

/** Options of calls that add a subscriber, watcher, listener, handler or presence entry. */
export interface SubscriptionOptions {
  /** Ends the subscription. If it has already aborted, none begins. @default none */
  readonly signal?: AbortSignalLike | undefined;
}

/** The subscriptions of one source of events. */
export class Subscriptions {
  readonly #withSignal = new LazySet<() => void>();
  #isClosed = false;

  /**
   * @param begin subscribes, and returns the function that unsubscribes. Its argument ends the
   *   subscription from within the source.
   * @throws HearsayError `ERR_OPTION`; what `begin` throws
   */
  add(signal: AbortOptions["signal"], begin: (end: () => void) => () => void): Unsubscribe {
    let undo: (() => void) | undefined;
    const end = (): void => {
      const pending = undo;
      if (pending === undefined) return;
      undo = undefined;
      if (this.#withSignal.delete(end)) unwatch(signal as AbortSignalLike, end);
      pending();
    };
    if (signal?.aborted !== true) undo = begin(end);
    if (signal !== undefined) {
      // `begin` can run the program's code, which can abort the signal.
      if (signal.aborted || this.#isClosed) end();
      else {
        this.#withSignal.add(end);
        watch(signal, end);
      }
    }
    return Object.assign(end, { [Symbol.dispose]: end });
  }

  /** Ends the subscriptions that have a signal, including later ones. */
  close(): void {
    this.#isClosed = true;
    for (const end of this.#withSignal) end();
  }
}

/**
 * Returns the signal in the options of a subscribing call. A value that is no object counts as no
 * options, because the call may be a callback that also gets an index.
 * @param known has a property for each option of the call
 * @throws HearsayError `ERR_OPTION`
 */
export function signalOf(
  options: AbortOptions | undefined,
  known: object = ONLY_SIGNAL,
): AbortOptions["signal"] {
  if (typeof options !== "object") return undefined;
  const { signal } = checkOptions(options, known);
  checkSignal(signal);
  return signal;
}

/**
 * Each signal gets one listener for all its subscriptions, because an `EventTarget` searches all
 * its listeners to add or remove one.
 */
const WATCHES = /* @__PURE__ */ new WeakMap<
  AbortSignalLike,
  { readonly ends: Set<() => void>; readonly onAbort: () => void }
>();

function watch(signal: AbortSignalLike, end: () => void): void {
  const known = WATCHES.get(signal);
  if (known !== undefined) return void known.ends.add(end);
  const ends = new Set([end]);
  const onAbort = (): void => {
    for (const each of ends) each();
  };
  WATCHES.set(signal, { ends, onAbort });
  signal.addEventListener("abort", onAbort);
}

function unwatch(signal: AbortSignalLike, end: () => void): void {
  const known = WATCHES.get(signal);
  if (known?.ends.delete(end) !== true || known.ends.size > 0) return;
  WATCHES.delete(signal);
  signal.removeEventListener("abort", known.onAbort);
}
