/**
 * The messages that a gossip node publishes: back-pressure, and their confirmation before it closes.
 * @module
 */
import { Fifo, HearsayError, later, MINUTE_MS, Waiters } from "../../core/kernel/index.ts";
import type { Address, Waiter } from "../../core/kernel/index.ts";
import type { PublishCommand } from "../../protocols/topics/broadcast/index.ts";
import { checkPayload, copyOf } from "../encoding/payload.ts";
import { publicationOverflow } from "../topics/topic-limits.ts";
import type { RunningGossip } from "./running-gossip.ts";

const POLL_MS = 20;
/** How long a message waits for room while the node has no peer. */
const ALONE_TIMEOUT_MS = MINUTE_MS;
/** Rumors are slow, so their window is sized as if the log held no more messages than this. */
const RUMOR_CAPACITY = 256;
/** Publishers wait while unconfirmed messages take this share of the log, so that repair can keep up. */
const WINDOW_SHARE = 1 / 4;

export class GossipPublications {
  /** The number of messages that the protocol has taken. */
  count = 0;
  readonly #node: RunningGossip;
  readonly #isFirst: () => boolean;
  readonly #queue = new Fifo<Waiter<void> & { readonly command: PublishCommand }>();
  readonly #released = new Waiters();
  #queuedBytes = 0;
  #confirmed = 0;
  #unconfirmedBytes = 0;
  #confirming: { readonly count: number; readonly bytes: number } | undefined;
  #sentAt = 0;
  /** A peer of the latest message. If the view empties, it shows whether the peers have exited or are cut off. */
  #lastPeer: Address | undefined;
  #cancelPoll: (() => void) | undefined;

  constructor(node: RunningGossip, isFirst: () => boolean) {
    this.#node = node;
    this.#isFirst = isFirst;
  }

  /** Publishes at once, or resolves when there is room. */
  publish(topic: string, payload: Uint8Array): Promise<void> | undefined {
    checkPayload(
      payload,
      this.#node.maxPayloadBytes,
      "publish it in parts, or publish a reference to it",
    );
    const command = { type: "publish", topic, payload: copyOf(payload) } as const;
    if (this.#queue.size === 0 && this.#hasRoom()) return void this.#send(command);
    const overflow = publicationOverflow(this.#queue.size, this.#queuedBytes + payload.length);
    if (overflow !== undefined) throw overflow;
    this.#queuedBytes += payload.length;
    return new Promise((resolve, reject) => this.#queue.push({ command, resolve, reject }));
  }

  /** Publishes queued messages as far as there is room. */
  release(): void {
    for (let next = this.#queue.first; next && this.#hasRoom(); next = this.#queue.first) {
      this.#queue.shift();
      this.#queuedBytes -= next.command.payload.length;
      this.#send(next.command);
      next.resolve();
    }
    this.#released.resolve();
  }

  /** Resolves when a peer has the messages so far, or no peer is left. Rejects if the node stops. */
  async flush(): Promise<void> {
    const count = this.count + this.#queue.size;
    while (this.#confirmed < Math.min(count, this.count + this.#queue.size)) {
      if (this.#node.signal.aborted) throw this.#node.signal.reason;
      const progress = this.#released.wait();
      this.#confirm();
      await progress;
    }
  }

  onConfirmed(): void {
    if (this.#confirming === undefined) return;
    this.#confirmed = this.#confirming.count;
    this.#unconfirmedBytes -= this.#confirming.bytes;
    this.#confirming = undefined;
    this.#released.resolve();
    this.#releaseIn(0);
  }

  /** Remembers a peer that gets the messages so far. */
  notePeer(): void {
    const [peer] = this.#node.view.members;
    if (peer === undefined) return;
    this.#lastPeer = this.#node.table.addressOf(peer);
  }

  close(error: Error): void {
    this.#cancelPoll?.();
    this.#released.reject(error);
    this.#rejectQueued(error);
  }

  #rejectQueued(error: Error): void {
    for (; this.#queue.size > 0; this.#queue.shift()) this.#queue.first?.reject(error);
    this.#queuedBytes = 0;
  }

  #confirm(): void {
    if (this.#confirming !== undefined || this.#confirmed === this.count) return;
    this.#confirming = { count: this.count, bytes: this.#unconfirmedBytes };
    const range = { first: this.#confirmed + 1, last: this.count };
    this.#node.driver.command("inquiries", { type: "confirm", ...range, lastPeer: this.#lastPeer });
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
      if (view.size > 0 || this.#queue.size === 0 || clock.now() - this.#sentAt < ALONE_TIMEOUT_MS)
        return;
      const message =
        "the message was not published: the node has no peer, and too many earlier messages are unconfirmed. Check the seeds and the network";
      this.#rejectQueued(new HearsayError("ERR_QUEUE_FULL", message));
    });
  }

  /** The share of the log that unconfirmed messages take. */
  #unconfirmedShare(): number {
    const { maxCount, maxBytes } = this.#node.repair;
    const capacity =
      this.#node.options.protocol === "plumtree" ? maxCount : Math.min(maxCount, RUMOR_CAPACITY);
    return Math.max((this.count - this.#confirmed) / capacity, this.#unconfirmedBytes / maxBytes);
  }

  /** If there is no room, `release` runs when that may have changed. */
  #hasRoom(): boolean {
    const {
      machine,
      view,
      ports: { clock },
    } = this.#node;
    const share = this.#unconfirmedShare();
    if (share >= WINDOW_SHARE / 2) this.#confirm();
    const isInWindow = share < WINDOW_SHARE || (view.size === 0 && this.#isFirst());
    if (isInWindow && !machine.isWaitedFor(clock.now())) return true;
    if (this.#cancelPoll === undefined) this.#releaseIn(POLL_MS);
    return false;
  }

  #send(command: PublishCommand): void {
    const { driver, broadcast, ports } = this.#node;
    this.count++;
    this.#unconfirmedBytes += command.payload.length;
    this.#sentAt = ports.clock.now();
    this.#lastPeer = undefined;
    this.notePeer();
    driver.command(broadcast.name, command);
  }
}
