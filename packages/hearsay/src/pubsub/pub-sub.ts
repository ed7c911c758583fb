/**
 * Publish and subscribe: what a process publishes on a topic is a stream, and goes to the members that subscribe to the topic.
 *
 *     few subscribers    the publisher sends to each
 *     many               Plumtree among them: eager edges in `feeds.ts`, lazy ones in `lazy-push.ts`, and `grafts.ts`
 *
 * A subscriber gets each message of a stream once and in order. What no log has any more is reported to it.
 * @see docs/protocols/publish-subscribe.md; Leitão, Pereira, Rodrigues 2007, Epidemic Broadcast Trees
 * @module
 */
import { assertNever, earlier, NEVER } from "../kernel/index.ts";
import type { DirectoryInput, DirectoryView, Instant, NodeSignal } from "../kernel/index.ts";
import type { PeerId, Peers, Rng, Saved, SessionInput, Tenant } from "../kernel/index.ts";
import type { TenantInput, TenantWire } from "../kernel/index.ts";
import type { PublishRun, PubSubCommand, PubSubProgress } from "./events.ts";
import { ExpectedMessages } from "./expected-messages.ts";
import { feedOf, Feeds } from "./feeds.ts";
import { Grafts } from "./grafts.ts";
import { LANE_BYTES, Lanes } from "./lanes.ts";
import { LazyPush } from "./lazy-push.ts";
import type { LazyPushConfig } from "./lazy-push.ts";
import { OldSubscribers } from "./members-of-9fb040c.ts";
import { StreamReceiver } from "./receiver.ts";
import { TopicStreams } from "./streams.ts";
import type { LogLimits } from "./streams.ts";
import { Subscriptions } from "./subscriptions.ts";
import type { PubSubTurn } from "./turn.ts";
import { PUB_SUB_MESSAGES } from "./wire.ts";
import type { GraftMessage, PubSubMessage } from "./wire.ts";

export interface PubSubConfig extends LogLimits, LazyPushConfig {}

export interface PubSubOptions {
  readonly name: string;
  readonly peers: Peers;
  readonly directory: DirectoryView;
  readonly config: PubSubConfig;
}

type Effects = PubSubTurn["effects"];

interface SavedPart {
  save(): Saved;
  restore(saved: Saved): void;
}

const FREE: PubSubProgress = { type: "subscribersFree" };

export class PubSub implements Tenant<PubSubMessage, PubSubCommand> {
  readonly name = "hearsay.topics";
  readonly wire: TenantWire<PubSubMessage> = {
    messages: PUB_SUB_MESSAGES,
    sessions: { fullBytes: LANE_BYTES, isReadByOldPeers: false },
  };
  readonly #self: string;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  readonly #streams: TopicStreams;
  readonly #lanes: Lanes;
  readonly #feeds: Feeds;
  readonly #lazy: LazyPush;
  readonly #grafts: Grafts;
  readonly #expected = new ExpectedMessages();
  readonly #receiver: StreamReceiver;
  readonly #subscriptions: Subscriptions;
  readonly #old: OldSubscribers;

  constructor({ name, peers, directory, config }: PubSubOptions) {
    const streams = new TopicStreams(directory, config);
    const lanes = new Lanes(peers);
    const feeds = new Feeds(streams, lanes);
    const lazy = new LazyPush(streams, feeds, directory, config);
    const grafts = new Grafts(streams, peers, directory);
    this.#self = name;
    this.#peers = peers;
    this.#directory = directory;
    this.#streams = streams;
    this.#lanes = lanes;
    this.#feeds = feeds;
    this.#lazy = lazy;
    this.#grafts = grafts;
    this.#receiver = new StreamReceiver({ streams, feeds, lazy, grafts, expected: this.#expected });
    this.#subscriptions = new Subscriptions({ directory, streams, feeds, lazy, grafts });
    this.#old = new OldSubscribers(peers);
  }

