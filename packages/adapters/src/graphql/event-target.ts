/**
 * The event target for `createPubSub` of GraphQL Yoga.
 *
 * Yoga's listener pushes `event.detail` into the iterator of a subscription, and the iterator
 * throws if the value is a rejected promise. That is the only way for an event target to report
 * lost events to a subscriber.
 * @module
 */
import { option, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { programNode } from "../node/program-node.ts";
import { stringifyChecked } from "./checked-json.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { TRIGGER_KEY } from "./options.ts";
import type { TriggerOptions } from "./options.ts";
import { Triggers } from "./triggers.ts";
import type { TriggerListener } from "./triggers.ts";

/* oxlint-disable typescript/no-explicit-any -- Yoga gives payloads their types */

/** Options of `createEventTarget`. Use the same options on every instance. */
export interface EventTargetOptions extends TriggerOptions {
  /** Converts payloads to and from strings, as superjson does. @default JSON */
  readonly serializer?: { stringify(payload: any): string; parse(text: string): unknown };
}

/** Receives events whose `detail` is the payload. */
export type YogaListener = ((event: any) => void) | { handleEvent(event: any): void };

/** @internal */
export const EVENT_TARGET_OPTIONS: OptionTable<Required<EventTargetOptions>> = optionTable<
  Required<EventTargetOptions>
>(
  {
    key: TRIGGER_KEY,
    serializer: option.rule(
      "an object with the functions stringify and parse",
      (value: any) => typeof value?.stringify === "function" && typeof value.parse === "function",
      { stringify: stringifyChecked, parse: JSON.parse },
    ),
  },
  { needsObject: true },
);

/** Sends events to the listeners of all instances. */
export class HearsayEventTarget {
  readonly #triggers: Triggers;
  readonly #unsent: (error: unknown) => void;
  readonly #listeners = new Map<string, Map<YogaListener, TriggerListener>>();

  /** @internal */
  constructor(node: NodeOrOptions, options: EventTargetOptions) {
    const { key, serializer } = EVENT_TARGET_OPTIONS.resolve(options);
    const program = programNode(node);
    this.#unsent = unsentReporter(program, key);
    this.#triggers = new Triggers(program, key, {
      stringify: (payload) => serializer.stringify(payload),
      parse: (text) => serializer.parse(text),
    });
  }

  /**
   * Calls the listener for each event of this type from now on.
   * @throws HearsayError `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  addEventListener(type: string, callback: YogaListener | null): void {
    const listeners = this.#listeners.get(type) ?? new Map<YogaListener, TriggerListener>();
    if (!callback || listeners.has(callback)) return;
    const listener = this.#listenerFor(type, callback);
    this.#triggers.subscribe(type, listener);
    this.#listeners.set(type, listeners.set(callback, listener));
  }

  /** Removes a listener. */
  removeEventListener(type: string, callback: YogaListener | null): void {
    const listeners = this.#listeners.get(type);
    const listener = callback && listeners?.get(callback);
    if (!callback || !listeners || !listener) return;
    listeners.delete(callback);
    if (listeners.size === 0) this.#listeners.delete(type);
    this.#triggers.unsubscribe(type, listener);
  }

  /**
   * Sends an event to the listeners of its type on all instances. If the event cannot be sent, the
   * node emits `trouble`.
   * @throws what the serializer throws
   */
  dispatchEvent(event: { readonly type: string; readonly detail?: unknown }): boolean {
    this.#triggers.publish(event.type, event.detail ?? null).catch(this.#unsent);
    return true;
  }

  /**
   * Removes all listeners and flushes the last events. Also closes the node if the adapter created
   * it.
   */
  close(): Promise<void> {
    this.#listeners.clear();
    return this.#triggers.close();
  }

  #listenerFor(type: string, callback: YogaListener): TriggerListener {
    /**
     * The error for the subscriber, which is kept until the subscriber's iterator has capacity for
     * it.
     */
    let failure: Promise<never> | undefined;
    const fail = (error: Error): void => {
      failure ??= Promise.reject(error);
      failure.catch(() => {});
    };
    const push = (value: unknown): unknown => {
      const event = Object.assign(new Event(type), { detail: failure ?? value });
      try {
        const result =
          typeof callback === "function" ? callback(event) : callback.handleEvent(event);
        failure = undefined;
        return result;
      } catch (error) {
        // A slow client is not an application error, so an overflow is not rethrown.
        if ((error as Error | undefined)?.name !== "RepeaterOverflowError") throw error;
        if (failure === undefined) fail(this.#triggers.reportSlowReader(type));
        return undefined;
      }
    };
    return {
      event: push,
      missed: (error) => {
        fail(error);
        return push(undefined);
      },
    };
  }
}
