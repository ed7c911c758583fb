/**
 * Publish and subscribe. The messages that one process publishes on one topic form a _stream_,
 * which is sent to the members that subscribe to the topic.
 *
 *     few subscribers    the publisher sends to each subscriber directly
 *     many subscribers   Plumtree among the subscribers: eager-push.ts, lazy-push.ts and grafts.ts
 *
 * A subscriber gets each message of a stream once and in order. Messages that are no longer in any
 * node's log are reported as lost.
 * @see docs/protocols/publish-subscribe.md; Leitão, Pereira, Rodrigues 2007, Epidemic Broadcast
 * Trees
 * @module
 */
import {
  assertNever,
  CONVERGENCE_MS,
  earlier,
  LazyMap,
  LazySet,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../../core/kernel/index.ts";
import type {
  DirectoryInput,
  DirectoryView,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  Rng,
  Saved,
  SessionEnd,
  SessionInput,
  Tenant,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import { MAX_DIRECT } from "../../../core/multicast/index.ts";
import type { Pace } from "../../../gossip/topic/protocol/pace.ts";
import { DeclinedStreams } from "./declined-streams.ts";
import { EagerPush, feedOf } from "./eager-push.ts";
import type {
  MessagesLost,
  PublishBatch,
  PubSubCommand,
  PubSubProgress,
  BatchReceived,
} from "./events.ts";
import { ExpectedMessages } from "./expected-messages.ts";
import { FlowControl } from "./flow-control.ts";
import { Grafts } from "./grafts.ts";
import { StreamHandOvers } from "./hand-overs.ts";
import type { LogLimits } from "./held-batches.ts";
import { LazyPush, waitedFor } from "./lazy-push.ts";
import type { LazyPushConfig } from "./lazy-push.ts";
import { unpackPayloads } from "../../../gossip/broadcast/packed-payloads.ts";
import { StreamPublishers } from "./publishers.ts";
import { StreamRetention } from "./retention.ts";
import { SEND_QUEUE_BYTES, TopicSendQueues } from "./send-queues.ts";
import { SilentRelays } from "./silent-relays.ts";
import { lagsBehind } from "./slow-lines.ts";
import { SlowReaders } from "./slow-readers.ts";
import {
  grewAt,
  hasRecentHead,
  headNumber,
  isRelay,
  batchAt,
  payloadsOf,
  streamEndOf,
} from "./stream.ts";
import type { Batch, TopicStream } from "./stream.ts";
import { StreamStarts } from "./stream-starts.ts";
import { isFlatGroup, TopicStreams } from "./streams.ts";
import type { TopicRow } from "./streams.ts";
import { notKept, PUB_SUB_MESSAGES } from "./wire.ts";
import type {
  Edge,
  GapEnd,
  GoneMessage,
  GraftMessage,
  PubSubContext,
  PubSubMessage,
  BatchMessage,
  SubscriberMessage,
} from "./wire.ts";

export interface PubSubConfig extends LogLimits, LazyPushConfig {}

export interface PubSubOptions {
  readonly name: string;
  readonly peers: Peers;
  readonly directory: DirectoryView;
  readonly config: PubSubConfig;
}

type Effects = PubSubContext["effects"];

/**
 * A relay that receives a batch of at least this size late announces the batch instead of sending
 * it.
 */
const LARGE_BATCH_BYTES: number = 16 << 10;

const FREE: PubSubProgress = { type: "subscribersFree" };

export class PubSub implements Tenant<PubSubMessage, PubSubCommand> {
  readonly name = "hearsay.topics";
  readonly wire: TenantWire<PubSubMessage> = wiring({
    messages: PUB_SUB_MESSAGES,
    sessions: { fullBytes: SEND_QUEUE_BYTES, followsWindow: true, acksLate: true },
  });
  readonly #self: string;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  readonly #flow: FlowControl;
  private readonly streams: TopicStreams;
  private readonly queues: TopicSendQueues;
  private readonly silent: SilentRelays;
  private readonly eager: EagerPush;
  private readonly lazy: LazyPush;
  private readonly grafts: Grafts;
  private readonly handOvers: StreamHandOvers;
  private readonly publishers: StreamPublishers;
  private readonly retention: StreamRetention;
  private readonly readers: SlowReaders;
  private readonly declined: DeclinedStreams;
  private readonly starts: StreamStarts;
  private readonly expected = new ExpectedMessages();

  /**
   * The time at which the pending subscriber changes are applied. Changes of the same instant are
   * applied together.
   */
  private reshapeAt: Instant = NEVER;
  private readonly unsettled = new LazySet<string>();
  /**
   * The topics whose subscribers have changed, each with the subscribers that are new or have
   * restarted.
   */
  private readonly changed = new LazyMap<string, Set<PeerId>>();

  constructor({ name, peers, directory, config }: PubSubOptions) {
    const streams = new TopicStreams(directory, config);
    const queues = new TopicSendQueues(peers);
    const silent = new SilentRelays(queues, config.graftAfterMs);
    const eager = new EagerPush(streams, queues, silent);
    const lazy = new LazyPush(streams, eager, silent, directory, peers, config);
    const grafts = new Grafts(streams, peers, directory);
    this.#self = name;
    this.#peers = peers;
    this.#directory = directory;
    this.streams = streams;
    this.queues = queues;
    this.silent = silent;
    this.eager = eager;
    this.lazy = lazy;
    this.grafts = grafts;
    this.handOvers = new StreamHandOvers(streams, grafts, queues, peers, directory);
    this.publishers = new StreamPublishers(directory);
    this.retention = new StreamRetention(streams, grafts, this.publishers, directory);
    this.readers = new SlowReaders(directory);
    this.declined = new DeclinedStreams(streams, grafts, this.publishers, directory);
    this.starts = new StreamStarts(streams, peers, directory);
    this.#flow = new FlowControl(streams, queues, this.handOvers, directory, this.readers);
  }

  get deadline(): Instant {
    const edges = earlier(earlier(this.lazy.deadline, this.grafts.deadline), this.streams.deadline);
    const peers = earlier(
      earlier(this.queues.deadline, this.silent.deadline),
      earlier(this.readers.deadline, this.reshapeAt),
    );
    return earlier(
      earlier(earlier(edges, peers), this.starts.deadline),
      earlier(this.expected.deadline, this.handOvers.multicasts.deadline),
    );
  }

  /** Returns whether the network makes a publication on this topic wait for `subscribersFree`. */
  mustWait(topic: string, pace: Pace): boolean {
    return this.#flow.mustWait(topic, pace);
  }

  /**
   * Returns this node's own logged messages that no subscriber on this node has received. The
   * payloads are valid only until the next input.
   */
  unreadOwn(
    topic: string,
  ): (Pick<Batch, "number" | "trace"> & { origin: string; payloads: Uint8Array })[] {
    return this.#ownStreams(topic).flatMap(({ name: { origin }, batches, delivered }) =>
      batches.flatMap((batch) => {
        const payloads = batch && batch.number > delivered ? payloadsOf(batch) : undefined;
        return batch && payloads
          ? { origin, number: batch.number, trace: batch.trace, payloads }
          : [];
      }),
    );
  }

  /** Whether a reader on another node is working through this node's messages. */
  get hasSlowReaders(): boolean {
    return this.readers.hasLeases;
  }

  /** Returns the topics on which no other member can have the messages since the given time. */
  unreceived(since: number, now: Instant): string[] {
    return this.#ownStreams(undefined).flatMap((stream) => {
      const { name, head, leftAtHead } = stream;
      const isRecent = head > leftAtHead && now - streamEndOf(stream, now).ageMs >= since;
      const isHeard = this.#directory.membersWith("topic", name.topic).length > 0;
      return isRecent && !isHeard ? name.topic : [];
    });
  }

  /**
   * Returns whether this node's latest messages may be with no other member, because all their
   * receivers refuse connections. A proxy that restarts does that too, so only a death ends the doubt.
   */
  isRefused(topic: string | undefined): boolean {
    return this.#ownStreams(topic).some(({ feeds, head, refusedAtHead }) => {
      if (feeds.length === 0 || (refusedAtHead < head && feeds.some(({ next }) => next > head)))
        return false;
      return feeds.every(({ peer }) => this.queues.stateOf(peer) === "down");
    });
  }

  /** Like `mustWait`, but for slow readers. */
  mustWaitForReaders(topic: string, pace: Pace): boolean {
    return this.#flow.mustWaitForReaders(topic, pace);
  }

  /**
   * Returns the members to which this node sends its own messages, on one topic or on all topics.
   */
  receivers(topic: string | undefined): Set<string> {
    const feeds = this.#ownStreams(topic).flatMap((stream) => stream.feeds);
    const live = feeds.filter(({ peer }) => this.#peers.has(peer));
    return new Set(live.map(({ peer }) => this.#peers.nameOf(peer)));
  }

  handle(
    input: TenantInput<PubSubMessage, PubSubCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const context = this.#begin(now, effects);
    switch (input.type) {
      case "message":
        if (input.isPosted !== true) return effects.drop("notLinked");
        this.#onMessage(input.message, input.peer, context);
        break;
      case "command":
        this.#onCommand(input.command, rng, context);
        break;
      case "signal":
        this.#onSignal(input.signal, context);
        break;
      case "timeout":
        this.#onTimeout(context);
        break;
      default:
    }
    this.#trim(context);
  }

  handleSession(input: SessionInput, now: Instant, _rng: Rng, effects: Effects): void {
    const context = this.#begin(now, effects);
    const { peer } = input;
    this.handOvers.multicasts.onSession(input, context);
    if (input.type === "flushed" && this.silent.has(peer)) {
      if (this.#isSlow(peer, context)) this.silent.probe(peer, context);
      else {
        this.silent.forget(peer);
        this.#reroute(context);
      }
    }
    if (input.type === "sessionFull") this.queues.onFull(peer, now);
    if (input.type === "sessionFree") this.#release(peer, context);
    if (input.type === "sessionDown") this.#onSessionDown(peer, input.reason, context);
    this.#trim(context);
  }

  handleDirectory(input: DirectoryInput, now: Instant, _rng: Rng, effects: Effects): void {
    const context = this.#begin(now, effects);
    this.#onDirectory(input, context);
    if (input.type === "restarted") {
      this.grafts.onEnded(input.peer, now);
      this.#onProcessGone(input.peer, context);
    }
    // A process that has just subscribed accepts connections, so retry without waiting.
    const hasOpened = input.type === "changed" && input.isOpen;
    if (hasOpened && this.queues.stateOf(input.peer) === "down") this.#release(input.peer, context);
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #begin(now: Instant, effects: Effects): PubSubContext {
    this.queues.nextInput();
    return { now, effects };
  }

  /**
   * Enforces the memory limits. It is called at the end of an input, after all possible messages
   * have been sent.
   */
  #trim(context: PubSubContext): void {
    const { streams, retention } = this;
    const { holdsTooMuch, holdsTwoLogs } = streams;
    streams.trim(this.#flow, context);
    if ((holdsTooMuch && !streams.holdsTooMuch) || (holdsTwoLogs && !streams.holdsTwoLogs)) {
      context.effects.notify(FREE);
    }
    if (!retention.isDue) return;
    retention.sweep((stream) => {
      this.#onSourceless(stream, this.grafts.endOf(stream.name.id, context.now), context);
    });
  }

  #onCommand(command: PubSubCommand, rng: Rng, context: PubSubContext): void {
    switch (command.type) {
      case "publish":
        return this.#publish(command, rng, context);
      case "subscribe":
        this.#subscribe(command.topic, command.isSubscribed, command.since ?? -Infinity, context);
        return this.handOvers.reviewAll(context);
      case "resumed": {
        const topic = this.streams.topic(command.topic);
        if (topic?.isSubscribed === true) topic.resumedAt = command.at;
        return;
      }
      case "ownRead":
        for (const own of this.#ownStreams(command.topic)) own.delivered = headNumber(own);
        return;
      case "readyAlone":
        return this.#settle(command.topic, context.now);
      case "readers":
        this.readers.setOwn(command.topic, command.behind, context);
        this.declined.onReaders(command.topic, command.behind, !!command.isFull, context.now);
        return command.behind === "all" ? undefined : context.effects.notify(FREE);
      case "wake":
        return context.effects.signalDirectory({ type: "wake" });
      case "arrived":
        return this.expected.onArrived(command, command.number);
      case "drain":
        this.#reshape(context);
        for (const stream of this.#ownStreams(command.topic)) {
          this.eager.pump(stream, context, true);
        }
        return;
      case "handOver": {
        this.#reshape(context);
        const own = this.#ownStreams(command.topic);
        return this.handOvers.begin(command.ticket, own, context);
      }
      default:
        assertNever(command);
    }
  }

  #publish(command: PublishBatch, rng: Rng, context: PubSubContext): void {
    const { topic, epoch, number, count, payloads, trace } = command;
    const { now } = context;
    const streams = this.streams;
    let stream = streams.topic(topic)?.own;
    // A new epoch starts a new stream, because message numbers restart with each epoch and
    // subscribers tell them apart by the epoch.
    if (stream?.name.epoch !== epoch) {
      const id = rng.below(0x100_0000) * 0x100_0000 + rng.below(0x100_0000);
      stream = streams.add({ id, topic, origin: this.#self, epoch }, true);
      this.eager.reshape(stream, 1, context);
    }
    stream.askAfterMs = command.askAfterMs ?? 0;
    stream.isPaced = command.pace !== "fastest";
    const position = stream.head + 1;
    const batch = {
      position,
      count,
      number,
      hops: 0,
      publishedAt: now,
      cameAt: now,
      isHeld: this.#flow.promisesToHold(stream, command),
      payloads,
      trace,
    };
    this.eager.refresh(stream, context);
    streams.append(stream, batch);
    this.eager.pump(stream, context);
    this.lazy.note(stream, context);
  }

  #onMessage(message: PubSubMessage, peer: PeerId, context: PubSubContext): void {
    switch (message.type) {
      case "graftStream":
        return this.#onGraft(message, peer, context);
      case "pruneStream": {
        const stream = this.streams.get(message.id);
        return stream === undefined ? undefined : this.eager.onPrune(stream, peer);
      }
      case "readersBehind":
        if (this.streams.topic(message.topic)?.own === undefined && message.isAny) return;
        this.readers.onMessage(message, peer, context.now);
        return message.isAll ? undefined : context.effects.notify(FREE);
      case "streamDeclined": {
        const stream = this.streams.get(message.id);
        if (stream === undefined) return;
        if (stream.isOwn) stream.declined = stream.head;
        return this.eager.onDeclined(stream, peer, context);
      }
      case "startQuery":
        return this.starts.onQuery(message, peer, context);
      case "startAnswer":
        return this.starts.onAnswer(message, context);
      case "streamAck":
        return this.handOvers.multicasts.onAck(peer, message.id, [], context);
      case "streamMulticast": {
        const { type: _, id, reach, ...end } = message;
        this.#receive(message, peer, context);
        return this.handOvers.onMulticast({ peer, id, reach }, end, context);
      }
      default:
        this.#receive(message, peer, context);
        this.handOvers.review(message.stream.id, context);
    }
  }

  #onGraft({ id, position }: GraftMessage, peer: PeerId, context: PubSubContext): void {
    const stream = this.streams.get(id);
    const isMember = this.#directory.member(this.#peers.nameOf(peer)) === peer;
    if (isMember && stream !== undefined && stream.head >= position) {
      return this.eager.onGraft(stream, peer, position, context);
    }
    context.effects.post(peer, notKept(id));
  }

  #onSessionDown(peer: PeerId, reason: SessionEnd, context: PubSubContext): void {
    const { now, effects } = context;
    const affected: number[] = [];
    for (const stream of this.streams.all) {
      const feed = feedOf(stream, peer);
      if (feed || this.streams.topicOf(stream).successor === peer) affected.push(stream.name.id);
      if (feed && reason === "refused" && hasRecentHead(stream, now))
        stream.refusedAtHead = stream.head;
      if (feed !== undefined && feed.reach > 0) this.lazy.toSubstitutes(stream, 0, context);
    }
    this.queues.onDown(peer, reason === "replaced", affected, now);
    this.grafts.onSourceLost(peer, now);
    this.starts.onSessionLost(peer, reason === "refused", context);
    if (reason === "refused") {
      this.grafts.onEnded(peer, now);
      this.readers.forget(peer);
    }
    this.#onProcessGone(peer, context);
    effects.notify(FREE);
  }

  #onSignal(signal: NodeSignal, context: PubSubContext): void {
    if (signal.type === "degradedChanged") this.#reroute(context);
    if (signal.type !== "peerDown") return;
    this.queues.forget(signal.peer);
    this.silent.forget(signal.peer);
    this.readers.forget(signal.peer);
    this.starts.onSessionLost(signal.peer, true, context);
    if (this.#peers.has(signal.peer)) this.publishers.onGone(this.#peers.nameOf(signal.peer));
    if (signal.reason === "left") this.grafts.onEnded(signal.peer, context.now);
    else this.grafts.onSourceLost(signal.peer, context.now);
    this.handOvers.multicasts.onGone(signal.peer, context);
    this.#onProcessGone(signal.peer, context);
    context.effects.notify(FREE);
  }

  #onProcessGone(peer: PeerId, context: PubSubContext): void {
    if (this.#peers.has(peer)) this.lazy.onPublisherGone(this.#peers.nameOf(peer), context);
  }

  #onTimeout(context: PubSubContext): void {
    if (this.reshapeAt !== NEVER) this.#reshape(context);
    if (this.silent.timeout(context, (peer) => this.#isSlow(peer, context))) this.#reroute(context);
    for (let peer; (peer = this.queues.takeDue(context)) !== undefined;) {
      if (this.queues.stateOf(peer) === "down") this.#release(peer, context);
      else if (this.queues.stateOf(peer) !== "slow") context.effects.notify(FREE);
    }
    if (this.readers.timeout(context.now)) context.effects.notify(FREE);
    this.lazy.timeout(context);
    for (const [stream, end] of this.grafts.timeout(context)) {
      this.#onSourceless(stream, end, context);
    }
    this.handOvers.reviewAll(context);
    this.handOvers.multicasts.timeout(context);
    this.expected.timeout(context);
    this.starts.timeout(context);
  }

  /** Returns whether a peer lags behind the other receivers of the stream that it was last sent. */
  #isSlow(peer: PeerId, context: PubSubContext): boolean {
    const stream = this.streams.get(this.queues.latestStreamOf(peer));
    return stream !== undefined && lagsBehind(stream, peer, context);
  }

  /**
   * Recomputes the edges after the set of members to avoid as relays has changed. An idle stream is
   * updated with its next message.
   */
  #reroute(context: PubSubContext): void {
    const { streams, eager, lazy } = this;
    eager.invalidate();
    for (const stream of streams.all) {
      if (!stream.feeds.some(isRelay)) continue;
      if (context.now - grewAt(stream) > CONVERGENCE_MS) continue;
      const changed = eager.reshape(stream, stream.head + 1, context);
      for (const { peer } of changed) eager.announce(stream, peer, 0, context);
      if (changed.length > 0) lazy.note(stream, context);
    }
  }

  /** Resumes the streams that have waited for this peer. */
  #release(peer: PeerId, context: PubSubContext): void {
    this.silent.probe(peer, context);
    this.queues.release(peer, (id) => {
      const stream = this.streams.get(id);
      if (stream !== undefined)
        this.eager.announce(stream, peer, this.lazy.waitOf(stream), context);
    });
    context.effects.notify(FREE);
  }

  // Handles a message about a stream. A subscriber accepts only the next batch of the stream. It
  // drops a batch that follows a gap, and the sender retransmits from the start of the gap
  // (go-back-N). The subscriber therefore buffers nothing, and no message is delivered twice or out
  // of order.

  #receive(message: SubscriberMessage, peer: PeerId, context: PubSubContext): void {
    const { streams, lazy, grafts } = this;
    const directory = this.#directory;
    const name = message.stream;
    if (message.type === "gone" && message.position === 0) {
      return grafts.onSourceLost(peer, context.now, name.id);
    }
    const known = streams.get(name.id);
    const topic = streams.topic(known?.name.topic ?? name.topic);
    if (known?.isOwn === true) return;
    // The sender does not know yet that the topic is closed on this node.
    if (topic?.isSubscribed !== true) return context.effects.drop("notSubscribed");
    const stream = known ?? streams.add(name, false);
    if (known === undefined) this.publishers.onAdded(stream);
    if (message.type === "run") this.#onBatch(topic, stream, message, peer, context);
    else if (message.type === "gone") this.#onGone(topic, stream, message, peer, context);
    else if (message.type === "have") {
      if (message.head >= stream.head) this.#follow(stream, message, peer, false, context);
      const waitedMs = waitedFor(stream, message, context.now);
      grafts.onAnnounced(stream, message, peer, message.waitMs, context.now, waitedMs);
    } else {
      // Prefer the publisher as the source, because the sender of a multicast may lack the messages
      // too.
      const source = directory.member(name.origin) ?? peer;
      grafts.onAnnounced(stream, message, source, lazy.waitOf(stream), context.now);
    }
  }

  /**
   * Handles a gap whose messages no node is known to have. A gap that contains only history is not
   * skipped, because the history may still be announced.
   */
  #onSourceless(stream: TopicStream, end: GapEnd, context: PubSubContext): void {
    const { streams, grafts } = this;
    if (isDue(streams.topicOf(stream), end, context.now)) this.#skip(stream, end, context);
    else grafts.forget(stream.name.id);
  }

  /**
   * Continues after a gap that cannot be filled, and reports its messages as lost unless they are
   * history.
   */
  #skip(stream: TopicStream, end: GapEnd, context: PubSubContext): void {
    const { streams, eager, lazy, grafts } = this;
    const count = end.position - grafts.historyOf(stream);
    if (count > 0 && isDue(streams.topicOf(stream), end, context.now)) {
      // The report must follow the messages that precede the gap.
      this.starts.release(stream.name.id, context);
      reportLoss(stream, headNumber(stream) + 1, end.number, count, context);
    }
    streams.skip(stream, end, context.now);
    grafts.onProgress(stream, context.now);
    eager.pump(stream, context);
    lazy.note(stream, context);
  }

  #onBatch(
    topic: TopicRow,
    stream: TopicStream,
    message: BatchMessage,
    peer: PeerId,
    context: PubSubContext,
  ): void {
    const { streams, eager, lazy, grafts, expected } = this;
    const { position, count, number, hops, ageMs, payloads, trace } = message;
    const { now, effects } = context;
    const isWhole = payloads === undefined || unpackPayloads(payloads) === count;
    if (count === 0 || !isWhole) return effects.drop("malformed");
    if (position <= stream.head) return this.#onRepeated(stream, message, peer, context);
    this.readers.onBatch(stream.name, context);
    const isDeclined = this.declined.declines(stream, message);
    if (isDeclined || position > stream.head + 1) {
      effects.drop(isDeclined ? "declined" : "afterGap");
      const last = { head: position + count - 1, number: number + count - 1, ageMs };
      // Prune the parent, whose batches all follow the gap and would delay the held batches.
      if (message.isTree && grafts.readsHeld(stream.name.id)) {
        effects.post(peer, { type: "pruneStream", id: stream.name.id });
      }
      grafts.onAnnounced(stream, last, peer, 0, now);
      return isDeclined ? this.declined.decline(stream, peer, context) : undefined;
    }
    const publishedAt = (now - ageMs) as Instant;
    stream.source = peer;
    stream.askAfterMs = message.askAfterMs;
    stream.isPaced = message.isUnpaced !== true;
    const isLate = this.#isLargeAndLate(stream, message, peer, context);
    this.#follow(stream, message, peer, true, context);
    eager.refresh(stream, context);
    streams.append(stream, {
      position,
      count,
      number,
      hops,
      publishedAt,
      cameAt: now,
      isHeld: message.isHeld === true,
      payloads,
      trace,
    });
    eager.offer(stream, position, isLate, context);
    eager.pump(stream, context);
    grafts.onProgress(stream, now, stream.isPaced ? effects.transferMs?.(peer) : 0);
    lazy.note(stream, context);
    // The batch did not arrive through the tree, so the next subscriber on the ring may lack it
    // too.
    if (!message.isTree && stream.treeReach + stream.graftReach === 0 && ageMs > 0) {
      lazy.toSuccessor(stream, 0, context);
    }
    const { name } = stream;
    const isPromised = publishedAt >= topic.readyAt;
    if (payloads === undefined) {
      return expected.onNamed(name, number, count, isPromised, now);
    }
    if (this.publishers.mayRepeat(stream, number, ageMs, now)) {
      return isPromised
        ? reportLoss(stream, number, number + count - 1, count, context)
        : undefined;
    }
    stream.delivered = number + count - 1;
    const event: BatchReceived = {
      type: "runReceived",
      topic: name.topic,
      origin: name.origin,
      epoch: name.epoch,
      number,
      count,
      payloads,
      hops,
      ageMs,
      isPaced: stream.isPaced,
      trace,
    };
    this.starts.deliver(stream, position, event, topic, context);
  }

  /**
   * Returns whether a batch is so late that the members behind this node have had time to graft,
   * and so large that a second copy would be expensive.
   */
  #isLargeAndLate(
    stream: TopicStream,
    { payloads }: BatchMessage,
    peer: PeerId,
    { effects }: PubSubContext,
  ): boolean {
    const bytes = payloads?.length ?? 0;
    if (bytes < LARGE_BATCH_BYTES || !this.streams.keepsForLong(bytes)) return false;
    const wasRequested = stream.grafted === peer && this.grafts.has(stream.name.id);
    return wasRequested || (effects.transferMs?.(peer) ?? 0) >= this.lazy.waitOf(stream);
  }

  /**
   * Handles a duplicate batch. If two edges deliver the same batch, the tree edge is kept unless it
   * lags behind the grafted edge.
   */
  #onRepeated(
    stream: TopicStream,
    message: BatchMessage,
    peer: PeerId,
    context: PubSubContext,
  ): void {
    const { position, isTree } = message;
    context.effects.drop("repeated");
    if (!isTree) {
      if (peer !== stream.grafted)
        context.effects.post(peer, { type: "pruneStream", id: stream.name.id });
      return;
    }
    if (position <= stream.floor) return;
    const lagMs = context.now - batchAt(stream, position).cameAt;
    if (lagMs < this.lazy.waitOf(stream)) this.#follow(stream, message, peer, false, context);
  }

  #onGone(
    topic: TopicRow,
    stream: TopicStream,
    message: GoneMessage,
    peer: PeerId,
    context: PubSubContext,
  ): void {
    if (message.position <= stream.head) return;
    const isWanted = isDue(topic, message, context.now);
    if (isWanted && !this.grafts.onLacking(stream, peer, message, context)) return;
    this.#skip(stream, message, context);
  }

  /**
   * Adopts the reach that an edge assigns to this node. The edge must not have skipped any
   * position.
   * @param hasBatch whether a batch follows immediately, so that new receivers need no announcement
   */
  #follow(
    stream: TopicStream,
    edge: Edge,
    peer: PeerId,
    hasBatch: boolean,
    context: PubSubContext,
  ): void {
    const { eager, grafts, lazy } = this;
    const before = Math.max(stream.treeReach, stream.graftReach);
    if (edge.isTree) {
      stream.treeReach = edge.reach;
      if (stream.grafted === peer) stream.grafted = NO_PEER;
      else if (hasBatch || !grafts.readsHeld(stream.name.id)) grafts.prune(stream, context);
    } else if (peer === stream.grafted) stream.graftReach = edge.reach;
    if (stream.grafted === NO_PEER) stream.graftReach = 0;
    if (Math.max(stream.treeReach, stream.graftReach) === before) return;
    const changed = eager.reshape(stream, stream.head + 1, context);
    if (hasBatch) return;
    for (const feed of changed) eager.announce(stream, feed.peer, 0, context);
    lazy.note(stream, context);
  }

  /** Returns the streams that this node publishes, on one topic or on all topics. */
  #ownStreams(topic: string | undefined): TopicStream[] {
    const { streams } = this;
    const topics = topic === undefined ? [...streams.topics] : [streams.topic(topic)];
    return topics.flatMap((one) => one?.own ?? []);
  }

  #subscribe(name: string, isSubscribed: boolean, since: number, context: PubSubContext): void {
    const { streams } = this;
    if (isSubscribed === (streams.topic(name)?.isSubscribed ?? false)) return;
    const topic = streams.openTopic(name);
    topic.isSubscribed = isSubscribed;
    topic.readyAt = NEVER;
    topic.since = since;
    topic.resumedAt = -Infinity;
    context.effects.signalDirectory({ type: "declare", kind: "topic", name, isOpen: isSubscribed });
    if (isSubscribed) {
      this.unsettled.add(name);
      return void this.#note(name, context.now);
    }
    this.readers.setOwn(name, "none", context);
    this.declined.onReaders(name, "none", false, context.now);
    this.starts.onUnsubscribed(name, topic.streams ?? []);
    this.unsettled.delete(name);
    topic.successor = undefined;
    for (const stream of topic.streams ?? []) if (!stream.isOwn) this.#leave(stream, context);
    streams.tidy(topic);
  }

  #onDirectory(input: DirectoryInput, context: PubSubContext): void {
    const { streams } = this;
    if (input.type === "settled") {
      if (input.isFirst) this.#reshape(context, true);
      this.#onSettled(context);
    }
    if (input.type === "zonesChanged") {
      for (const { name } of streams.topics) this.#note(name, context.now);
    }
    if (input.type !== "changed" || input.kind !== "topic") return;
    if (input.hasFailed === true) this.retention.onSubscriberFailed(input.names);
    for (const name of input.names) {
      const newcomers = this.#note(name, context.now);
      const own = streams.topic(name)?.own;
      if (input.isOpen) newcomers?.add(input.peer);
      else if (own !== undefined && input.hasFailed !== true) own.leftAtHead = own.head;
    }
  }

  /**
   * Applies the pending subscriber changes to the edges of each stream. A new subscriber gets an
   * announcement of each stream, and then requests the history.
   * @param isSurvey whether this node is learning the subscribers for the first time. The node may
   * exit as soon as it knows them, so it sends them its earlier messages without waiting for a
   * request.
   */
  #reshape(context: PubSubContext, isSurvey: boolean = !this.#directory.isComplete): void {
    for (const [name, newcomers] of this.changed) {
      const topic = this.streams.topic(name);
      if (topic !== undefined) this.#reshapeTopic(topic, newcomers, isSurvey, context);
    }
    this.changed.clear();
    this.reshapeAt = NEVER;
  }

  /**
   * Records that the subscribers of a topic have changed, and returns the set that collects its new
   * subscribers. Returns `undefined` if this node does not use the topic.
   */
  #note(name: string, now: Instant): Set<PeerId> | undefined {
    const topic = this.streams.topic(name);
    if (topic === undefined) return undefined;
    const newcomers = this.changed.get(name) ?? new Set();
    this.streams.forgetTree(name);
    this.changed.set(name, newcomers);
    this.reshapeAt = now;
    return newcomers;
  }

  #settle(name: string, now: Instant): void {
    if (this.unsettled.delete(name)) (this.streams.topic(name) as TopicRow).readyAt = now;
  }

  #onSettled({ now, effects }: PubSubContext): void {
    const directory = this.#directory;
    // A node that is alone may still be joining, so it waits for `readyAlone`.
    for (const name of directory.hasOthers ? this.unsettled : []) {
      if (directory.isSettled("topic", name)) this.#settle(name, now);
    }
    effects.notify<PubSubProgress>({ type: "subscriptionsSettled" });
  }

  #reshapeTopic(
    topic: TopicRow,
    newcomers: ReadonlySet<PeerId>,
    isSurvey: boolean,
    context: PubSubContext,
  ): void {
    const { streams, eager, lazy } = this;
    const directory = this.#directory;
    const before = topic.successor;
    // The directory copies the list of a large group at the next change, if anybody has read it.
    const subscribers = (): readonly PeerId[] => directory.membersWith("topic", topic.name);
    const tree = streams.treeOf(topic);
    const isLarge = tree.size > MAX_DIRECT;
    const next = isLarge ? tree.successors(1) : subscribers();
    const successor = topic.isSubscribed ? nearest(next, directory) : undefined;
    const isFlat = !isLarge && isFlatGroup(next, directory);
    const hasNewSuccessor = successor !== before || newcomers.has(successor ?? NO_PEER);
    const mustAnnounce = hasNewSuccessor || (topic.isFlat && !isFlat);
    topic.successor = successor;
    topic.isFlat = isFlat;
    for (const stream of topic.streams ?? []) {
      const from = stream.isOwn && isSurvey ? 1 : stream.head + 1;
      const changed = eager.reshape(stream, from, context, (peer) => subscribers().includes(peer));
      for (const feed of stream.feeds) {
        if (changed.includes(feed) || newcomers.has(feed.peer))
          eager.announce(stream, feed.peer, 0, context);
      }
      if (changed.length > 0) lazy.note(stream, context);
      if (mustAnnounce) lazy.toSuccessor(stream, lazy.waitOf(stream), context);
    }
    streams.tidy(topic);
  }

  /**
   * Stops receiving and forwarding a stream. Its head is kept, so that no message is delivered
   * twice if the topic is opened again.
   */
  #leave(stream: TopicStream, context: PubSubContext): void {
    const { grafts } = this;
    grafts.prune(stream, context);
    grafts.forget(stream.name.id);
    stream.treeReach = stream.graftReach = 0;
    this.eager.replaceFeeds(stream, [], context);
  }
}

/**
 * Returns whether a message counts as lost if it does not arrive, because it was published after
 * the subscription became ready.
 */
function isDue({ readyAt }: TopicRow, { ageMs }: GapEnd, now: Instant): boolean {
  return now - ageMs >= readyAt;
}

function reportLoss(
  { name: { topic, origin, epoch } }: TopicStream,
  from: number,
  to: number,
  count: number,
  { effects }: PubSubContext,
): void {
  effects.notify<MessagesLost>({ type: "messagesLost", topic, origin, epoch, from, to, count });
}

function nearest(members: readonly PeerId[], directory: DirectoryView): PeerId | undefined {
  let best = members[0];
  for (const peer of members) {
    if (directory.distanceTo(peer) < directory.distanceTo(best as PeerId)) best = peer;
  }
  return best;
}