  get deadline(): Instant {
    const edges = earlier(this.#lazy.deadline, this.#grafts.deadline);
    const peers = earlier(this.#lanes.deadline, this.#subscriptions.deadline);
    return earlier(earlier(edges, peers), earlier(this.#expected.deadline, this.#old.deadline));
  }

  /** Whether messages must take the way of 9fb040c. */
  get hasOldMembers(): boolean {
    return this.#old.mayExist;
  }

  /** Whether a publisher should wait for a subscriber that is slow; for one that reads nothing, only if no other reads. */
  mustWait(topic: string): boolean {
    const stream = this.#streams.topic(topic)?.own;
    if (stream === undefined) return false;
    let isStuck = false;
    let isRead = false;
    for (const { peer, next } of stream.feeds) {
      const state = this.#lanes.stateOf(peer);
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
    const turn = this.#begin(now, effects);
    switch (input.type) {
      case "message":
        if (input.isPosted !== true) return effects.drop("notLinked");
        return this.#onMessage(input.message, input.peer, turn);
      case "command":
        return this.#onCommand(input.command, rng, turn);
      case "signal":
        return this.#onSignal(input.signal, turn);
      case "timeout":
        return this.#onTimeout(turn);
      default:
    }
  }

  handleSession(input: SessionInput, now: Instant, _rng: Rng, effects: Effects): void {
    const turn = this.#begin(now, effects);
    const { peer } = input;
    if (input.type === "sessionFull") this.#lanes.onFull(peer, now);
    if (input.type === "sessionFree") this.#release(peer, turn);
    if (input.type !== "sessionDown") return;
    const affected: number[] = [];
    for (const stream of this.#streams.all) {
      const feed = feedOf(stream, peer);
      if (feed || this.#streams.topicOf(stream).successor === peer) affected.push(stream.name.id);
      if (feed !== undefined && feed.reach > 0) this.#lazy.toSubstitutes(stream, 0, turn);
    }
    this.#lanes.onDown(peer, input.reason === "replaced", affected, now);
    this.#grafts.onSourceLost(peer, now);
    this.#onProcessGone(peer, turn);
    effects.notify(FREE);
  }

  handleDirectory(input: DirectoryInput, now: Instant, _rng: Rng, effects: Effects): void {
    const turn = this.#begin(now, effects);
    this.#subscriptions.onDirectory(input, turn);
    if (input.type === "restarted") this.#onProcessGone(input.peer, turn);
    // A process that has just subscribed does not refuse connections.
    const hasOpened = input.type === "changed" && input.isOpen;
    if (hasOpened && this.#lanes.stateOf(input.peer) === "down") this.#release(input.peer, turn);
  }

  save(): Saved {
    return this.#savedParts().map((part) => part.save());
  }

  restore(saved: Saved): void {
    for (const [i, part] of this.#savedParts().entries()) part.restore((saved as Saved[])[i]);
  }

  #savedParts(): readonly SavedPart[] {
    const edges = [this.#lanes, this.#lazy, this.#grafts];
    return [this.#streams, ...edges, this.#expected, this.#subscriptions, this.#old];
  }

  #begin(now: Instant, effects: Effects): PubSubTurn {
    this.#lanes.nextInput();
    return { now, effects };
  }

  #onCommand(command: PubSubCommand, rng: Rng, turn: PubSubTurn): void {
    switch (command.type) {
      case "publish":
        return this.#publish(command, rng, turn);
      case "subscribe":
        return this.#subscriptions.set(command.topic, command.isSubscribed, turn);
      case "wake":
        return turn.effects.signalDirectory({ type: "wake" });
      case "arrived":
        return this.#expected.onArrived(command, command.number);
      case "drain":
        this.#subscriptions.reshape(turn);
        for (const stream of this.#subscriptions.ownStreams(command.topic)) {
          this.#feeds.pump(stream, turn, true);
        }
        return;
      default:
        assertNever(command);
    }
  }

  #publish(command: PublishRun, rng: Rng, turn: PubSubTurn): void {
    const { topic, epoch, number, count, payloads } = command;
    const { now } = turn;
    const streams = this.#streams;
    let stream = streams.topic(topic)?.own;
    // Numbers begin anew with an epoch, and their subscribers know them by it.
    if (stream?.name.epoch !== epoch) {
      const id = rng.below(0x100_0000) * 0x100_0000 + rng.below(0x100_0000);
      stream = streams.add({ id, topic, origin: this.#self, epoch }, true);
      this.#feeds.reshape(stream, 1);
    }
    stream.askAfterMs = command.askAfterMs ?? 0;
    const position = stream.head + 1;
    const run = { position, count, number, hops: 0, publishedAt: now, cameAt: now, payloads };
    streams.append(stream, run);
    this.#feeds.pump(stream, turn);
    this.#lazy.note(stream, turn);
    streams.trim();
  }

  #onMessage(message: PubSubMessage, peer: PeerId, turn: PubSubTurn): void {
    if (message.type === "graftStream") return this.#onGraft(message, peer, turn);
    if (message.type !== "pruneStream") return this.#receiver.onMessage(message, peer, turn);
    const stream = this.#streams.get(message.id);
    if (stream !== undefined) this.#feeds.onPrune(stream, peer);
  }

  #onGraft({ id, position }: GraftMessage, peer: PeerId, turn: PubSubTurn): void {
    const stream = this.#streams.get(id);
    const isMember = this.#directory.member(this.#peers.nameOf(peer)) === peer;
    if (isMember && stream !== undefined && stream.head >= position) {
      return this.#feeds.onGraft(stream, peer, position, turn);
    }
    const name = { id, topic: "", origin: "", epoch: 0 };
    turn.effects.post(peer, { type: "gone", stream: name, position: 0, number: 0, ageMs: 0 });
  }

  #onSignal(signal: NodeSignal, turn: PubSubTurn): void {
    this.#old.onSignal(signal, turn.now);
    if (signal.type !== "peerDown") return;
    this.#lanes.forget(signal.peer);
    if (signal.reason !== "left") this.#grafts.onSourceLost(signal.peer, turn.now);
    this.#onProcessGone(signal.peer, turn);
    turn.effects.notify(FREE);
  }

  #onProcessGone(peer: PeerId, turn: PubSubTurn): void {
    if (this.#peers.has(peer)) this.#lazy.onPublisherGone(this.#peers.nameOf(peer), turn);
  }

  #onTimeout(turn: PubSubTurn): void {
    if (this.#subscriptions.deadline !== NEVER) this.#subscriptions.reshape(turn);
    for (let peer; (peer = this.#lanes.takeDue(turn.now)) !== undefined;) {
      if (this.#lanes.stateOf(peer) === "down") this.#release(peer, turn);
      else turn.effects.notify(FREE);
    }
    this.#lazy.timeout(turn);
    this.#grafts.timeout(turn);
    this.#expected.timeout(turn);
    this.#old.timeout(turn.now);
  }

  /** Each stream that has waited for this peer goes on. */
  #release(peer: PeerId, turn: PubSubTurn): void {
    for (const id of this.#lanes.release(peer)) {
      const stream = this.#streams.get(id);
      if (stream !== undefined) this.#feeds.tell(stream, peer, this.#lazy.waitOf(stream), turn);
    }
    turn.effects.notify(FREE);
  }
}
