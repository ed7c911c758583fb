/**
 * Publishes the messages of a gossip node. It applies back-pressure, and waits for peers to confirm
 * the messages.
 * @module
 */
import {
  Fifo,
  HearsayError,
  Latch,
  later,
  MINUTE_MS,
  Waiters,
} from "../../../core/kernel/index.ts";
import type { AbortSignalLike, Waiter } from "../../../core/kernel/index.ts";
import { storedSizeOf } from "../../broadcast/index.ts";
import type { PublishCommand } from "../../broadcast/index.ts";
import { PAYLOADS } from "../../broadcast/publication.ts";
import { checkPayload } from "../../../runtime/encoding/payload.ts";
import { publicationOverflow } from "../../topic/api/topic-limits.ts";
import { RUMOR_CAPACITY, RumorWindow } from "./rumor-window.ts";
import { commandBroadcast } from "./running-gossip.ts";
import type { RunningGossip } from "./running-gossip.ts";

const POLL_MS = 20;
/** How long a queued message waits for capacity while the node has no peer. */
const ALONE_TIMEOUT_MS = MINUTE_MS;
/**
 * Publishers wait while unconfirmed messages occupy at least this fraction of the log, so that
 * repair can keep up.
 */
const WINDOW_SHARE = 1 / 4;

export class GossipPublications {
  /** The number of messages that the protocol has accepted. */
  count = 0;
  readonly #node: RunningGossip;
  readonly #warn: (error: HearsayError) => void;
  readonly #rumorWindow: RumorWindow | undefined;
  readonly #queue = new Fifo<Waiter<void> & { readonly command: PublishCommand }>();
  readonly #progress = new Waiters();
  readonly #handedOver = new Latch();
  #queuedBytes = 0;
  /** The highest message number for which a confirmation has been requested. */
  #requested = 0;
  #flushes = 0;
  #sentAt = 0;
  /**
   * The value of `log.confirmed` when this node, as the cluster's first node, stopped waiting for
   * its lost peers.
   */
  #gaveUpAt: number | undefined;
  #cancelPoll: (() => void) | undefined;

  constructor(node: RunningGossip, warn: (error: HearsayError) => void) {
    this.#node = node;
    this.#warn = warn;
    this.#rumorWindow = node.options.protocol === "plumtree" ? undefined : new RumorWindow(node);
  }

