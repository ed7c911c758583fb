/**
 * The topics of a node: the topics that its application has opened, and the topics that it knows
 * from other nodes.
 * @module
 */
import type { Delivered, PublishRefused } from "../../../gossip/broadcast/index.ts";
import { unpackPayloads } from "../../../gossip/broadcast/packed-payloads.ts";
import {
  CONVERGENCE_MS,
  freeSpent,
  HearsayError,
  later,
  LazyMap,
  LazySet,
  optionError,
  Waiters,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, NodeEvent } from "../../../core/kernel/index.ts";
import type { MessagesLost, BatchReceived, StreamsHandedOver } from "../protocol/index.ts";
import type { NodeChannels } from "../../channels/api/node-channels.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";
import type { EventBuffer } from "../../../runtime/events/emitter.ts";
import type { Clock, Ports } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Readiness } from "../../../gossip/bootstrap/api/readiness.ts";
import type { Subsystem, Unconfirmed } from "../../../runtime/subsystem/subsystem.ts";
import { Publications, soon } from "./publications.ts";
import type { TopicNode, TopicsHost } from "./publications.ts";
import type { ReadersBehind } from "../../../gossip/topic/protocol/pace.ts";
import { earliestStart, OpenTopics } from "../../../gossip/topic/api/open-topics.ts";
import type { OwnMessage, Topic, TopicOwner, TopicView } from "../../../gossip/topic/api/topic.ts";
import { MAX_TOPICS } from "../../../gossip/topic/api/topic-limits.ts";
import type { TopicOptions } from "../../../gossip/topic/api/topic-options.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { CheckedNetworkOptions } from "../../../runtime/options/network-options.ts";
import type { Tracing } from "../../../runtime/options/tracing.ts";

/**
 * The maximum number of topics of other nodes that `node.topics()` lists. Further topics are left
 * out, so that other nodes cannot fill this node's memory.
 */
const MAX_LISTED_TOPICS = 1024;

interface Options extends Pick<CheckedNetworkOptions, "name" | "discovery"> {
  readonly eventBuffer: EventBuffer;
  readonly tracing: Tracing | undefined;
}

export class Topics implements Subsystem, TopicOwner {
  readonly publications: Publications;
  readonly opened: OpenTopics = new OpenTopics(this, {
    begin: (topic) => this.#begin(topic),
    markRead: ({ name }) => {
      this.publications.endBatch(name);
      this.publications.command({ type: "ownRead", topic: name });
    },
    onRemoved: (name) => this.#onRemoved(name),
  });
  readonly calls: Calls;
  readonly clock: Clock;
  readonly after: After = (ms, callback) => this.clock.wake(later(this.clock.now(), ms), callback);
  readonly host: TopicsHost;
  readonly buffer: EventBuffer;
  readonly tracing: Options["tracing"];
  readonly undecodable: TopicOwner["undecodable"];
  /**
   * The readiness of the node. Topics wait for it because, with discovery, the first members that a
   * node meets may all be starting nodes too.
   */
  readonly #readiness: Readiness;
  readonly #hasDiscovery: boolean;
  /** The number of received messages for each topic that is not open on this node. */
  readonly #unopenedCounts = new LazyMap<string, number>();
  /** The pending `ready` calls of each topic. */
  readonly #unready = new LazyMap<string, Waiters>();
  /**
   * The topics whose subscription may have changed in the current tick, and has not been declared
   * yet.
   */
  readonly #undeclared = new LazySet<string>();
  /** Closed topics whose last publications wait for an asynchronous schema. */
  readonly #closing = new LazySet<Topic>();
  /**
   * The error with which the node was stopped. Topics that are opened afterwards end immediately.
   */
  #ended: Error | undefined;

  constructor(
    { name, eventBuffer, discovery, tracing }: Options,
    ports: Ports,
    host: TopicsHost,
    undecodable: TopicOwner["undecodable"],
    channels: NodeChannels,
    readiness: Readiness,
  ) {
    this.publications = new Publications(name, ports, host, channels, (own) => {
      this.opened.deliver(own);
    });
    this.clock = ports.clock;
    this.host = host;
    this.tracing = tracing;
    this.calls = host.calls;
    this.buffer = eventBuffer;
    this.undecodable = undecodable;
    this.#readiness = readiness;
    this.#hasDiscovery = discovery !== undefined;
  }

