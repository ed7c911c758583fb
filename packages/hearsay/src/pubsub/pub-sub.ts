/**
 * Publish and subscribe: what a process publishes on a topic is a stream, and goes to the members
 * that subscribe to the topic.
 *
 *     few subscribers    the publisher sends to each
 *     many               Plumtree among them: eager edges in `eager-push.ts`, lazy ones in `lazy-push.ts`, and `grafts.ts`
 *
 * A subscriber gets each message of a stream once and in order. Messages that no log has any more
 * are reported as lost.
 * @see docs/protocols/publish-subscribe.md; Leitão, Pereira, Rodrigues 2007, Epidemic Broadcast
 * Trees
 * @module
 */
import { assertNever, earlier, NEVER } from "../kernel/index.ts";
import type { DirectoryInput, DirectoryView, Instant, NodeSignal } from "../kernel/index.ts";
import type { PeerId, Peers, Rng, Saved, SessionInput, Tenant } from "../kernel/index.ts";
import type { TenantInput, TenantWire } from "../kernel/index.ts";
import type { PublishRun, PubSubCommand, PubSubProgress } from "./events.ts";
import { ExpectedMessages } from "./expected-messages.ts";
import { feedOf, EagerPush } from "./eager-push.ts";
import { Grafts } from "./grafts.ts";
import { StreamHandOvers } from "./hand-overs.ts";
import { SEND_QUEUE_BYTES, TopicSendQueues } from "./send-queues.ts";
import { LazyPush } from "./lazy-push.ts";
import type { LazyPushConfig } from "./lazy-push.ts";
import { SubscribersOf9fb040c } from "./members-of-9fb040c.ts";
import { StreamReceiver } from "./receiver.ts";
import { TopicStreams } from "./streams.ts";
import type { LogLimits } from "./streams.ts";
import { Subscriptions } from "./subscriptions.ts";
import type { PubSubContext } from "./context.ts";
import { notKept, PUB_SUB_MESSAGES } from "./wire.ts";
import type { GraftMessage, PubSubMessage } from "./wire.ts";

export interface PubSubConfig extends LogLimits, LazyPushConfig {}

export interface PubSubOptions {
  readonly name: string;
  readonly peers: Peers;
  readonly directory: DirectoryView;
  readonly config: PubSubConfig;
}

type Effects = PubSubContext["effects"];

interface SavedPart {
  save(): Saved;
  restore(saved: Saved): void;
}

const FREE: PubSubProgress = { type: "subscribersFree" };

export class PubSub implements Tenant<PubSubMessage, PubSubCommand> {
  readonly name = "hearsay.topics";
  readonly wire: TenantWire<PubSubMessage> = {
    messages: PUB_SUB_MESSAGES,
    sessions: { fullBytes: SEND_QUEUE_BYTES, isReadByOldPeers: false },
  };
  readonly #self: string;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  readonly #streams: TopicStreams;
  readonly #queues: TopicSendQueues;
  readonly #eager: EagerPush;
  readonly #lazy: LazyPush;
  readonly #grafts: Grafts;
  readonly #handOvers: StreamHandOvers;
  readonly #expected = new ExpectedMessages();
  readonly #receiver: StreamReceiver;
  readonly #subscriptions: Subscriptions;
  readonly #of9fb040c: SubscribersOf9fb040c;

  constructor({ name, peers, directory, config }: PubSubOptions) {
    const streams = new TopicStreams(directory, config);
    const queues = new TopicSendQueues(peers);
    const eager = new EagerPush(streams, queues);
    const lazy = new LazyPush(streams, eager, directory, config);
    const grafts = new Grafts(streams, peers, directory);
    this.#self = name;
    this.#peers = peers;
    this.#directory = directory;
    this.#streams = streams;
    this.#queues = queues;
    this.#eager = eager;
    this.#lazy = lazy;
    this.#grafts = grafts;
    this.#handOvers = new StreamHandOvers(streams, grafts, peers, directory);
    const parts = { directory, streams, eager, lazy, grafts };
    this.#receiver = new StreamReceiver({ ...parts, expected: this.#expected });
    this.#subscriptions = new Subscriptions(parts);
    this.#of9fb040c = new SubscribersOf9fb040c(peers);
  }

