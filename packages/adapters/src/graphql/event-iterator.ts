/**
 * An async iterator that delivers the events of one or more triggers to one GraphQL subscription.
 *
 * The iterator never skips events: if an event is lost, it yields the events before the loss and
 * then throws.
 * @module
 */
import type { TriggerListener, Triggers } from "./triggers.ts";

/** The estimated memory overhead of a queued event, in addition to its text. */
const QUEUED_OVERHEAD_BYTES = 64;
const DONE = { done: true, value: undefined } as const;

export class EventIterator<T> implements AsyncIterableIterator<T> {
  readonly #triggers: Triggers;
  readonly #names: readonly string[];
  readonly #maxBytes: number;
  readonly #listeners = new Map<string, TriggerListener>();
  readonly #readers: ((result: Promise<IteratorResult<T>>) => void)[] = [];
  /** The queue consists of two stacks, because `shift` is slow on a long array. */
  #newer: (readonly [value: T, bytes: number])[] = [];
  #older: (readonly [value: T, bytes: number])[] = [];
  #bytes = 0;
  #state: "new" | "subscribed" | "ended" = "new";
  #error: unknown;

  constructor(triggers: Triggers, names: readonly string[], maxBytes: number) {
    this.#triggers = triggers;
    this.#names = [...new Set(names)];
    this.#maxBytes = maxBytes;
  }

  /**
   * The first call subscribes, as in graphql-subscriptions, so an iterator that is never read needs
   * no call of `return`.
   */
  async next(): Promise<IteratorResult<T>> {
    if (this.#state === "new") this.#subscribe();
    if (this.#older.length === 0) this.#older = this.#newer.splice(0).reverse();
    const queued = this.#older.pop();
    if (queued !== undefined) {
      this.#bytes -= queued[1];
      return { done: false, value: queued[0] };
    }
    if (this.#state === "subscribed") return new Promise((resolve) => this.#readers.push(resolve));
    const error = this.#error;
    this.#error = undefined;
    if (error !== undefined) throw error;
    return DONE;
  }

  async return(): Promise<IteratorResult<T>> {
    this.#newer = [];
    this.#older = [];
    this.#end(undefined);
    return DONE;
  }

  async throw(error: unknown): Promise<IteratorResult<T>> {
    await this.return();
    throw error;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #subscribe(): void {
    this.#state = "subscribed";
    try {
      for (const name of this.#names) {
        const listener: TriggerListener = {
          event: (value, size) => this.#add(name, value as T, size + QUEUED_OVERHEAD_BYTES),
          missed: (error) => this.#end(error),
          closed: () => this.#end(undefined),
        };
        this.#triggers.subscribe(name, listener);
        this.#listeners.set(name, listener);
      }
    } catch (error) {
      this.#end(error);
    }
  }

  #add(name: string, value: T, bytes: number): void {
    const reader = this.#readers.shift();
    if (reader !== undefined) return reader(Promise.resolve({ done: false, value }));
    if (this.#bytes >= this.#maxBytes) return this.#end(this.#triggers.reportSlowReader(name));
    this.#bytes += bytes;
    this.#newer.push([value, bytes]);
  }

  #end(error: unknown): void {
    this.#state = "ended";
    this.#error = error;
    for (const [name, listener] of this.#listeners) this.#triggers.unsubscribe(name, listener);
    this.#listeners.clear();
    for (const reader of this.#readers.splice(0)) reader(this.next());
  }
}
