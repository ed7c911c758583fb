/**
 * The open topics of a gossip node. Every node relays every topic, so peers do not need to know
 * which topics are open.
 * @module
 */
import { checkNames, checkOptions, LazyMap } from "../../../core/kernel/index.ts";
import { nameOfOrigin } from "../../broadcast/index.ts";
import type { Delivered } from "../../broadcast/index.ts";
import type { ClusterClock } from "../../reliable-broadcast/cluster-clock.ts";
import type { TopicStart } from "../../reliable-broadcast/doubtful-copies.ts";
import type { MessagesMissed } from "../../reliable-broadcast/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { OpenTopics } from "../../topic/api/open-topics.ts";
import type { TopicOptions } from "../../topic/api/topic-options.ts";
import type { OwnMessage, Topic, TopicOwner } from "../../topic/api/topic.ts";
import type { RunningGossip } from "./running-gossip.ts";
import { UnreadMessages } from "./unread-messages.ts";

/** Options of `gossip.topic`. */
export interface GossipTopicOptions<T> extends Pick<TopicOptions<T>, "encoding"> {
  /**
   * Whether the first subscriber gets the earlier messages that this node or its peers still have.
   * @default true
   */
  readonly history?: boolean;
}

export class GossipTopics {
  delivered = 0;
  missed = 0;
  readonly opened: OpenTopics;
  readonly #owner: TopicOwner;
  /** For each topic, the start of its latest subscription without history. */
  readonly #starts = new LazyMap<string, TopicStart>();
  #clock: ClusterClock | undefined;
  #unread: UnreadMessages | undefined;

  /** @param flush resolves when a peer has confirmed a topic's messages, or after a report */
  constructor(
    owner: Omit<TopicOwner, "reconsider" | "closeTopic" | "receivers">,
    flush: (name: string) => Promise<void>,
  ) {
    const closeTopic = async (name: string): Promise<void> => {
      const topic = this.opened.closeHandle(name);
      const { published, waiting } = topic.view();
      if (published + waiting === 0) return;
      await topic.validating;
      await flush(name);
    };
    const ownHistory = (name: string): OwnMessage[] =>
      (this.#unread?.of(name, "own", owner.clock.now()) ?? []).map(
        ({ origin, number, payload }) => {
          return { origin: nameOfOrigin(origin), number, payload };
        },
      );
    const receivers = (name: string): readonly Topic[] => this.opened.receivers(name);
    const onStart = (name: string): void => this.#noteStart(name);
    this.#owner = { ...owner, reconsider: noop, onStart, closeTopic, ownHistory, receivers };
    this.opened = new OpenTopics(this.#owner, {
      begin: (topic) => this.#begin(topic),
      markRead: ({ name }) => this.#unread?.markRead(name),
      onRemoved: (name) => this.#noteStart(name),
    });
  }

  start({ reliable }: RunningGossip): void {
    this.#unread = new UnreadMessages(reliable.log);
    this.#clock = reliable.clock;
    for (const { name } of this.opened.allReceivers()) this.#noteStart(name);
    reliable.consult((name) => this.#starts.get(name));
  }

  open<T>(name: string, options: GossipTopicOptions<T>): Topic<T> {
    checkNames(checkOptions(options), { encoding: true, history: true }, "topic");
    return this.opened.open(name, options);
  }

  deliver(message: Delivered): void {
    if (this.opened.isEnded) return;
    this.delivered++;
    const receivers = this.opened.receivers(message.topic);
    const isRead = receivers.length > 0 && receivers.every((topic) => topic.hasSubscribed);
    if (!isRead) this.#unread?.add(message);
    this.opened.deliver(message, nameOfOrigin(message.origin));
  }

  /** The topic of a lost message is unknown, so every topic gets the report. */
  miss({ origin, count }: MessagesMissed): void {
    if (this.opened.isEnded) return;
    this.missed += count ?? 1;
    for (const topic of this.opened.allReceivers()) topic.miss(nameOfOrigin(origin), count);
  }

  /**
   * Rejects further messages. Resolves when asynchronous schemas have validated the earlier
   * messages.
   */
  async end(reason: string): Promise<void> {
    this.opened.end(reason);
    for (const topic of this.opened.all()) await topic.validating;
  }

  #noteStart(name: string): void {
    const receivers = this.opened.receivers(name).filter(({ options }) => !options.history);
    const since = Math.max(...receivers.map(({ latestStart }) => latestStart));
    if (receivers.length === 0 || this.#clock === undefined) this.#starts.delete(name);
    else this.#starts.set(name, { at: since, stamp: this.#clock.stampAt(since) });
  }

  #begin(topic: Topic): void {
    topic.begin();
    this.#noteStart(topic.name);
    if (!topic.options.history) return;
    for (const message of this.#unread?.of(topic.name, "others", this.#owner.clock.now()) ?? [])
      topic.deliver(message, nameOfOrigin(message.origin));
  }
}
