/**
 * A node as a source of events: listeners, iterators, and the names by which Node.js and browsers add a listener.
 *
 * This class is the interface and its documentation. The work is done in `Emitter`.
 * @module
 */
import type { Emitter, EventBuffer, MissedEvents, Unsubscribe } from "./events/emitter.ts";
import type { HearsayEvent } from "./events/node-events.ts";
import { checkEventBuffer } from "./options/resolve-options.ts";

/** The part of `HearsayNode` that concerns events. */
export class NodeEmitter {
  readonly #emitter: Emitter<HearsayEvent>;
  readonly #buffer: EventBuffer;

  constructor(emitter: Emitter<HearsayEvent>, buffer: EventBuffer) {
    this.#emitter = emitter;
    this.#buffer = buffer;
  }

  /** Calls `listener` for every event of a type, until you call the returned function. */
  on<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): Unsubscribe {
    return this.#emitter.on(type, listener);
  }

  /** Calls `listener` once, for the next event of a type. `events.once` and `events.on` of Node.js also accept a node. */
  once<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): Unsubscribe {
    return this.#emitter.once(type, listener);
  }

  /** Removes a listener. */
  off<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): void {
    this.#emitter.off(type, listener);
  }

  /**
   * The same as `off`, under the name by which `events.once` of Node.js calls it.
   * @advanced
   */
  removeListener<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): void {
    this.off(type, listener);
  }

  /**
   * The same as `on`, for functions that take an `EventTarget`, such as `events.once` of Node.js. `on` knows the types of events.
   * @advanced
   */
  addEventListener(type: string, listener: any, options?: any): void {
    const isOnce = options?.once === true;
    this.#emitter[isOnce ? "once" : "on"](type as HearsayEvent["type"], listener);
  }

  /**
   * The same as `off`, for functions that take an `EventTarget`.
   * @advanced
   */
  removeEventListener(type: string, listener: any): void {
    this.#emitter.off(type as HearsayEvent["type"], listener);
  }

  /**
   * Emits an event that you made up, for tests of your program.
   * @advanced
   */
  dispatchEvent(event: any): boolean {
    this.#emitter.emit(event);
    return true;
  }

  /**
   * All events from now on, for `for await`. Ends with `stop`. If the reader is slower than
   * `buffer` allows, the oldest are dropped, and an event `missed` has their number, which also
   * counts in `stats().missedEvents`.
   * @param options with `isPassive`, the reader does not count as a listener, so `trouble` events still become warnings of the process
   * @param buffer what differs from the option `eventBuffer`
   * @throws HearsayError `ERR_OPTION`
   */
  events(
    buffer: Partial<EventBuffer> = {},
    { isPassive = false }: { readonly isPassive?: boolean } = {},
  ): AsyncIterableIterator<HearsayEvent | MissedEvents> {
    const limits = checkEventBuffer({ ...this.#buffer, ...buffer });
    return isPassive ? this.#emitter.observe(limits) : this.#emitter.events(limits);
  }
}
