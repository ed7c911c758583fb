/**
 * The subscriptions of this node, and its reaction to those of others. Each stream's edges follow
 * the subscribers. A new subscriber gets an announcement of each stream, and then requests the
 * history.
 * @module
 */
import { NEVER, NO_PEER } from "../kernel/index.ts";
import type { DirectoryInput, DirectoryView, Instant, PeerId } from "../kernel/index.ts";
import { MAX_DIRECT } from "../multicast/index.ts";
import type { PubSubProgress } from "./events.ts";
import type { EagerPush } from "./eager-push.ts";
import type { Grafts } from "./grafts.ts";
import type { LazyPush } from "./lazy-push.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicRow, TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./context.ts";
import { notKept } from "./wire.ts";

export interface SubscriptionsParts {
  readonly directory: DirectoryView;
  readonly streams: TopicStreams;
  readonly eager: EagerPush;
  readonly lazy: LazyPush;
  readonly grafts: Grafts;
}

export interface SavedSubscriptions {
  readonly unsettled: readonly string[];
  readonly changed: readonly (readonly [string, readonly PeerId[]])[];
  readonly deadline: Instant;
}

export class Subscriptions {
  /** Changes of one instant are applied together. */
  deadline: Instant = NEVER;
  readonly #parts: SubscriptionsParts;
  readonly #unsettled = new Set<string>();
  /** Topics whose subscribers have changed, with those that have come or begun anew. */
  readonly #changed = new Map<string, Set<PeerId>>();

  constructor(parts: SubscriptionsParts) {
    this.#parts = parts;
  }

  /** Of one topic, or of all. */
  ownStreams(topic: string | undefined): TopicStream[] {
    const { streams } = this.#parts;
    const topics = topic === undefined ? [...streams.topics] : [streams.topic(topic)];
    return topics.flatMap((one) => one?.own ?? []);
  }

  set(name: string, isSubscribed: boolean, context: PubSubContext): void {
    const { streams } = this.#parts;
    if (isSubscribed === (streams.topic(name)?.isSubscribed ?? false)) return;
    const topic = streams.openTopic(name);
    topic.isSubscribed = isSubscribed;
    topic.readyAt = NEVER;
    context.effects.signalDirectory({ type: "declare", kind: "topic", name, isOpen: isSubscribed });
    if (isSubscribed) {
      this.#unsettled.add(name);
      return void this.#note(name, context.now);
    }
    this.#unsettled.delete(name);
    topic.successor = undefined;
    for (const stream of topic.streams ?? []) if (!stream.isOwn) this.#leave(stream, context);
    streams.tidy(topic);
  }

  onDirectory(input: DirectoryInput, context: PubSubContext): void {
    const { streams } = this.#parts;
    if (input.type === "settled") {
      if (input.isFirst) this.reshape(context, true);
      this.#onSettled(context);
    }
    if (input.type === "zonesChanged") {
      for (const { name } of streams.topics) this.#note(name, context.now);
    }
    if (input.type !== "changed" || input.kind !== "topic") return;
    for (const name of input.names) {
      const newcomers = this.#note(name, context.now);
      if (input.isOpen) newcomers?.add(input.peer);
    }
  }

  /**
   * Follows the changes that wait.
   * @param isSurvey this node is learning the subscribers for the first time. It may exit as soon
   * as it knows them, so they get what it has published meanwhile without asking.
   */
  reshape(context: PubSubContext, isSurvey: boolean = !this.#parts.directory.isComplete): void {
    for (const [name, newcomers] of this.#changed) {
      const topic = this.#parts.streams.topic(name);
      if (topic !== undefined) this.#reshapeTopic(topic, newcomers, isSurvey, context);
    }
    this.#changed.clear();
    this.deadline = NEVER;
  }

  save(): SavedSubscriptions {
    const changed = Array.from(this.#changed, ([name, peers]) => [name, [...peers]] as const);
    return { unsettled: [...this.#unsettled], changed, deadline: this.deadline };
  }

  restore({ unsettled, changed, deadline }: SavedSubscriptions): void {
    for (const name of unsettled) this.#unsettled.add(name);
    for (const [name, peers] of changed) this.#changed.set(name, new Set(peers));
    this.deadline = deadline;
  }

  /** `undefined` for a topic that this node has no part in. */
  #note(name: string, now: Instant): Set<PeerId> | undefined {
    const topic = this.#parts.streams.topic(name);
    if (topic === undefined) return undefined;
    const newcomers = this.#changed.get(name) ?? new Set();
    topic.tree = undefined;
    this.#changed.set(name, newcomers);
    this.deadline = now;
    return newcomers;
  }

  #onSettled({ now, effects }: PubSubContext): void {
    const { streams, directory } = this.#parts;
    // A node that is alone has no guarantee of delivery yet.
    for (const name of directory.hasOthers ? this.#unsettled : []) {
      if (!directory.isSettled("topic", name)) continue;
      this.#unsettled.delete(name);
      (streams.topic(name) as TopicRow).readyAt = now;
    }
    effects.notify<PubSubProgress>({ type: "subscriptionsSettled" });
  }

  #reshapeTopic(
    topic: TopicRow,
    newcomers: ReadonlySet<PeerId>,
    isSurvey: boolean,
    context: PubSubContext,
  ): void {
    const { streams, directory, eager, lazy } = this.#parts;
    const before = topic.successor;
    const subscribers = directory.membersWith("topic", topic.name);
    const successor = topic.isSubscribed ? nearest(subscribers, directory) : undefined;
    const isFlat =
      subscribers.length < MAX_DIRECT &&
      subscribers.every((peer) => directory.zoneOf(peer) === directory.zone);
    const hasNewSuccessor = successor !== before || newcomers.has(successor ?? NO_PEER);
    const mustAnnounce = hasNewSuccessor || (topic.isFlat && !isFlat);
    topic.successor = successor;
    topic.isFlat = isFlat;
    for (const stream of topic.streams ?? []) {
      const from = stream.isOwn && isSurvey ? 1 : stream.head + 1;
      const changed = eager.reshape(stream, from, (peer) => subscribers.includes(peer));
      for (const feed of stream.feeds) {
        if (changed.includes(feed) || newcomers.has(feed.peer))
          eager.announce(stream, feed.peer, 0, context);
      }
      if (changed.length > 0) lazy.note(stream, context);
      if (mustAnnounce) lazy.toSuccessor(stream, lazy.waitOf(stream), context);
    }
    streams.tidy(topic);
  }

  /** Its head stays, so that nothing comes twice if the topic is opened again. */
  #leave(stream: TopicStream, context: PubSubContext): void {
    const { grafts } = this.#parts;
    grafts.prune(stream, context);
    grafts.forget(stream.name.id);
    stream.treeReach = stream.graftReach = 0;
    // Those that have grafted this node would wait for it.
    for (const { peer, isTree, next } of stream.feeds) {
      if (!isTree && next <= stream.head) context.effects.post(peer, notKept(stream.name.id));
    }
    stream.feeds = [];
  }
}

function nearest(members: readonly PeerId[], directory: DirectoryView): PeerId | undefined {
  let best = members[0];
  for (const peer of members) {
    if (directory.distanceTo(peer) < directory.distanceTo(best as PeerId)) best = peer;
  }
  return best;
}
