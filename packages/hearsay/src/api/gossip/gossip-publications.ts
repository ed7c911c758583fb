/**
 * The messages that a gossip node publishes: back-pressure, and their confirmation before it closes.
 * @module
 */
import { Fifo, Latch, later, NO_PEER, ROUND_TRIP_MS, Waiters } from "../../core/kernel/index.ts";
import type { Address, Waiter } from "../../core/kernel/index.ts";
import type { PublishCommand } from "../../protocols/topics/broadcast/index.ts";
import { checkPayload, copyOf } from "../methods/payload.ts";
import { noop } from "../noop.ts";
import { publicationOverflow } from "../topics/topic-limits.ts";
import { GOSSIP_EPOCH } from "./gossip-machine.ts";
import type { RunningGossip } from "./running-gossip.ts";

const POLL_MS = 20;
/** Peers that are asked at a time, so that one slow peer does not delay `close()`. */
const WITNESSES = 2;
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
  #confirming: Promise<void> | undefined;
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
    while (this.count < count) await this.#released.wait();
    while (this.#confirmed < count) await this.#confirm();
  }

  close(error: Error): void {
    this.#cancelPoll?.();
    this.#released.reject(error);
    for (; this.#queue.size > 0; this.#queue.shift()) this.#queue.first?.reject(error);
  }

  #confirm(): Promise<void> {
    const [count, bytes] = [this.count, this.#unconfirmedBytes];
    return (this.#confirming ??= this.#awaitWitness(count).then(() => {
      this.#confirming = undefined;
      this.#confirmed = count;
      this.#unconfirmedBytes -= bytes;
      this.release();
    }));
  }

  async #awaitWitness(last: number): Promise<void> {
    const {
      log,
      origin,
      inquire,
      signal,
      ports: { clock },
    } = this.#node;
    const [asked, exited] = [new Set<Address>(), new Set<Address>()];
    const witnessed = new Latch();
    let first = this.#confirmed + 1;
    const ask = async (address: Address): Promise<void> => {
      asked.add(address);
      const reply = await inquire(address, first, last);
      asked.delete(address);
      if (reply === "refused") exited.add(address);
      else if (typeof reply !== "string" && reply.hasAll) witnessed.resolve();
    };
    for (let waitMs = POLL_MS; !witnessed.isSettled; waitMs = Math.min(2 * waitMs, ROUND_TRIP_MS)) {
      // A message that has left the log cannot be sent again, so waiting for it would never end.
      while (first <= last && !log.has({ origin, epoch: GOSSIP_EPOCH, number: first })) first++;
      const peers = this.#witnesses().filter((address) => !exited.has(address));
      const isLastNode = peers.length === 0 && (this.#lastPeer !== undefined || this.#isFirst());
      if (first > last || isLastNode) return;
      for (const address of peers.filter((one) => !asked.has(one)).slice(0, WITNESSES))
        void ask(address);
      const deadline = { clock, at: later(clock.now(), waitMs), onTimeout: noop };
      await witnessed.wait({ signal, deadline });
    }
  }

  #witnesses(): Address[] {
    const { view, table, ports } = this.#node;
    if (view.size === 0) return this.#lastPeer === undefined ? [] : [this.#lastPeer];
    return view.sample(view.size, NO_PEER, ports.rng).map((peer) => table.addressOf(peer));
  }

  /** The share of the log that unconfirmed messages take. */
  #unconfirmedShare(): number {
    const { maxCount, maxBytes } = this.#node.repair;
    return Math.max((this.count - this.#confirmed) / maxCount, this.#unconfirmedBytes / maxBytes);
  }

  /** If there is no room, `release` runs when that may have changed. */
  #hasRoom(): boolean {
    const {
      machine,
      view,
      ports: { clock },
    } = this.#node;
    const share = this.#unconfirmedShare();
    if (share >= WINDOW_SHARE / 2 && this.#confirming === undefined) {
      this.#confirm().catch(noop);
    }
    const isInWindow = share < WINDOW_SHARE || (view.size === 0 && this.#isFirst());
    if (isInWindow && !machine.isWaitedFor(clock.now())) return true;
    this.#cancelPoll ??= clock.wake(later(clock.now(), POLL_MS), () => {
      this.#cancelPoll = undefined;
      this.release();
    });
    return false;
  }

  #send(command: PublishCommand): void {
    const { driver, broadcast, view, table } = this.#node;
    this.count++;
    this.#unconfirmedBytes += command.payload.length;
    const [peer] = view.members;
    this.#lastPeer = peer === undefined ? undefined : table.addressOf(peer);
    driver.command(broadcast.name, command);
  }
}
