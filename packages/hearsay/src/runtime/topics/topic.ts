/**
 * A topic: every subscriber gets what any node publishes on it.
 *
 *     publish ── encoding ──▶ tree ──▶ every node ── encoding ──▶ subscribers
 *
 * Made by `node.topic`. Typed by an encoding of the user's; JSON if none is given.
 * @module
 */
import type { Delivered } from "../../broadcast/index.ts";
import { abortable, HearsayError, NEVER, untilAborted } from "../../kernel/index.ts";
import type { AbortOptions, Instant } from "../../kernel/index.ts";
import { Emitter } from "../events/emitter.ts";
import type { EventBuffer, MissedEvents, Unsubscribe } from "../events/emitter.ts";
import { decodeWith } from "./topic-encoding.ts";
import type { ResolvedTopicOptions } from "./topic-options.ts";

/** A publication of any node, this one included. */
export interface TopicMessage<T> {
  readonly type: "message";
  readonly topic: string;
  readonly value: T;
  /** Name of the node that has published it. */
  readonly origin: string;
  /** Counts the origin's publications, of all topics, from 1. */
  readonly number: number;
  /** Links that it has crossed; 0 at its origin. */
  readonly hops: number;
}

/** What a topic needs of its node. */
export interface TopicPorts {
  /** Sends bytes to all at once, or resolves when the links have taken them. */
  publish(
    topic: string,
    payload: Uint8Array,
    options: ResolvedTopicOptions<unknown>,
  ): Promise<void> | undefined;
  /** Resolves when the node has a link that carries topics. */
  ready(): Promise<void>;
  /** The topic is closed here: its place is free. Resolves when the neighbours have its publications. */
  close(topic: string): Promise<void>;
  now(): Instant;
  /** Something was published that the encoding does not read. */
  undecodable(topic: string, origin: string, error: unknown): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

/** A topic that a node has opened or knows of, with its counters. */
export interface TopicView {
  readonly name: string;
  /** Whether this node's application has opened it. */
  readonly open: boolean;
  /** Published from here. */
  readonly published: number;
  /** Publications that wait for a link, or for room in the links. */
  readonly waiting: number;
  /** Come from others, or from here. */
  readonly delivered: number;
  /** Handlers and iterators. */
  readonly subscribers: number;
  /** Messages that iterators were too slow for. */
  readonly missed: number;
}

export class Topic<T = unknown> {
  readonly name: string;
  /** @internal */
  readonly options: ResolvedTopicOptions<T>;
  readonly #ports: TopicPorts;
  readonly #emitter: Emitter<TopicMessage<T>>;
  /** Encoded size of the message that is being delivered. */
  #bytes = 0;
  #published = 0;
  #waiting = 0;
  /** When it was opened here, or the node started. */
  #since: Instant = NEVER;
  /** Why nothing can be published any more. */
  #ended: string | undefined;
  #closed: Promise<void> | undefined;
  #delivered = 0;
  #subscribers = 0;

  constructor(name: string, options: ResolvedTopicOptions<T>, ports: TopicPorts) {
    this.name = name;
    this.options = options;
    this.#ports = ports;
    this.#emitter = new Emitter(ports.onError, () => this.#bytes);
  }

  /**
   * Publishes a value to all subscribers. Resolves when the links have taken it, so a program that
   * awaits it publishes no faster than they can send. Own subscribers get it at once, and in the
   * end all nodes that the overlay connects.
   * @param options a `signal` ends the wait; the value may be published all the same, unless the signal was aborted before the call
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_OPTION` for what the
   * encoding does not take, `ERR_STATE`
   */
  publish(value: T, options: AbortOptions = {}): Promise<void> {
    return abortable(() => this.#publish(value), options);
  }

  /**
   * Resolves when this node has a link to another node that uses topics. From then on its
   * subscribers get everything that is published.
   * @throws HearsayError `ERR_STATE` when the node stops first
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return untilAborted(this.#ports.ready(), options);
  }

  /**
   * Closes the topic at this node, for all users here: iterators end, and handlers are not called
   * any more. It no longer counts among the open topics, and can be opened again with other
   * options. All that happens at once. Publications that wait still go out.
   * @returns a promise that resolves when the neighbours have all publications, or are gone. It never rejects.
   */
  close(): Promise<void> {
    if (this.#ended === undefined) {
      this.end(`topic ${this.name} was closed: open it again first`);
      this.#closed = this.#ports.close(this.name);
    }
    return this.#closed ?? Promise.resolve();
  }

  /** Calls `handler` for every message from now on, until you call the returned function. */
  subscribe(handler: (message: TopicMessage<T>) => void): Unsubscribe {
    this.#subscribers++;
    const off = this.#emitter.on("message", handler);
    let subscribed = true;
    return () => {
      if (!subscribed) return;
      subscribed = false;
      this.#subscribers--;
      off();
    };
  }

  /**
   * All messages from now on, for `for await`. If the reader is slower than `buffer` allows, the
   * oldest are dropped, and an item `missed` has their number.
   */
  messages(
    buffer: Partial<EventBuffer> = {},
  ): AsyncIterableIterator<TopicMessage<T> | MissedEvents> {
    this.#subscribers++;
    const feed = this.#emitter.events({ ...this.#ports.buffer, ...buffer }, () => {
      this.#subscribers--;
    });
    return feed;
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<TopicMessage<T> | MissedEvents> {
    return this.messages();
  }

  /** Counters of this topic. */
  view(): TopicView {
    return {
      name: this.name,
      open: true,
      published: this.#published,
      waiting: this.#waiting,
      delivered: this.#delivered,
      subscribers: this.#subscribers,
      missed: this.#emitter.missed,
    };
  }

  /** @internal */
  deliver({ topic, origin, number, hops, payload, ageMs = 0 }: Delivered): void {
    if (!this.options.history && this.#ports.now() - ageMs < this.#since) return;
    this.#delivered++;
    if (this.#subscribers === 0) return;
    let value: T;
    try {
      value = decodeWith(this.options.encoding, payload);
    } catch (error) {
      return this.#ports.undecodable(topic, origin, error);
    }
    this.#bytes = payload.length;
    this.#emitter.emit({ type: "message", topic, value, origin, number, hops });
  }

  /** @internal From now on messages can come. */
  begin(): void {
    this.#since = this.#ports.now();
  }

  /** @internal Ends every iterator. Later publications are refused with the first reason. */
  end(reason: string): void {
    this.#ended ??= reason;
    this.#emitter.close();
  }

  async #publish(value: T): Promise<void> {
    if (this.#ended !== undefined) throw new HearsayError("ERR_STATE", this.#ended);
    const sent = this.#ports.publish(this.name, this.#encode(value), this.options);
    if (sent !== undefined) {
      this.#waiting++;
      try {
        await sent;
      } finally {
        this.#waiting--;
      }
    }
    this.#published++;
  }

  #encode(value: T): Uint8Array {
    let bytes: unknown;
    try {
      bytes = this.options.encoding.encode(value);
    } catch (error) {
      const message = `the encoding of topic ${this.name} does not take this value`;
      throw new HearsayError("ERR_OPTION", message, { option: "value", cause: error });
    }
    if (bytes instanceof Uint8Array) return bytes;
    const message = `the encoding of topic ${this.name} gives ${typeof bytes} instead of bytes`;
    throw new HearsayError("ERR_OPTION", message, { option: "encoding", expected: "a Uint8Array" });
  }
}
