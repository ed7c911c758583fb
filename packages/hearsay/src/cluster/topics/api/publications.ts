/**
 * Passes the publications of a node from `topic.publish` to the protocol that delivers them.
 *
 *     publish ──▶ queue ──▶ `tree`: packed into batches ──▶ PubSub
 *                       └─▶ `flood`, `rumor`, `mail` ──▶ their protocol
 *
 * PubSub also announces the messages of `flood`, `rumor` and `mail` in a batch without payloads, so
 * that subscribers can detect a loss.
 *
 * The queue applies back-pressure and keeps the order of each topic. A publication waits in the
 * queue for the node's first attempt to join, for capacity at the receivers, and for slow readers.
 * A flooded publication also waits for the overlay. A blocked topic does not delay other topics.
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { MAX_PAYLOAD_BYTES } from "../../../gossip/broadcast/index.ts";
import type { Delivered, PublishCommand } from "../../../gossip/broadcast/index.ts";
import {
  BURST_SLAB_BYTES,
  freeSpent,
  later,
  LazyMap,
  LazySet,
  RESPONSE_MS,
  Slab,
  Waiters,
  waitFor,
} from "../../../core/kernel/index.ts";
import type { Instant, Waiter } from "../../../core/kernel/index.ts";
import {
  BURST_BYTES,
  MAX_BATCH_MESSAGES,
  packedSize,
  packPayload,
} from "../../../gossip/broadcast/packed-payloads.ts";
import type { PubSub, PubSubCommand } from "../protocol/index.ts";
import type { NodeChannels } from "../../channels/api/node-channels.ts";
import type { Clock, Ports } from "../../../runtime/host/clock.ts";
import { checkPayload } from "../../../runtime/encoding/payload.ts";
import { ReplyCredits } from "./reply-credits.ts";
import type { BroadcastTenants } from "./broadcast-tenants.ts";
import type { Delivery, ResolvedTopicOptions } from "../../../gossip/topic/api/topic-options.ts";
import { publicationOverflow } from "../../../gossip/topic/api/topic-limits.ts";
import type { Directory } from "../../directory/index.ts";
import type { Skipped } from "../../../gossip/ordering/index.ts";
import type { RunningMachine, SubsystemHost } from "../../../runtime/subsystem/subsystem-host.ts";
import type { Pace } from "../../../gossip/topic/protocol/pace.ts";

interface RunningTopics extends RunningMachine {
  readonly epoch: number;
  readonly directory: Directory;
  /** The broadcast protocols, or `undefined` if the node has no topics. */
  readonly broadcast: BroadcastTenants | undefined;
  readonly pubSub: PubSub | undefined;
}

export type TopicsHost = SubsystemHost<RunningTopics, Skipped>;

/**
 * How long flooded publications wait for the overlay. After this time, they are sent to whichever
 * neighbours are connected.
 */
const LINK_WAIT_MS = 2 * RESPONSE_MS;
/**
 * The interval at which congested links are polled, because some links do not report when they have
 * drained.
 */
const POLL_MS = 200;

const PAYLOADS = /* @__PURE__ */ new Slab();
const BATCHES = /* @__PURE__ */ new Slab(BURST_SLAB_BYTES);

/** A running node that has topics. */
export interface TopicNode extends RunningTopics {
  readonly broadcast: BroadcastTenants;
  readonly pubSub: PubSub;
}

interface Queued extends Waiter<void> {
  readonly command: PublishCommand;
  readonly delivery: Delivery;
  readonly pace: Pace;
}

/**
 * The batch that is being filled with the messages of one burst. The state machine handles a batch
 * as a single input.
 */
interface OpenBatch {
  readonly topic: string;
  readonly epoch: number;
  readonly number: number;
  readonly askAfterMs: number | undefined;
  readonly pace: Pace;
  readonly trace: string | undefined;
  count: number;
  /**
   * The number of packed bytes in the buffer. It is 0 for a batch that only announces its messages.
   */
  bytes: number;
}

