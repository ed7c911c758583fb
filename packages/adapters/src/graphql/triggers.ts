/**
 * Routes events by trigger name, for both GraphQL adapters. Each trigger maps to a topic, which is
 * open while it is in use.
 * @see docs/adapters/graphql.md
 * @module
 */
import { createHash } from "node:crypto";
import { HearsayError } from "hearsay";
import type { AbortOptions, Topic } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/internal";
import { callListener } from "../node/calls.ts";
import { readyWithin } from "../node/ready-wait.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { reportTrouble } from "../node/troubles.ts";
import { refusedArgument } from "./options.ts";
import { EventPublisher, openTriggerTopic, READY_TIMEOUT_MS } from "./publisher.ts";

export interface EventFormat {
  stringify(value: unknown): unknown;
  parse(text: string, trigger: string): unknown;
}

export interface TriggerListener {
  /** @param size the length of the event's text */
  event(value: unknown, size: number): unknown;
  /** Called when events have been lost. Later events are still delivered. */
  missed?(error: HearsayError): unknown;
  /** Called when the adapter has closed. */
  closed?(): void;
}

interface Subscribed {
  readonly listeners: Set<TriggerListener>;
  readonly topic: Topic<string>;
  readonly unsubscribe: () => void;
}

/** The maximum length of a topic name, which equals the library's `MAX_TOPIC_BYTES`. */
const TOPIC_BYTES = 128;

export class Triggers {
  /** Flushes the pending events, and closes the node if the adapter created it. */
  readonly close: () => Promise<void>;
  readonly #program: ProgramNode;
  readonly #key: string;
  readonly #format: EventFormat;
  readonly #publisher: EventPublisher;
  readonly #subscribed = new Map<string, Subscribed>();
  #reportedAt = -Infinity;
  #isClosed = false;

  constructor(program: ProgramNode, key: string, format: EventFormat) {
    this.#program = program;
    this.#key = key;
    this.#format = format;
    this.#publisher = new EventPublisher(program);
    this.close = endWithNode(program, `GraphQL events ${key}`, () => this.#end(), {
      hasClients: () => this.#subscribed.size > 0,
    });
  }

  /**
   * Publishes an event. Local subscribers receive the value after serialization and parsing, like
   * remote subscribers.
   * @throws what the serializer throws; HearsayError `ERR_OPTION`
   */
  publish(trigger: string, value: unknown): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#closed());
    const text = this.#format.stringify(value);
    if (typeof text !== "string")
      throw refusedArgument("serializer", "a function that returns a string", text);
    return this.#publisher.publish(this.#topicName(trigger), text);
  }

  /** @throws HearsayError `ERR_STATE`, `ERR_QUEUE_FULL` */
  subscribe(trigger: string, listener: TriggerListener): void {
    if (this.#isClosed) throw this.#closed();
    (this.#subscribed.get(trigger) ?? this.#open(trigger)).listeners.add(listener);
  }

  unsubscribe(trigger: string, listener: TriggerListener): void {
    const subscribed = this.#subscribed.get(trigger);
    if (subscribed?.listeners.delete(listener) !== true || subscribed.listeners.size > 0) return;
    this.#subscribed.delete(trigger);
    subscribed.unsubscribe();
    this.#publisher.retire([subscribed.topic]);
  }

  /** Resolves when the other instances know that this instance subscribes to the trigger. */
  known(trigger: string): Promise<void> {
    const { node, platform } = this.#program;
    const ready = async (options: AbortOptions): Promise<void> => {
      await node.ready(options);
      await this.#subscribed.get(trigger)?.topic.ready(options);
    };
    return readyWithin(ready, READY_TIMEOUT_MS, platform);
  }

  /** Reports that a subscriber has not read its events, and returns the error for it. */
  reportSlowReader(trigger: string): HearsayError {
    const error = missedEvents(trigger, "the subscriber reads too slowly");
    this.#report(error);
    return error;
  }

  #open(trigger: string): Subscribed {
    const topic = openTriggerTopic(this.#program.node, this.#topicName(trigger));
    const listeners = new Set<TriggerListener>();
    const unsubscribe = topic.subscribe(({ value }) => this.#deliver(trigger, value, listeners), {
      onMissed: ({ count }) => {
        const why = `its server was partitioned or too slow to receive ${count} of them`;
        this.#lose(missedEvents(trigger, why), listeners);
      },
    });
    const subscribed = { listeners, topic, unsubscribe };
    this.#subscribed.set(trigger, subscribed);
    return subscribed;
  }

  #deliver(trigger: string, text: string, listeners: Set<TriggerListener>): void {
    let value: unknown;
    try {
      value = this.#format.parse(text, trigger);
    } catch (cause) {
      return this.#lose(
        missedEvents(trigger, "its server could not parse an event", cause),
        listeners,
      );
    }
    this.#callEach(listeners, (listener) => listener.event(value, text.length));
  }

  /** Calls each listener, except those that are added during the iteration. */
  #callEach(listeners: Set<TriggerListener>, call: (one: TriggerListener) => unknown): void {
    for (const listener of Array.from(listeners)) {
      if (!listeners.has(listener)) continue;
      void callListener(this.#program.node, "a GraphQL subscriber", () => call(listener));
    }
  }

  #lose(error: HearsayError, listeners: Set<TriggerListener>): void {
    this.#report(error);
    this.#callEach(listeners, (listener) => listener.missed?.(error));
  }

  #report(error: HearsayError): void {
    const now = this.#program.platform.now();
    if (now - this.#reportedAt < REPORT_INTERVAL_MS) return;
    this.#reportedAt = now;
    reportTrouble(this.#program, error);
  }

  #topicName(trigger: string): string {
    const name = `${this.#key} ${trigger}`;
    if (Buffer.byteLength(name) <= TOPIC_BYTES) return name;
    return `${this.#key}#${createHash("sha256").update(trigger).digest("base64url")}`;
  }

  #end(): Promise<void> {
    this.#isClosed = true;
    for (const [trigger, { listeners }] of this.#subscribed) {
      this.#callEach(listeners, (listener) => {
        this.unsubscribe(trigger, listener);
        listener.closed?.();
      });
    }
    return this.#publisher.close();
  }

  #closed(): HearsayError {
    const message = `the GraphQL adapter "${this.#key}" is closed: stop the server before you close the adapter`;
    return new HearsayError("ERR_STATE", message);
  }
}

/** A client may see the error message, so the message names neither the trigger nor a member. */
function missedEvents(trigger: string, why: string, cause?: unknown): HearsayError {
  const message = `a subscription has missed events, because ${why}: subscribe again, and load the current data`;
  return new HearsayError("ERR_MISSED", message, { received: trigger, cause });
}
