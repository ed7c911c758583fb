/**
 * The topics of a node: those that its application has opened, and known ones of others.
 * @module
 */
import type { Delivered, OrderCommand, Skipped } from "../../broadcast/index.ts";
import { HearsayError, optionError } from "../../kernel/index.ts";
import type { Instant, NodeEvent } from "../../kernel/index.ts";
import type { MessagesLost, RunReceived, StreamsHandedOver } from "../../pubsub/index.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import { Publications } from "./publications.ts";
import type { PublicationsPorts } from "./publications.ts";
import { Topic } from "./topic.ts";
import type { TopicPorts, TopicView } from "./topic.ts";
import { checkSameOptions, checkTopicName, resolveTopicOptions } from "./topic-options.ts";
import type { TopicOptions } from "./topic-options.ts";

export interface TopicsPorts extends PublicationsPorts {
  /** A topic has been opened: links of the overlay are needed. */
  wake(): void;
  /** Whether this node has a link of the overlay. */
  hasLink(): boolean;
  /** Says whether messages on a topic that come on the overlay are delivered in order. */
  order(command: OrderCommand): void;
  now(): Instant;
  /** The order of topics that are opened without the option. */
  readonly defaultOrder: "none" | "sender";
  undecodable(topic: string, origin: string, error: unknown): void;
  onError(error: unknown): void;
  trouble(error: Error): void;
  skipped(event: Skipped): void;
  readonly buffer: EventBuffer;
}

/**
 * Open topics of a node. More are refused with `ERR_QUEUE_FULL`. Room for a topic for each user of
 * a large server.
 */
const MAX_TOPICS = 131_072;
/**
 * Topics of others that `node.topics()` lists. Further ones are left out. Other nodes must not fill
 * the memory of this one.
 */
const MAX_LISTED_TOPICS = 1024;

/** Waits in `ready`. */
interface ReadyWaiter {
  readonly topic: string;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** A topic, whatever its type. */
type OpenTopic = Omit<Topic, "publish" | "subscribe" | "messages" | typeof Symbol.asyncIterator>;

export class Topics implements Subsystem {
  readonly #ports: TopicsPorts;
  readonly #open = new Map<string, OpenTopic>();
  /** Counts of received messages on topics that are not open here. */
  readonly #unopenedCounts = new Map<string, number>();
  readonly #publications: Publications;
  readonly #portsOfTopics: TopicPorts;
  readonly #readyWaiters = new Set<ReadyWaiter>();
  /** Topics that may have begun or ceased to want messages in the code that runs now. */
  readonly #undeclared = new Set<string>();
  /** Why nothing more can be opened: the node was stopped. */
  #ended: Error | undefined;