  get deadline(): Instant {
    const edges = earlier(this.#lazy.deadline, this.#grafts.deadline);
    const peers = earlier(this.#queues.deadline, this.#subscriptions.deadline);
    const rest = earlier(this.#expected.deadline, this.#of9fb040c.deadline);
    return earlier(earlier(edges, peers), earlier(rest, this.#handOvers.waves.deadline));
  }

  /** Whether messages must be broadcast on the overlay, as 9fb040c does. */
  get hasMembersOf9fb040c(): boolean {
    return this.#of9fb040c.mayExist;
  }

  /**
   * Back-pressure: a publisher waits for a slow subscriber. It waits for a stuck one only if no
   * other reads.
   */
  mustWait(topic: string): boolean {
    const stream = this.#streams.topic(topic)?.own;
    if (stream === undefined) return false;
    let isStuck = false;
    let isRead = false;
    for (const { peer, next } of stream.feeds) {
      const state = this.#queues.stateOf(peer);
      if (state === "slow" && next <= stream.head) return true;
      if (state === "stuck") isStuck ||= next <= stream.head;
      else isRead ||= state !== "down";
    }
    return isStuck && !isRead;
  }

  /** The members to which this node sends its own messages, of one topic or of all. */
  receivers(topic: string | undefined): Set<string> {
    const feeds = this.#subscriptions.ownStreams(topic).flatMap((stream) => stream.feeds);
    const living = feeds.filter(({ peer }) => this.#peers.has(peer));
    return new Set(living.map(({ peer }) => this.#peers.nameOf(peer)));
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
        return this.#onMessage(input.message, input.peer, context);
      case "command":
        return this.#onCommand(input.command, rng, context);
      case "signal":
        return this.#onSignal(input.signal, context);
      case "timeout":
        return this.#onTimeout(context);
      default:
    }
  }

  handleSession(input: SessionInput, now: Instant, _rng: Rng, effects: Effects): void {
    const context = this.#begin(now, effects);
    const { peer } = input;
    this.#handOvers.waves.onSession(input, context);
    if (input.type === "sessionFull") this.#queues.onFull(peer, now);
    if (input.type === "sessionFree") this.#release(peer, context);
    if (input.type !== "sessionDown") return;
    const affected: number[] = [];
    for (const stream of this.#streams.all) {
      const feed = feedOf(stream, peer);
      if (feed || this.#streams.topicOf(stream).successor === peer) affected.push(stream.name.id);
      if (feed !== undefined && feed.reach > 0) this.#lazy.toSubstitutes(stream, 0, context);
    }
    this.#queues.onDown(peer, input.reason === "replaced", affected, now);
    this.#grafts.onSourceLost(peer, now);
    if (input.reason === "refused") this.#grafts.onEnded(peer, now);
    this.#onProcessGone(peer, context);
    effects.notify(FREE);
  }

  handleDirectory(input: DirectoryInput, now: Instant, _rng: Rng, effects: Effects): void {
    const context = this.#begin(now, effects);
    this.#subscriptions.onDirectory(input, context);
    if (input.type === "restarted") {
      this.#grafts.onEnded(input.peer, now);
      this.#onProcessGone(input.peer, context);
    }
    // A process that has just subscribed does not refuse connections.
    const hasOpened = input.type === "changed" && input.isOpen;
    if (hasOpened && this.#queues.stateOf(input.peer) === "down")
      this.#release(input.peer, context);
  }

  save(): Saved {
    return this.#savedParts().map((part) => part.save());
  }

  restore(saved: Saved): void {
    for (const [i, part] of this.#savedParts().entries()) part.restore((saved as Saved[])[i]);
  }

  #savedParts(): readonly SavedPart[] {
    const edges = [this.#queues, this.#lazy, this.#grafts, this.#handOvers];
    return [this.#streams, ...edges, this.#expected, this.#subscriptions, this.#of9fb040c];
  }

  #begin(now: Instant, effects: Effects): PubSubContext {
    this.#queues.nextInput();
    return { now, effects };
  }

  #onCommand(command: PubSubCommand, rng: Rng, context: PubSubContext): void {
    switch (command.type) {
      case "publish":
        return this.#publish(command, rng, context);
      case "subscribe":
        this.#subscriptions.set(command.topic, command.isSubscribed, context);
        return this.#handOvers.reviewAll(context);
      case "wake":
        return context.effects.signalDirectory({ type: "wake" });
      case "arrived":
        return this.#expected.onArrived(command, command.number);
      case "drain":
        this.#subscriptions.reshape(context);
        for (const stream of this.#subscriptions.ownStreams(command.topic)) {
          this.#eager.pump(stream, context, true);
        }
        return;
      case "handOver": {
        this.#subscriptions.reshape(context);
        const own = this.#subscriptions.ownStreams(command.topic);
        return this.#handOvers.begin(command.ticket, own, context);
      }
      default:
        assertNever(command);
    }
  }

  #publish(command: PublishRun, rng: Rng, context: PubSubContext): void {
    const { topic, epoch, number, count, payloads } = command;
    const { now } = context;
    const streams = this.#streams;
    let stream = streams.topic(topic)?.own;
    // Numbers begin anew with an epoch, and their subscribers know them by it.
    if (stream?.name.epoch !== epoch) {
      const id = rng.below(0x100_0000) * 0x100_0000 + rng.below(0x100_0000);
      stream = streams.add({ id, topic, origin: this.#self, epoch }, true);
      this.#eager.reshape(stream, 1);
    }
    stream.askAfterMs = command.askAfterMs ?? 0;
    const position = stream.head + 1;
    const run = { position, count, number, hops: 0, publishedAt: now, cameAt: now, payloads };
    streams.append(stream, run);
    this.#eager.pump(stream, context);
    this.#lazy.note(stream, context);
    streams.trim();
  }

  #onMessage(message: PubSubMessage, peer: PeerId, context: PubSubContext): void {
    switch (message.type) {
      case "graftStream":
        return this.#onGraft(message, peer, context);
      case "pruneStream": {
        const stream = this.#streams.get(message.id);
        return stream === undefined ? undefined : this.#eager.onPrune(stream, peer);
      }
      case "streamEcho":
        return this.#handOvers.waves.onEcho(peer, message.id, [], context);
      case "streamWave": {
        const { type: _, id, reach, ...end } = message;
        this.#receiver.onMessage(message, peer, context);
        return this.#handOvers.onWave({ peer, id, reach }, end, context);
      }
      default:
        this.#receiver.onMessage(message, peer, context);
        this.#handOvers.review(message.stream.id, context);
    }
  }

  #onGraft({ id, position }: GraftMessage, peer: PeerId, context: PubSubContext): void {
    const stream = this.#streams.get(id);
    const isMember = this.#directory.member(this.#peers.nameOf(peer)) === peer;
    if (isMember && stream !== undefined && stream.head >= position) {
      return this.#eager.onGraft(stream, peer, position, context);
    }
    context.effects.post(peer, notKept(id));
  }

  #onSignal(signal: NodeSignal, context: PubSubContext): void {
    this.#of9fb040c.onSignal(signal, context.now);
    if (signal.type !== "peerDown") return;
    this.#queues.forget(signal.peer);
    if (signal.reason === "left") this.#grafts.onEnded(signal.peer, context.now);
    else this.#grafts.onSourceLost(signal.peer, context.now);
    this.#handOvers.waves.onGone(signal.peer, context);
    this.#onProcessGone(signal.peer, context);
    context.effects.notify(FREE);
  }

  #onProcessGone(peer: PeerId, context: PubSubContext): void {
    if (this.#peers.has(peer)) this.#lazy.onPublisherGone(this.#peers.nameOf(peer), context);
  }

  #onTimeout(context: PubSubContext): void {
    if (this.#subscriptions.deadline !== NEVER) this.#subscriptions.reshape(context);
    for (let peer; (peer = this.#queues.takeDue(context.now)) !== undefined;) {
      if (this.#queues.stateOf(peer) === "down") this.#release(peer, context);
      else context.effects.notify(FREE);
    }
    this.#lazy.timeout(context);
    for (const [stream, end] of this.#grafts.timeout(context)) {
      this.#receiver.onSourceless(stream, end, context);
    }
    this.#handOvers.reviewAll(context);
    this.#handOvers.waves.timeout(context);
    this.#expected.timeout(context);
    this.#of9fb040c.timeout(context.now);
  }

  /** Each stream that has waited for this peer goes on. */
  #release(peer: PeerId, context: PubSubContext): void {
    for (const id of this.#queues.release(peer)) {
      const stream = this.#streams.get(id);
      if (stream !== undefined)
        this.#eager.announce(stream, peer, this.#lazy.waitOf(stream), context);
    }
    context.effects.notify(FREE);
  }
}
