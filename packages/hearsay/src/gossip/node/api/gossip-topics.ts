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
import { checkTopicCount } from "../../topic/api/topic-limits.ts";
import {
  checkSameOptions,
  checkTopicName,
  resolveTopicOptions,
} from "../../topic/api/topic-options.ts";
import type { TopicOptions } from "../../topic/api/topic-options.ts";
import { Topic } from "../../topic/api/topic.ts";
import type { OwnMessage, TopicOwner } from "../../topic/api/topic.ts";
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
  readonly #owner: TopicOwner;
  readonly #open = new Map<string, Topic>();
  /** The starts of the open topics that want no history. */
  readonly #starts = new LazyMap<string, TopicStart>();
  #clock: ClusterClock | undefined;
  #unread: UnreadMessages | undefined;
  #endReason: string | undefined;

  /** @param flush resolves when a peer has confirmed a topic's messages, or after a report */
  constructor(
    owner: Omit<TopicOwner, "reconsider" | "closeTopic">,
    flush: (name: string) => Promise<void>,
  ) {
    const closeTopic = async (name: string): Promise<void> => {
      const topic = this.#open.get(name) as Topic;
      const { published, waiting } = topic.view();
      this.#open.delete(name);
      this.#starts.delete(name);
      if (topic.hasSubscribed && topic.options.history) this.#unread?.markRead(name);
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
    this.#owner = { ...owner, reconsider: noop, closeTopic, ownHistory };
  }

  start({ reliable }: RunningGossip): void {
    this.#unread = new UnreadMessages(reliable.log);
    this.#clock = reliable.clock;
    for (const topic of this.#open.values()) this.#noteStart(topic);
    reliable.consult((name) => this.#starts.get(name));
  }

  open<T>(name: string, options: GossipTopicOptions<T>): Topic<T> {
    checkTopicName(name);
    checkNames(checkOptions(options), { encoding: true, history: true }, "topic");
    const known = this.#open.get(name) as Topic<T> | undefined;
    if (known !== undefined) {
      checkSameOptions(name, known.options, options);
      return known;
    }
    checkTopicCount(this.#open.size, this.#owner.calls);
    const topic = new Topic<T>(name, resolveTopicOptions(options), this.#owner);
    this.#open.set(name, topic as Topic);
    if (this.#endReason === undefined) this.#begin(topic as Topic);
    else topic.end(this.#endReason);
    return topic;
  }

  deliver(message: Delivered): void {
    if (this.#endReason !== undefined) return;
    this.delivered++;
    const topic = this.#open.get(message.topic);
    if (topic?.hasSubscribed !== true) this.#unread?.add(message);
    topic?.deliver(message, nameOfOrigin(message.origin));
  }

  /** The topic of a lost message is unknown, so every topic gets the report. */
  miss({ origin, count }: MessagesMissed): void {
    if (this.#endReason !== undefined) return;
    this.missed += count ?? 1;
    for (const topic of this.#open.values()) topic.miss(nameOfOrigin(origin), count);
  }

  /**
   * Rejects further messages. Resolves when asynchronous schemas have validated the earlier
   * messages.
   */
  async end(reason: string): Promise<void> {
    this.#endReason ??= reason;
    for (const topic of this.#open.values()) topic.end(reason);
    for (const topic of this.#open.values()) await topic.validating;
  }

  #noteStart({ name, options, since }: Topic): void {
    if (options.history || this.#clock === undefined) return;
    this.#starts.set(name, { at: since, stamp: this.#clock.stampAt(since) });
  }

  #begin(topic: Topic): void {
    topic.begin();
    this.#noteStart(topic);
    if (!topic.options.history) return;
    for (const message of this.#unread?.of(topic.name, "others", this.#owner.clock.now()) ?? [])
      topic.deliver(message, nameOfOrigin(message.origin));
  }
}