  /** @internal */
  capacities(): Capacity[] {
    return [{ kind: "topics", used: this.opened.size, limit: MAX_TOPICS }];
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open<T>(name: string, options: TopicOptions<T>): Topic<T> {
    if (typeof options !== "object" || options === null)
      throw optionError("topic", "options in an object", options);
    return this.opened.open(name, options);
  }

  receivers(name: string): readonly Topic[] {
    return this.opened.receivers(name);
  }

  /** Describes the open topics, and the topics that this node knows from other nodes. */
  views(): TopicView[] {
    const open = this.opened.views();
    const others = new Map([...this.#unopenedCounts].filter(([name]) => !open.has(name)));
    for (const name of this.host.running?.directory.names("topic") ?? []) {
      if (others.size >= MAX_LISTED_TOPICS) break;
      if (!open.has(name) && !others.has(name)) others.set(name, 0);
    }
    const known = Array.from(others, ([name, delivered]) => {
      return { name, open: false, published: 0, waiting: 0, delivered, subscribers: 0, missed: 0 };
    });
    return [...open.values(), ...known];
  }

  start(): void {
    for (const topic of this.opened.allReceivers()) this.#begin(topic);
    this.#readiness.ready({}).then(() => this.#resolveReady(), noop);
  }

  deliver(event: NodeEvent): boolean {
    switch (event.type) {
      case "runReceived": {
        const batch = event as BatchReceived;
        this.opened.each(batch.topic, (topic) => topic.deliverRun(batch));
        freeSpent(batch.payloads);
        return true;
      }
      case "delivered":
        this.#onBroadcast(event as Delivered);
        return true;
      case "publishRefused": {
        // `publish()` has already checked the size, so any other refusal comes from a user-defined
        // protocol.
        const { reason, topic } = event as PublishRefused;
        if (reason !== "tooMuchMail") return false;
        const message = `a message on topic ${topic} was dropped, because too many wait for direct mail: publish more slowly, or use the delivery "tree"`;
        this.host.warn(new HearsayError("ERR_QUEUE_FULL", message));
        return true;
      }
      case "messagesLost":
        this.#onLost(event as MessagesLost);
        return true;
      case "streamsHandedOver":
        this.publications.onHandedOver((event as StreamsHandedOver).ticket);
        return true;
      case "linksDrained":
      case "subscribersFree":
        this.publications.release();
        return true;
      case "subscriptionsSettled":
        this.publications.onSettled();
        this.#resolveReady();
        return true;
      case "fail":
      case "leave":
        // A node that is now alone waits for no link in the overlay.
        this.#resolveReady();
        return false;
      case "overlayStarted":
      case "neighbourUp":
        this.publications.release();
        this.#resolveReady();
        return event.type === "overlayStarted";
      default:
        return false;
    }
  }

  /**
   * Flushes everything that this node has published. Resolves when each receiver has the messages
   * or is gone. There is no timeout.
   */
  flush(): Promise<void> {
    const topics = [...this.opened.all(), ...this.#closing];
    const validating = topics.flatMap((topic) => topic.validating ?? []);
    if (validating.length === 0) return this.#flush(undefined);
    return Promise.all(validating).then(() => this.#flush(undefined));
  }

  /** Describes what `flush` still waits for. */
  unconfirmed(): string[] {
    const waiting = this.views().filter((view) => view.waiting > 0);
    const descriptions = [
      ...waiting.map(({ name }) => `publications on ${JSON.stringify(name)}`),
      ...this.publications.awaited.map((member) => `messages to ${member}`),
    ];
    return descriptions.length > 0 ? descriptions : ["the latest publications"];
  }

  /** Describes the messages since the given time that only an absent instance could have wanted. */
  unreceived(absentSince: number): Unconfirmed[] {
    const node = this.host.running as TopicNode | undefined;
    return (node?.pubSub.unreceived(absentSince, this.clock.now()) ?? []).map((name) => {
      return { what: `publications on ${JSON.stringify(name)}`, cause: "absent" };
    });
  }

  close(error: Error): void {
    this.#ended = error;
    this.publications.close(error);
    for (const waiters of this.#unready.values()) waiters.reject(error);
    this.opened.end(error.message);
  }

  ready(name: string, options: AbortOptions): Promise<void> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    const waiters = this.#unready.get(name) ?? new Waiters();
    const ready = waiters.wait(options);
    if (this.#isReady(name)) this.#confirm(name, waiters);
    else this.#unready.set(name, waiters);
    return ready;
  }

  reconsider(name: string): void {
    if (this.host.running === undefined) return;
    if (this.#undeclared.size === 0) soon(this.clock, () => this.#declare());
    this.#undeclared.add(name);
  }

  onStart(topic: string): void {
    const at = this.host.running?.driver.resumedAt ?? -Infinity;
    if (this.clock.now() - at < CONVERGENCE_MS)
      this.publications.command({ type: "resumed", topic, at });
  }

  onReaders(topic: string, behind: ReadersBehind, isFull: boolean): void {
    this.publications.credits.onReaders(topic, behind !== "none");
    this.publications.command({ type: "readers", topic, behind, isFull });
  }

  ownHistory(name: string): OwnMessage[] {
    const node = this.host.running as TopicNode | undefined;
    const messages: OwnMessage[] = [];
    this.publications.endBatch(name);
    for (const { origin, number, payloads, trace } of node?.pubSub.unreadOwn(name) ?? []) {
      unpackPayloads(payloads, (start, end, index) => {
        messages.push({
          origin,
          number: number + index,
          payload: payloads.subarray(start, end),
          trace,
        });
      });
    }
    return messages;
  }

  closeTopic(name: string): Promise<void> {
    const topic = this.opened.closeHandle(name);
    const { published, waiting } = topic.view();
    const { validating } = topic;
    if (validating === undefined) {
      return published + waiting === 0 ? Promise.resolve() : this.#flush(name);
    }
    this.#closing.add(topic);
    return validating.then(() => (this.#closing.delete(topic), this.#flush(name)));
  }

  #onRemoved(name: string): void {
    if (this.receivers(name).length > 0) return this.reconsider(name);
    this.publications.credits.onReaders(name, false);
    // Unsubscribe immediately, so that reopening the topic starts a new subscription.
    this.publications.command({ type: "subscribe", topic: name, isSubscribed: false });
  }

  /**
   * Flushes one topic, or all topics. With discovery, it flushes again when the node is ready,
   * because until then the node may know only other starting nodes and none of the subscribers.
   */
  #flush(name: string | undefined): Promise<void> {
    const flush = (): Promise<void> => this.publications.flush(name);
    const readiness = this.#readiness;
    const isSearching = this.#hasDiscovery && readiness.by === undefined;
    if (!isSearching || !this.publications.hasPublished) return flush();
    return Promise.all([flush(), readiness.ready({}).then(flush, noop)]).then(noop);
  }

  /** Handles a message that was broadcast to all nodes by flood, rumor or mail. */
  #onBroadcast(event: Delivered): void {
    const { topic: name, origin, epoch, number, hops } = event;
    if (this.receivers(name).length === 0) {
      const count = this.#unopenedCounts.get(name);
      if (count === undefined && this.#unopenedCounts.size >= MAX_LISTED_TOPICS) return;
      return void this.#unopenedCounts.set(name, (count ?? 0) + 1);
    }
    const delivery = this.opened.handle(name)?.options.delivery ?? "tree";
    if (hops === 0 && delivery !== "tree") this.publications.name(event);
    this.opened.deliver(event);
    if (hops === 0) return;
    this.publications.command({ type: "arrived", topic: name, origin, epoch, number });
  }

  #onLost(event: MessagesLost): void {
    const { topic, origin, epoch, from, to, count } = event;
    this.opened.each(topic, (receiver) => receiver.miss(origin, count));
    this.host.emit({ type: "skipped", origin, epoch, from, to, topic, count });
  }

  #begin(topic: Topic): void {
    this.#unopenedCounts.delete(topic.name);
    topic.begin();
    if (!topic.options.history) this.onStart(topic.name);
    topic.shareHistory(this.receivers(topic.name));
    this.reconsider(topic.name);
    const node = this.host.running as TopicNode | undefined;
    if (topic.options.delivery !== "flood") return;
    node?.driver.command(node.broadcast.overlay.name, { type: "flood" });
  }

  /**
   * Declares the changed subscriptions. The call is deferred, so that a node that opens a topic and
   * publishes immediately never subscribes.
   */
  #declare(): void {
    const names = [...this.#undeclared];
    this.#undeclared.clear();
    this.publications.command({ type: "wake" });
    for (const topic of names) {
      const wanting = this.receivers(topic).filter((receiver) => receiver.decide());
      const isSubscribed = wanting.length > 0;
      const since = earliestStart(wanting);
      this.publications.command({ type: "subscribe", topic, isSubscribed, since });
    }
    this.#resolveReady();
  }

  #isReady(name: string): boolean {
    const node = this.host.running as TopicNode | undefined;
    if (node === undefined || this.#undeclared.has(name)) return false;
    const { by, coverage } = this.#readiness;
    if (!node.directory.hasOthers) return by !== undefined;
    if (coverage === "provisional") return false;
    const needsOverlay = this.opened.handle(name)?.options.delivery === "flood";
    return node.directory.isSettled("topic", name) && (!needsOverlay || node.broadcast.canFlood);
  }

  #confirm(topic: string, waiters: Waiters): void {
    if (this.host.running?.directory.hasOthers === false)
      this.publications.command({ type: "readyAlone", topic });
    waiters.resolve();
  }

  #resolveReady(): void {
    for (const [name, waiters] of this.#unready) {
      if (this.#isReady(name)) this.#confirm(name, waiters);
      if (waiters.size === 0) this.#unready.delete(name);
    }
  }
}
