/**
 * Back-pressure for topics: whether the session to a peer has room, and which streams wait for it.
 *
 * Waiting messages stay in the log: a slow peer costs one position for each stream, and no copy.
 * @module
 */
import { Deadlines, later, LazyMap, NEVER, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import type { PubSubContext, PubSubMessage } from "./wire.ts";

/** Unacknowledged bytes of topics for one peer, from which on streams wait: two of the steps in which a session acknowledges. */
export const SEND_QUEUE_BYTES: number = 256 << 10;
/**
 * Publishers wait so long for a subscriber that reads nothing, while others read. A short pause
 * loses nothing, and a hung member stalls a topic only once.
 */
const SLOW_TIMEOUT_MS = RESPONSE_MS;
/**
 * A subscriber whose address refuses connections is tried again after this time, until it is known
 * to be dead. No busy loop of dials.
 */
const RETRY_MS = 1000;
/** What a session counts for each message beside its bytes: its `BOOKKEEPING_BYTES`. */
const MESSAGE_BYTES = 128;

/** `slow` and `stuck` are full, for less or more than `SLOW_TIMEOUT_MS`. */
export type SendQueueState = "free" | "slow" | "stuck" | "down";

interface TopicSendQueue {
  state: SendQueueState;
  /** Ids of streams. */
  readonly waiting: Set<number>;
  /** Bytes posted during the input `input`: a session reports only afterwards that it is full. */
  bytes: number;
  input: number;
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

  /** If not, the stream waits for `release`. */
  hasRoom(peer: PeerId, stream: number): boolean {
    const queue = this.queues.get(peer);
    if (queue === undefined) return this.#peers.has(peer);
    if (this.#isOpen(queue)) return true;
    queue.waiting.add(stream);
    return false;
  }

  /** Posts to a member, with or without room. */
  post(peer: PeerId, message: PubSubMessage, bytes: number, { effects }: PubSubContext): void {
    const queue = this.#queueOf(peer);
    queue.bytes = (queue.input === this.input ? queue.bytes : 0) + MESSAGE_BYTES + bytes;
    queue.input = this.input;
    effects.post(peer, message);
  }

  onFull(peer: PeerId, now: Instant): void {
    const queue = this.queues.get(peer);
    if (queue?.state !== "free") return;
    queue.state = "slow";
    this.timers.set(peer, later(now, SLOW_TIMEOUT_MS));
  }

  /** The session has ended, and these streams may have lost messages with it. */
  onDown(peer: PeerId, isReachable: boolean, streams: Iterable<number>, now: Instant): void {
    const queue = this.queues.get(peer);
    if (queue === undefined) return;
    queue.state = "down";
    for (const id of streams) queue.waiting.add(id);
    this.timers.set(peer, later(now, isReachable ? 0 : RETRY_MS));
  }

  /** The queue has room again. Resumes the waiting streams in turn, while the room lasts. */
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

  /** The next peer whose timer is due: it is `stuck` now, or `down` and to be released. */
  takeDue(now: Instant): PeerId | undefined {
    const peer = this.timers.next === NEVER ? undefined : this.timers.takeDue(now);
    const queue = peer === undefined ? undefined : this.queues.get(peer);
    if (queue?.state === "slow") queue.state = "stuck";
    return peer;
  }

  forget(peer: PeerId): void {
    this.queues.delete(peer);
    this.timers.delete(peer);
  }

  #isOpen({ state, input, bytes }: TopicSendQueue): boolean {
    return state === "free" && (input !== this.input || bytes < SEND_QUEUE_BYTES);
  }

  #queueOf(peer: PeerId): TopicSendQueue {
    let queue = this.queues.get(peer);
    if (queue === undefined) {
      queue = { state: "free", waiting: new Set(), bytes: 0, input: -1 };
      this.queues.set(peer, queue);
    }
    return queue;
  }
}