  constructor(ports: TopicsPorts) {
    const publications = new Publications(ports, (own) => this.#open.get(own.topic)?.deliver(own));
    this.#ports = ports;
    this.#publications = publications;
    this.#portsOfTopics = {
      publish: (topic, payload, options) => publications.publish(topic, payload, options),
      ready: (topic) => this.#ready(topic),
      close: (topic) => this.#close(topic),
      reconsider: (topic) => this.#reconsider(topic),
      now: () => ports.now(),
      undecodable: (...facts) => ports.undecodable(...facts),
      onError: (error) => ports.onError(error),
      trouble: (error) => ports.trouble(error),
      buffer: ports.buffer,
    };
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open<T>(name: string, options: TopicOptions<T>): Topic<T> {
    checkTopicName(name);
    if (typeof options !== "object" || options === null)
      throw optionError("topic", "options in an object", options);
    // Its type is what the application said when it opened it first.
    const known = this.#open.get(name) as Topic<T> | undefined;
    if (known !== undefined) {
      checkSameOptions(name, known.options, options);
      return known;
    }
    const resolved = resolveTopicOptions(options, this.#ports.defaultOrder);
    if (this.#open.size >= MAX_TOPICS) {
      const message = `${MAX_TOPICS} topics are open already: close those that are no longer used`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const topic = new Topic<T>(name, resolved, this.#portsOfTopics);
    this.#open.set(name, topic);
    this.#unopenedCounts.delete(name);
    if (this.#ended !== undefined) {
      topic.end(this.#ended.message);
      return topic;
    }
    this.#begin(topic);
    if (this.#open.size === 1) this.#ports.wake();
    return topic;
  }

  /** Open topics, and known ones of others. */
  views(): TopicView[] {
    const others = new Map(this.#unopenedCounts);
    for (const name of this.#ports.streams()?.names() ?? []) {
      if (others.size >= MAX_LISTED_TOPICS) break;
      if (!this.#open.has(name) && !others.has(name)) others.set(name, 0);
    }
    const known = Array.from(others, ([name, delivered]) => {
      return { name, open: false, published: 0, waiting: 0, delivered, subscribers: 0, missed: 0 };
    });
    return [...Array.from(this.#open.values(), (topic) => topic.view()), ...known];
  }

  start(): void {
    for (const topic of this.#open.values()) this.#begin(topic);
    if (this.#open.size > 0) this.#ports.wake();
  }

  deliver(event: NodeEvent): boolean {
    switch (event.type) {
      case "runReceived":
        this.#open.get((event as RunReceived).topic)?.deliverRun(event as RunReceived);
        return true;
      case "delivered":
        this.#onBroadcast(event as Delivered);
        return true;
      case "messagesLost":
        this.#onLost(event as MessagesLost);
        return true;
      case "streamsHandedOver":
        this.#publications.onHandedOver((event as StreamsHandedOver).ticket);
        return true;
      case "linksDrained":
      case "subscribersFree":
        this.#publications.release();
        return true;
      case "subscriptionsSettled":
        this.#publications.onSettled();
        this.#resolveReady();
        return true;
      case "greeted":
      case "neighbourUp":
        this.#publications.release();
        this.#resolveReady();
        return event.type === "greeted";
      default:
        return false;
    }
  }

  /** Resolves when others have what this node has published, or are gone. It has no limit of time. */
  handOn(): Promise<void> {
    return this.#publications.handOn(undefined);
  }

  /** Describes what `handOn` still waits for. */
  unconfirmed(): string[] {
    const waiting = this.views().filter((view) => view.waiting > 0);
    const descriptions = [
      ...waiting.map(({ name }) => `publications on ${JSON.stringify(name)}`),
      ...this.#publications.awaited.map((member) => `messages to ${member}`),
    ];
    return descriptions.length > 0 ? descriptions : ["the latest publications"];
  }

  close(error: Error): void {
    this.#ended = error;
    this.#publications.close(error);
    for (const { reject } of this.#readyWaiters) reject(error);
    for (const topic of this.#open.values()) topic.end(error.message);
  }

  /** A message that goes to all nodes. */
  #onBroadcast(event: Delivered): void {
    const { topic: name, origin, epoch, number, hops } = event;
    const topic = this.#open.get(name);
    if (topic === undefined) {
      const count = this.#unopenedCounts.get(name);
      if (count === undefined && this.#unopenedCounts.size >= MAX_LISTED_TOPICS) return;
      return void this.#unopenedCounts.set(name, (count ?? 0) + 1);
    }
    if (hops === 0 && topic.options.delivery !== "tree") this.#publications.name(event);
    topic.deliver(event);
    if (hops === 0) return;
    this.#ports.streams()?.command({ type: "arrived", topic: name, origin, epoch, number });
  }

  #onLost(event: MessagesLost): void {
    const { topic, origin, epoch, from, to, count } = event;
    this.#open.get(topic)?.miss(origin, count);
    this.#ports.skipped({ type: "skipped", origin, epoch, from, to, topic, count });
  }

  /** From here on the topic's messages come. */
  #begin(topic: OpenTopic): void {
    topic.begin();
    this.#order(topic, true);
    this.#reconsider(topic.name);
  }

  #order({ name, options: { order, history } }: OpenTopic, isOrdered: boolean): void {
    if (order === "sender") this.#ports.order({ type: "order", topic: name, isOrdered, history });
  }

  #reconsider(name: string): void {
    if (this.#ports.streams() === undefined) return;
    if (this.#undeclared.size === 0) this.#ports.soon(() => this.#declare());
    this.#undeclared.add(name);
  }

  /** Not earlier, so that a node which opens a topic and publishes at once never subscribes. */
  #declare(): void {
    const names = [...this.#undeclared];
    const streams = this.#ports.streams();
    this.#undeclared.clear();
    streams?.command({ type: "wake" });
    for (const topic of names) {
      const isSubscribed = this.#open.get(topic)?.decide() ?? false;
      streams?.command({ type: "subscribe", topic, isSubscribed });
    }
    this.#resolveReady();
  }

  #close(name: string): Promise<void> {
    const topic = this.#open.get(name) as OpenTopic;
    this.#open.delete(name);
    this.#order(topic, false);
    // At once: if it is opened again, that is a new subscription.
    this.#ports.streams()?.command({ type: "subscribe", topic: name, isSubscribed: false });
    const { published, waiting } = topic.view();
    return published + waiting === 0 ? Promise.resolve() : this.#publications.handOn(name);
  }

  #isReady(topic: string): boolean {
    const isSettled = this.#ports.streams()?.isSettled(topic) ?? true;
    return isSettled && !this.#undeclared.has(topic);
  }

  #ready(topic: string): Promise<void> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    if (this.#ports.hasLink() && this.#isReady(topic)) return Promise.resolve();
    return new Promise((resolve, reject) => this.#readyWaiters.add({ topic, resolve, reject }));
  }

  #resolveReady(): void {
    if (!this.#ports.hasLink()) return;
    for (const one of this.#readyWaiters) {
      if (!this.#isReady(one.topic)) continue;
      this.#readyWaiters.delete(one);
      one.resolve();
    }
  }
}