export class Publications {
  readonly credits: ReplyCredits = new ReplyCredits();
  readonly #self: string;
  readonly #ports: Ports;
  readonly #host: TopicsHost;
  readonly #channels: NodeChannels;
  readonly #deliver: (message: Delivered) => void;
  #hasPublished = false;

  #queue: Queued[] = [];
  /** The number of queued publications, by topic. */
  readonly #queued = new LazyMap<string, number>();
  #queuedBytes = 0;
  #awaitsJoin = false;
  /**
   * Guards `release` against reentrancy: a subscriber that receives a publication may publish, or
   * cause a link to open.
   */
  #isReleasing = false;
  #hasLinkWaitEnded = false;
  #cancelLinkWait: (() => void) | undefined;
  #cancelPoll: (() => void) | undefined;

  #batch: OpenBatch | undefined;
  #buffer: Uint8Array | undefined;
  #isBurstOpen = false;
  /** The number of messages that this node has published with the delivery `tree`. */
  #number = 0;

  /**
   * The number of messages published by flood, rumor and mail. `#confirmed` counts how many of them
   * the neighbours have confirmed.
   */
  #broadcast = 0;
  #confirmed = 0;
  /** The members that have not confirmed a flush yet. */
  readonly #awaited: string[] = [];
  /**
   * Waiters that are woken when a topic's queue becomes empty, the directory settles, or a
   * hand-over completes.
   */
  readonly #progress = new Waiters();
  readonly #handOvers = new LazySet<number>();
  #ticket = 0;
  /** The number of flushes of all topics that wait for the queue. */
  #finalFlushes = 0;
  #isClosed = false;

  /** @param deliver delivers a message to the subscribers on this node */
  constructor(
    self: string,
    ports: Ports,
    host: TopicsHost,
    channels: NodeChannels,
    deliver: (message: Delivered) => void,
  ) {
    this.#self = self;
    this.#ports = ports;
    this.#host = host;
    this.#channels = channels;
    this.#deliver = deliver;
  }

  get hasPublished(): boolean {
    return this.#hasPublished;
  }

  /** The number of messages that this node has sent or queued. */
  get count(): number {
    return this.#number + this.#broadcast + this.#queue.length;
  }

