/**
 * Back-pressure for topics: tracks whether the session to a peer has capacity, and which streams
 * wait for that session.
 *
 * Waiting messages stay in the log, so a slow peer costs only one position for each stream, and no
 * copy of the messages.
 * @module
 */
import {
  CONVERGENCE_MS,
  Deadlines,
  later,
  LazyMap,
  NEVER,
  OUTAGE_MS,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../../core/kernel/index.ts";
import type { Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import type { PubSubContext, PubSubMessage } from "./wire.ts";

/**
 * Streams wait when two of the session's windows of topic messages to one peer are unacknowledged,
 * or at most this many bytes. The limit bounds what still reaches a reader that has asked the
 * publisher to wait.
 */
export const SEND_QUEUE_BYTES: number = 256 << 10;
/**
 * The interval at which a full queue is checked for progress. Publishers wait at least this long
 * for a subscriber that reads nothing, so a hung member stalls a topic only briefly.
 */
const CHECK_MS = RESPONSE_MS;
/** With bulk data in flight, `silentSince` is at least a second after the latest progress. */
const UNRESPONSIVE_MS = CONVERGENCE_MS - RESPONSE_MS;
/**
 * A subscriber whose address refuses connections is retried after this time, until it is declared
 * dead. The delay prevents a busy loop of connection attempts.
 */
const RETRY_MS = 1000;
/**
 * The overhead that a session counts for each message in addition to its bytes. It equals the
 * session's `BOOKKEEPING_BYTES`.
 */
const MESSAGE_BYTES = 128;

/**
 * The state of a send queue. A full queue is `slow` while its session makes progress, `stuck` when
 * the progress has stopped, and `unresponsive` when it has stopped for 5 s.
 */
export type SendQueueState = "free" | "slow" | "stuck" | "unresponsive" | "down";

interface TopicSendQueue {
  state: SendQueueState;
  /** The ids of the streams that wait for this queue. */
  readonly waiting: Set<number>;
  /**
   * The bytes that may still be posted during the input with the number `input`. They are counted
   * here because a session reports that it is full only after the input.
   */
  room: number;
  input: number;
  /** The id of the stream of the latest batch that was posted, or -1. */
  latest: number;
  /** Whether a batch was posted since the session was last seen with nothing in flight. */
  hasBatch: boolean;
  fullAt: number;
  /** When the queue last made progress after it had been full for a long time. */
  crawledAt: number;
}

export class TopicSendQueues {
  readonly #peers: Peers;
  private readonly queues = new LazyMap<PeerId, TopicSendQueue>();
  private readonly timers = new Deadlines<PeerId>();
  private input = 0;

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  nextInput(): void {
    this.input++;
  }

  stateOf(peer: PeerId): SendQueueState {
    return this.queues.get(peer)?.state ?? "free";
  }

  /**
   * Returns how long a multicast tolerates a pause of this peer, or `undefined` if progress does
   * not extend the wait. A peer that has recently been slow gets the longest pause, because a
   * saturated line drops packets.
   */
  graceMs(peer: PeerId, isPaced: boolean, { now, effects }: PubSubContext): number | undefined {
    if (now - (this.queues.get(peer)?.crawledAt ?? -Infinity) < OUTAGE_MS) return UNRESPONSIVE_MS;
    return isPaced || (effects.fullBytes?.(peer) ?? Infinity) < SEND_QUEUE_BYTES ? 0 : undefined;
  }

  /** Returns whether data is in flight to a peer, unless it is known to be only announcements. */
  hasDataInFlight(peer: PeerId, { effects }: PubSubContext): boolean {
    return this.queues.get(peer)?.hasBatch !== false && effects.silentSince?.(peer) !== NEVER;
  }

  latestStreamOf(peer: PeerId): number {
    return this.queues.get(peer)?.latest ?? -1;
  }

  /**
   * Returns whether the peer's queue has capacity. If it does not, the stream is registered to be
   * resumed by `release`.
   */
  hasCapacity(peer: PeerId, stream: number): boolean {
    const queue = this.queues.get(peer);
    if (queue === undefined) return this.#peers.has(peer);
    if (this.#isOpen(queue)) return true;
    queue.waiting.add(stream);
    return false;
  }

  /** Returns whether a stream waits for the queue of a peer whose session has not ended. */
  isWaiting(peer: PeerId, stream: number): boolean {
    const queue = this.queues.get(peer);
    return queue !== undefined && queue.state !== "down" && queue.waiting.has(stream);
  }

  /** Posts a message to a member, even if its queue is full. */
  post(peer: PeerId, message: PubSubMessage, bytes: number, context: PubSubContext): void {
    const { effects } = context;
    const queue = this.#queueOf(peer);
    queue.hasBatch = message.type === "run" || this.hasDataInFlight(peer, context);
    effects.post(peer, message);
    if (queue.input !== this.input) queue.room = effects.fullBytes?.(peer) ?? SEND_QUEUE_BYTES;
    queue.room -= MESSAGE_BYTES + bytes;
    queue.input = this.input;
    if (message.type === "run") queue.latest = message.stream.id;
  }

  onFull(peer: PeerId, now: Instant): void {
    const queue = this.queues.get(peer);
    if (queue?.state !== "free") return;
    queue.state = "slow";
    queue.fullAt = now;
    this.timers.set(peer, later(now, CHECK_MS));
  }

  /**
   * Handles the end of a session. Messages of the given streams may have been lost with the
   * session.
   */
  onDown(peer: PeerId, isReachable: boolean, streams: Iterable<number>, now: Instant): void {
    const queue = this.queues.get(peer);
    if (queue === undefined) return;
    queue.state = "down";
    for (const id of streams) queue.waiting.add(id);
    this.timers.set(peer, later(now, isReachable ? 0 : RETRY_MS));
  }

  /**
   * Marks a queue as free, and resumes its waiting streams in turn until the queue is full again.
   */
  release(peer: PeerId, resume: (stream: number) => void): void {
    const queue = this.queues.get(peer);
    if (queue === undefined) return;
    queue.state = "free";
    this.timers.delete(peer);
    for (const id of queue.waiting) {
      if (!this.#isOpen(queue)) return;
      queue.waiting.delete(id);
      resume(id);
    }
  }

  /**
   * Returns the next peer whose timer is due. Its queue has either just been checked for progress,
   * or is `down` and must be released.
   */
  takeDue({ now, effects }: PubSubContext): PeerId | undefined {
    const peer = this.timers.next === NEVER ? undefined : this.timers.takeDue(now);
    const queue = peer === undefined ? undefined : this.queues.get(peer);
    if (peer === undefined || queue === undefined || queue.state === "down") return peer;
    const since = Math.min(now, effects.silentSince?.(peer) ?? NEVER) as Instant;
    const receivedAt = effects.receivedAt?.(peer) ?? -Infinity;
    if (receivedAt > queue.fullAt + CHECK_MS / 2) queue.crawledAt = receivedAt;
    const stuckAt = later(since, ROUND_TRIP_MS);
    if (now < stuckAt) queue.state = "slow";
    else queue.state = now - since < UNRESPONSIVE_MS ? "stuck" : "unresponsive";
    this.timers.set(peer, now < stuckAt ? stuckAt : later(now, CHECK_MS));
    return peer;
  }

  forget(peer: PeerId): void {
    this.queues.delete(peer);
    this.timers.delete(peer);
  }

  #isOpen({ state, input, room }: TopicSendQueue): boolean {
    return state === "free" && (input !== this.input || room > 0);
  }

  #queueOf(peer: PeerId): TopicSendQueue {
    let queue = this.queues.get(peer);
    if (queue === undefined) {
      queue = {
        state: "free",
        waiting: new Set(),
        room: 0,
        input: -1,
        latest: -1,
        hasBatch: false,
        fullAt: 0,
        crawledAt: -Infinity,
      };
      this.queues.set(peer, queue);
    }
    return queue;
  }
}
