/**
 * The `PubSubEngine` of graphql-subscriptions 2 and 3.
 * @module
 */
import { option, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { stringifyChecked } from "./checked-json.ts";
import { EventIterator } from "./event-iterator.ts";
import { refusedArgument, TRIGGER_KEY } from "./options.ts";
import type { TriggerOptions } from "./options.ts";
import { Triggers } from "./triggers.ts";
import type { TriggerListener } from "./triggers.ts";

/* oxlint-disable typescript/no-explicit-any -- payloads have no type in graphql-subscriptions */

/** Options of `createPubSub`. Use the same options on every instance. */
export interface PubSubOptions extends TriggerOptions {
  /** Converts a payload to a string. @default JSON; a value that JSON would lose is rejected */
  readonly serializer?: (payload: any) => string;
  /** Converts a string to a payload. `channel` is the trigger. @default JSON.parse */
  readonly deserializer?: (text: string, context: { channel: string }) => unknown;
  /**
   * The second argument of `JSON.parse`, for example to restore dates. Cannot be combined with
   * `deserializer`.
   */
  readonly reviver?: (key: string, value: any) => unknown;
  /**
   * The number of bytes of events that can be queued in one iterator. Above this limit, the
   * iterator throws `ERR_MISSED`.
   * @default 16 MiB
   */
  readonly maxQueuedBytes?: number;
}

type Settings = { readonly key: string; readonly maxQueuedBytes: number } & {
  readonly [K in Exclude<keyof PubSubOptions, "key" | "maxQueuedBytes">]: PubSubOptions[K];
};

/** @internal */
export const PUB_SUB_OPTIONS: OptionTable<Settings> = optionTable<Settings>(
  {
    key: TRIGGER_KEY,
    serializer: option.function(undefined),
    deserializer: option.function(undefined),
    reviver: option.function(undefined),
    maxQueuedBytes: option.rule(
      "a positive integer",
      (value) => Number.isSafeInteger(value) && (value as number) > 0,
      16 << 20,
    ),
  },
  { needsObject: true },
);

/** Sends events to the subscribers of all instances. */
export class HearsayPubSub {
  readonly #triggers: Triggers;
  readonly #maxQueuedBytes: number;
  readonly #subscriptions = new Map<number, readonly [string, TriggerListener]>();
  #lastId = 0;

  /** @internal */
  constructor(node: NodeOrOptions, options: PubSubOptions) {
    const { key, serializer, deserializer, reviver, maxQueuedBytes } =
      PUB_SUB_OPTIONS.resolve(options);
    if (deserializer !== undefined && reviver !== undefined) {
      throw refusedArgument("reviver", "no reviver when a deserializer is set", "both");
    }
    // The default equals that of a node's `eventBuffer`. A higher limit tolerates a longer stall of
    // a reader, but uses more memory per reader.
    this.#maxQueuedBytes = maxQueuedBytes;
    this.#triggers = new Triggers(programNode(node), key, {
      stringify: serializer ?? stringifyChecked,
      parse: (text, channel) =>
        deserializer === undefined ? JSON.parse(text, reviver) : deserializer(text, { channel }),
    });
  }

  /**
   * Sends an event to the subscribers of its trigger on all instances. Resolves when the send queue
   * has capacity for the next event.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_OPTION`, `ERR_STATE`; what
   * the serializer throws
   */
  async publish(trigger: string, payload: unknown): Promise<void> {
    return this.#triggers.publish(nameOf(trigger), payload);
  }

  /**
   * Calls `onMessage` for each event from now on. Resolves with an id for `unsubscribe` when the
   * other instances know about the subscription.
   * @throws HearsayError `ERR_OPTION`, also for the option `pattern`; `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  async subscribe(
    trigger: string,
    onMessage: ((payload: any) => unknown) | Function,
    options?: object,
  ): Promise<number> {
    const name = nameOf(trigger);
    if (typeof onMessage !== "function") {
      throw refusedArgument("onMessage", "a function", onMessage);
    }
    refusePatterns(options);
    const listener = { event: (value: unknown) => onMessage(value) };
    const id = ++this.#lastId;
    this.#triggers.subscribe(name, listener);
    this.#subscriptions.set(id, [name, listener]);
    await this.#triggers.known(name);
    return id;
  }

  /** Ends a subscription. A second call does nothing. */
  unsubscribe(id: number): void {
    const subscription = this.#subscriptions.get(id);
    this.#subscriptions.delete(id);
    if (subscription !== undefined) this.#triggers.unsubscribe(...subscription);
  }

  /**
   * Iterates over the events of one or more triggers, starting at the first `next()`. The iterator
   * throws `ERR_MISSED` if an event is lost.
   * @throws HearsayError `ERR_OPTION`
   */
  asyncIterableIterator<T>(
    triggers: string | readonly string[],
    options?: object,
  ): AsyncIterableIterator<T>;
  /**
   * This overload satisfies the type `PubSubEngine`, whose return type is a class with private
   * members.
   */
  asyncIterableIterator(triggers: string | readonly string[]): any;
  asyncIterableIterator(triggers: string | readonly string[], options?: object): unknown {
    refusePatterns(options);
    const names = [triggers].flat().map((trigger) => nameOf(trigger));
    return new EventIterator(this.#triggers, names, this.#maxQueuedBytes);
  }

  /** The name of `asyncIterableIterator` in graphql-subscriptions 2. */
  asyncIterator<T>(
    triggers: string | readonly string[],
    options?: object,
  ): AsyncIterableIterator<T> {
    return this.asyncIterableIterator<T>(triggers, options);
  }

  /**
   * Ends all subscriptions and flushes the last events. Also closes the node if the adapter created
   * it.
   */
  close(): Promise<void> {
    this.#subscriptions.clear();
    return this.#triggers.close();
  }
}

/** Accepts numbers too, because programs use ids and enums as triggers. */
function nameOf(trigger: unknown): string {
  if (typeof trigger === "string" || typeof trigger === "number") return `${trigger}`;
  throw refusedArgument("trigger", "a text", trigger);
}

/**
 * Rejects pattern subscriptions, because a program migrated from Redis would otherwise wait for
 * events that never arrive.
 */
function refusePatterns(options: { readonly pattern?: unknown } | undefined): void {
  if (!options?.pattern) return;
  const expected = "no pattern (list the triggers, or use one trigger and withFilter)";
  throw refusedArgument("pattern", expected, options.pattern);
}