  /** The members that `flush` waits for. */
  get awaited(): readonly string[] {
    return [...new Set(this.#awaited)];
  }

  /**
   * Publishes a copy of the payload. If the message must be queued, returns a promise that resolves
   * when the message has left the queue.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  publish(
    topic: string,
    payload: Uint8Array,
    { delivery, askAfterMs, pace }: ResolvedTopicOptions<unknown>,
    activeTrace?: string,
  ): Promise<void> | undefined {
    const node = this.#host.need() as TopicNode;
    const limit = Math.min(MAX_PAYLOAD_BYTES, node.broadcast.maxPayloadBytes(delivery));
    checkPayload(payload, limit, "publish it in parts, or publish a reference to it");
    if (!this.#hasPublished) {
      this.#hasPublished = true;
      this.command({ type: "wake" });
    }
    // The trace context is omitted if it would make the message too large.
    const fits = activeTrace !== undefined && payload.length + utf8Size(activeTrace) <= limit;
    const trace = fits ? activeTrace : undefined;
    const command = { type: "publish", topic, payload, askAfterMs, trace } as const;
    if (!this.#isQueued(topic) && this.#hasCapacity(node, topic, delivery, pace)) {
      return void this.#send(node, command, delivery, pace);
    }
    const bytes = this.#queuedBytes + payload.length;
    const overflow = publicationOverflow(this.#queue.length, bytes);
    if (overflow !== undefined) return Promise.reject(overflow);
    this.#queuedBytes = bytes;
    this.#queued.set(topic, (this.#queued.get(topic) ?? 0) + 1);
    return new Promise((resolve, reject) => {
      this.#queue.push({ command: ownedCopyOf(command), delivery, pace, resolve, reject });
    });
  }

  command(command: PubSubCommand): void {
    const node = this.#host.running as TopicNode | undefined;
    node?.driver.command(node.pubSub.name, command);
  }

  /**
   * Announces a message in its stream, after this node has sent the message by flood, rumor or
   * mail.
   */
  name({ topic, epoch, number }: Delivered): void {
    this.#pack(topic, epoch, number, undefined, undefined, "slowest");
  }

  /** Publishes the queued messages for which there is capacity. */
  release(): void {
    const node = this.#host.running as TopicNode | undefined;
    this.#progress.resolve();
    if (this.#queue.length === 0 || this.#isReleasing || node === undefined) return;
    this.#isReleasing = true;
    const blocked = new Set<string>();
    const left: Queued[] = [];
    let seen = 0;
    for (const queued of this.#queue) {
      if (blocked.size === this.#queued.size) break;
      const { command, delivery, pace } = queued;
      const { topic } = command;
      seen++;
      if (blocked.has(topic) || !this.#hasCapacity(node, topic, delivery, pace)) {
        blocked.add(topic);
        left.push(queued);
        continue;
      }
      this.#send(node, command, delivery, pace);
      const count = (this.#queued.get(topic) ?? 0) - 1;
      if (count > 0) this.#queued.set(topic, count);
      else if (this.#queued.delete(topic)) this.#progress.resolve();
      this.#queuedBytes -= command.payload.length;
      queued.resolve();
    }
    this.#queue = left.concat(this.#queue.slice(seen));
    this.#isReleasing = false;
  }

  /** Logs the open batch of a topic. */
  endBatch(topic: string): void {
    if (this.#batch?.topic === topic) this.#sendBatch(false);
  }

  /** Whether a flush is waiting for a queue or a receiver. */
  get isFlushing(): boolean {
    return this.#queue.length + this.#awaited.length + this.#handOvers.size > 0;
  }

  onSettled(): void {
    this.#progress.resolve();
  }

  onHandedOver(ticket: number): void {
    this.#handOvers.delete(ticket);
    this.#progress.resolve();
  }

  /**
   * Flushes the publications of one topic, or of all topics. Resolves when each receiver has them
   * or is gone. There is no timeout.
   */
  async flush(topic: string | undefined): Promise<void> {
    if (!this.#hasPublished) return;
    const isFinal = topic === undefined && this.#isQueued(topic);
    if (isFinal) {
      this.#finalFlushes++;
      this.release();
    }
    await this.#until(() => !this.#isQueued(topic));
    if (isFinal) this.#finalFlushes--;
    const node = this.#host.running as TopicNode | undefined;
    if (node === undefined) return;
    await Promise.all([this.#flushStreams(node, topic), this.#flushBroadcasts(node)]);
  }

  close(error: Error): void {
    this.#isClosed = true;
    this.#cancelLinkWait?.();
    this.#cancelPoll?.();
    for (const { reject } of this.#queue.splice(0)) reject(error);
    this.#queuedBytes = 0;
    this.#queued.clear();
    this.#progress.resolve();
  }

  #isQueued(topic: string | undefined): boolean {
    return this.#queued.size > 0 && (topic === undefined || this.#queued.has(topic));
  }

  /**
   * Returns whether a message can be sent now. If it cannot, `release` is called when that may have
   * changed.
   */
  #hasCapacity(
    { machine, pubSub, broadcast }: TopicNode,
    topic: string,
    delivery: Delivery,
    pace: Pace,
  ): boolean {
    const { clock, rng } = this.#ports;
    const joined = this.#host.firstJoin();
    if (joined !== undefined) {
      if (!this.#awaitsJoin) void joined.then(() => this.release());
      this.#awaitsJoin = true;
      return false;
    }
    // During a shutdown, wait only for the fastest subscriber, so that a slow subscriber cannot
    // keep the messages from the others.
    const isFinal = this.#finalFlushes > 0;
    const isCongested =
      delivery === "tree"
        ? pubSub.mustWait(topic, isFinal ? "fastest" : pace)
        : machine.isCongested && machine.isWaitedFor(clock.now());
    const ignoresReaders = isFinal || this.credits.has(topic);
    if (isCongested || (!ignoresReaders && pubSub.mustWaitForReaders(topic, pace))) {
      this.#cancelPoll ??= clock.wake(later(clock.now(), POLL_MS), () => {
        this.#cancelPoll = undefined;
        this.release();
      });
      return false;
    }
    if (delivery !== "flood") return true;
    if (broadcast.canFlood || !broadcast.hasOverlayMember(rng)) {
      this.#hasLinkWaitEnded = false;
      this.#cancelLinkWait?.();
      this.#cancelLinkWait = undefined;
      return true;
    }
    this.#cancelLinkWait ??= clock.wake(later(clock.now(), LINK_WAIT_MS), () => {
      this.#hasLinkWaitEnded = true;
      this.release();
    });
    return this.#hasLinkWaitEnded;
  }

  #send(
    { driver, epoch }: TopicNode,
    command: PublishCommand,
    delivery: Delivery,
    pace: Pace,
  ): void {
    this.credits.spend(command.topic, command.payload.length);
    if (delivery !== "tree") {
      this.#broadcast++;
      // The name of each of these deliveries is also the name of the tenant that implements it.
      return driver.command(delivery, ownedCopyOf(command));
    }
    const { topic, payload, askAfterMs, trace } = command;
    const number = ++this.#number;
    this.#pack(topic, epoch, number, payload, askAfterMs, pace, trace);
    this.#deliver({
      type: "delivered",
      topic,
      origin: this.#self,
      epoch,
      number,
      payload,
      hops: 0,
      trace,
    });
  }

  /**
   * Adds a message to the open batch, which is sent at the end of the current tick. Batching adds
   * no delay, because sockets also write only at the end of the tick.
   */
  #pack(
    topic: string,
    epoch: number,
    number: number,
    payload: Uint8Array | undefined,
    askAfterMs: number | undefined,
    pace: Pace,
    trace?: string,
  ): void {
    const size = payload === undefined ? 0 : packedSize(payload.length);
    // This is a loop because sending a batch can call a handler that publishes, and so opens a new
    // batch.
    for (let open = this.#batch; open !== undefined; open = this.#batch) {
      const isAlike =
        open.topic === topic &&
        open.askAfterMs === askAfterMs &&
        open.pace === pace &&
        open.trace === trace;
      const isNext = open.epoch === epoch && open.number + open.count === number;
      const fits = open.count < MAX_BATCH_MESSAGES && open.bytes + size <= BURST_BYTES;
      if (isAlike && isNext && fits && (size === 0) === (open.bytes === 0)) break;
      this.#sendBatch(open.bytes < BURST_BYTES / 2);
    }
    if (payload !== undefined && size > BURST_BYTES) {
      const payloads = new Uint8Array(size);
      packPayload(payload, payloads, 0);
      this.command({
        type: "publish",
        topic,
        epoch,
        number,
        count: 1,
        payloads,
        askAfterMs,
        pace,
        trace,
      });
      // The log has its own copy.
      return freeSpent(payloads);
    }
    const batch = (this.#batch ??= {
      topic,
      epoch,
      number,
      askAfterMs,
      pace,
      trace,
      count: 0,
      bytes: 0,
    });
    batch.count++;
    if (payload !== undefined) {
      batch.bytes = packPayload(
        payload,
        (this.#buffer ??= new Uint8Array(BURST_BYTES)),
        batch.bytes,
      );
    }
    if (this.#isBurstOpen) return;
    this.#isBurstOpen = true;
    const { clock } = this.#ports;
    // A released publisher continues in a microtask, and its next messages should share the batch.
    if (this.#isReleasing && clock.soon !== undefined) {
      void Promise.resolve().then(() => soon(clock, this.#endBurst));
    } else soon(clock, this.#endBurst);
  }

  readonly #endBurst = (): void => {
    this.#isBurstOpen = false;
    this.#sendBatch(false);
  };

  /** @param sharesFrame whether another batch follows immediately, and may share the frame */
  #sendBatch(sharesFrame: boolean): void {
    if (this.#batch === undefined) return;
    const { topic, epoch, number, count, askAfterMs, pace, trace, bytes } = this.#batch;
    this.#batch = undefined;
    const packed = bytes === 0 ? undefined : this.#buffer?.subarray(0, bytes);
    const payloads = packed && BATCHES.copyOf(packed);
    const command = {
      type: "publish",
      topic,
      epoch,
      number,
      count,
      payloads,
      askAfterMs,
      pace,
      trace,
    } as const;
    const node = this.#host.running as TopicNode | undefined;
    if (sharesFrame) node?.driver.post(node.pubSub.name, command);
    else this.command(command);
    if (payloads !== undefined) freeSpent(payloads);
  }

  async #flushStreams(node: TopicNode, topic: string | undefined): Promise<void> {
    this.#sendBatch(false);
    if (!node.directory.isComplete) await this.#until(() => node.directory.isComplete);
    if (this.#host.running === undefined) return;
    this.command({ type: "drain", topic });
    // A multicast skips a paused member, so flush the sessions of the direct receivers first.
    const receivers = node.pubSub.receivers(topic);
    const unflushed = receivers.size === 0 ? [] : node.machine.unflushed();
    await this.#flush(unflushed.filter((name) => receivers.has(name)));
    if (this.#host.running === undefined) return;
    const ticket = ++this.#ticket;
    this.#handOvers.add(ticket);
    this.command({ type: "handOver", topic, ticket });
    await this.#until(() => !this.#handOvers.has(ticket));
    if (this.#isClosed || !node.pubSub.isRefused(topic)) return;
    await this.#until(() => !node.pubSub.isRefused(topic));
    await this.#flushStreams(node, topic);
  }

  async #flushBroadcasts({ driver, broadcast }: TopicNode): Promise<void> {
    const published = this.#broadcast;
    if (published === this.#confirmed) return;
    const { clock, rng } = this.#ports;
    // Wait until everything is sent. The last publications of a burst are sent when the state
    // machine next wakes, and rumors are sent at one packet per cycle.
    for (
      let at: Instant | undefined = clock.now();
      at !== undefined;
      at = broadcast.rumorsLeaveAt(rng)
    ) {
      const sentAt = later(Math.max(at, clock.now()) as Instant, 1);
      await waitFor<void>(({ resolve }) => clock.wake(sentAt, resolve));
      if (this.#host.running === undefined) return;
    }
    await waitFor<void>(({ resolve }) => driver.whenCaughtUp(resolve));
    await this.#flush(broadcast.view(() => 0).neighbours.map(({ name }) => name));
    this.#confirmed = Math.max(this.#confirmed, published);
  }

  /**
   * Waits until the members have acknowledged what was sent to them. This is necessary because
   * links are reset at shutdown, and the operating system then discards unsent data.
   */
  async #flush(members: readonly string[]): Promise<void> {
    const flushes = members.map(async (member) => {
      this.#awaited.push(member);
      await this.#channels.flush(member);
      this.#awaited.splice(this.#awaited.indexOf(member), 1);
    });
    await Promise.all(flushes);
  }

  /** Resolves when the condition is met, or when the node stops. */
  async #until(isMet: () => boolean): Promise<void> {
    while (!this.#isClosed && !isMet()) await this.#progress.wait();
  }
}

/** Calls the callback after the currently running code has finished. */
export function soon(clock: Clock, callback: () => void): void {
  if (clock.soon === undefined) clock.wake(clock.now(), callback);
  else clock.soon(callback);
}

/**
 * Returns the command with a copy of its payload, so that the application cannot change the
 * payload.
 */
function ownedCopyOf(command: PublishCommand): PublishCommand {
  return { ...command, payload: PAYLOADS.copyOf(command.payload) };
}