  /**
   * Publishes a message immediately if there is capacity. Otherwise queues the message, and returns
   * a promise that resolves when the message has been published.
   */
  publish(topic: string, payload: Uint8Array): Promise<void> | undefined {
    checkPayload(
      payload,
      this.#node.maxPayloadBytes,
      "publish it in parts, or publish a reference to it",
    );
    const command = { type: "publish", topic, payload: PAYLOADS.copyOf(payload) } as const;
    if (this.#queue.size === 0 && this.#hasCapacity(command)) return void this.#send(command);
    const overflow = publicationOverflow(this.#queue.size, this.#queuedBytes + payload.length);
    if (overflow !== undefined) throw overflow;
    this.#queuedBytes += payload.length;
    return new Promise((resolve, reject) => this.#queue.push({ command, resolve, reject }));
  }

  /** Publishes as many queued messages as the capacity allows. */
  release(): void {
    for (let next; (next = this.#queue.first) && this.#hasCapacity(next.command);) {
      this.#queue.shift();
      this.#queuedBytes -= next.command.payload.length;
      this.#send(next.command);
      next.resolve();
    }
    this.#progress.resolve();
  }

  /**
   * Resolves when a peer has confirmed all messages that were published or queued so far, or when
   * no peer is left. Rejects if the node stops or the signal aborts.
   */
  async flush(signal?: AbortSignalLike): Promise<void> {
    const {
      known,
      reliable: { log },
    } = this.#node;
    const count = this.count + this.#queue.size;
    // The target is recomputed, because queued messages can be rejected in the meantime.
    const last = (): number => Math.min(count, this.count + this.#queue.size);
    this.#flushes++;
    try {
      for (let flushed = 0; log.confirmed < last();) {
        if (this.#node.signal.aborted) throw this.#node.signal.reason;
        if (flushed > 0 && known.isAlone() && this.count >= last()) return;
        const progress = this.#progress.wait({ signal });
        if (flushed < Math.min(this.count, count)) this.#confirm(true);
        flushed = this.count;
        await progress;
      }
    } finally {
      this.#flushes--;
    }
  }

  /**
   * The variant of `flush` for shutdown. It also covers the messages that this node has confirmed
   * to other nodes.
   */
  async handOver(): Promise<void> {
    if (this.#queue.size > 0) await this.flush();
    commandBroadcast(this.#node, { type: "close" });
    await this.#handedOver.wait();
  }

  /** Asks a peer to fetch the unconfirmed messages now, and does not wait. */
  hurry(): void {
    if (this.#node.reliable.log.confirmed < this.count) this.#confirm(true);
  }

  /** Called when a peer has confirmed messages, or when no peer is left. */
  onProgress(): void {
    this.#progress.resolve();
    if (this.#queue.size > 0) this.#releaseIn(0);
  }

  onHandedOver(): void {
    this.#handedOver.resolve();
    this.#progress.resolve();
  }

  close(error: Error): void {
    this.#cancelPoll?.();
    this.#progress.reject(error);
    this.#handedOver.reject(error);
    this.#rejectQueued(error);
  }

  #rejectQueued(error: Error): void {
    for (; this.#queue.size > 0; this.#queue.shift()) this.#queue.first?.reject(error);
    this.#queuedBytes = 0;
  }

  #confirm(isFlush: boolean): void {
    this.#requested = this.count;
    commandBroadcast(this.#node, { type: "confirm", isFlush });
  }

  #releaseIn(ms: number): void {
    const {
      view,
      ports: { clock },
    } = this.#node;
    this.#cancelPoll?.();
    this.#cancelPoll = clock.wake(later(clock.now(), ms), () => {
      this.#cancelPoll = undefined;
      this.release();
      const { first } = this.#queue;
      const isOverdue = first !== undefined && clock.now() - this.#sentAt >= ALONE_TIMEOUT_MS;
      if (isOverdue && view.size === 0 && !this.#isInWindow(first.command)) this.#stopWaiting();
    });
  }

  /**
   * Ends the wait for a peer. The cluster's first node has no seed that could return, so it
   * continues alone. Any other node rejects its queued messages.
   */
  #stopWaiting(): void {
    if (!this.#node.known.isFirst) {
      const message =
        "the message was not published: the node has no peer, and too many earlier messages are unconfirmed. Check the seeds and the network";
      return this.#rejectQueued(new HearsayError("ERR_QUEUE_FULL", message));
    }
    this.#gaveUpAt = this.#node.reliable.log.confirmed;
    const message =
      "publish() has waited a minute for this node's peers, and now continues without them. If they return, they may miss messages. Check the network";
    this.#warn(new HearsayError("ERR_TIMEOUT", message));
  }

  /** Whether a message can be published immediately. If not, schedules `release` to check again. */
  #hasCapacity(command: PublishCommand): boolean {
    const { machine, ports, reliable } = this.#node;
    const now = ports.clock.now();
    if (this.#isInWindow(command) && !machine.isWaitedFor(now) && !reliable.isWaitedFor(now))
      return true;
    if (this.#cancelPoll === undefined) this.#releaseIn(POLL_MS);
    return false;
  }

  /**
   * Whether the window of unconfirmed messages admits another message. Requests a confirmation
   * before the window is full.
   */
  #isInWindow({ payload }: PublishCommand): boolean {
    const { ports, repair, reliable } = this.#node;
    const { confirmed, unconfirmedBytes } = reliable.log;
    const { maxCount, maxBytes } = repair;
    const capacity =
      this.#rumorWindow === undefined ? maxCount : Math.min(maxCount, RUMOR_CAPACITY);
    const share = Math.max((this.count - confirmed) / capacity, unconfirmedBytes / maxBytes);
    const fits = unconfirmedBytes + storedSizeOf(payload) <= maxBytes;
    const needsConfirmation = share >= WINDOW_SHARE / 2 || !fits;
    if (needsConfirmation && this.#requested <= confirmed) this.#confirm(this.#flushes > 0);
    const hasBytes = fits && unconfirmedBytes < WINDOW_SHARE * maxBytes;
    const isOpen = share < WINDOW_SHARE;
    const isAdmitted =
      this.#rumorWindow?.admits(payload, this.count, isOpen, ports.clock.now()) ?? isOpen;
    return (hasBytes && isAdmitted) || this.#hasNoPeerToWaitFor();
  }

  #hasNoPeerToWaitFor(): boolean {
    const { view, known, reliable } = this.#node;
    const hasGivenUp = !known.hasHadPeer || this.#gaveUpAt === reliable.log.confirmed;
    if (known.isFirst && view.size === 0 && hasGivenUp) return true;
    return (known.isFirst || this.#flushes > 0) && known.isAlone();
  }

  #send(command: PublishCommand): void {
    this.count++;
    this.#sentAt = this.#node.ports.clock.now();
    commandBroadcast(this.#node, command);
  }
}
