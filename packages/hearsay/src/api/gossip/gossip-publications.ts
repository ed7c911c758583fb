/**
 * The messages that a gossip node publishes: back-pressure, and their confirmation before it closes.
 * @module
 */
import { Fifo, later, NO_PEER, ROUND_TRIP_MS, within } from "../../core/kernel/index.ts";
import type { Address, Waiter } from "../../core/kernel/index.ts";
import type { PublishCommand } from "../../protocols/topics/broadcast/index.ts";
import { checkPayload, copyOf } from "../methods/payload.ts";
import { publicationOverflow } from "../topics/topic-limits.ts";
import { pause } from "./running-gossip.ts";
import type { RunningGossip } from "./running-gossip.ts";

const POLL_MS = 20;
/** Peers that are asked at a time, so that one slow peer does not delay `close()`. */
const WITNESSES = 3;

export class GossipPublications {
  /** The number of messages that the protocol has taken. */
  count = 0;
  readonly #node: RunningGossip;
  readonly #isFirst: () => boolean;
  readonly #queue = new Fifo<Waiter<void> & { readonly command: PublishCommand }>();
  #queuedBytes = 0;
  #confirmed = 0;
  /** Whether the node had no peer when it last published. */
  #wasAlone = false;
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
  }

  /** Resolves when a peer has the messages so far, or no peer is left. Rejects if the node stops. */
  async flush(): Promise<void> {
    const node = this.#node;
    const count = this.count + this.#queue.size;
    while (this.count < count) await pause(node, POLL_MS);
    const exited = new Set<Address>();
    for (let waitMs = 1; this.#confirmed < count; waitMs = Math.min(2 * waitMs, ROUND_TRIP_MS)) {
      await pause(node, waitMs);
      const peers = node.view
        .sample(node.view.size, NO_PEER, node.ports.rng)
        .map((peer) => node.table.addressOf(peer))
        .filter((address) => !exited.has(address));
      if (peers.length > 0) await this.#ask(peers.slice(0, WITNESSES), count, exited);
      else if (!this.#wasAlone || this.#isFirst()) return;
    }
  }

  close(error: Error): void {
    this.#cancelPoll?.();
    for (; this.#queue.size > 0; this.#queue.shift()) this.#queue.first?.reject(error);
  }

  #ask(peers: readonly Address[], count: number, exited: Set<Address>): Promise<unknown> {
    const {
      inquire,
      signal,
      ports: { clock },
    } = this.#node;
    const replies = peers.map(async (address) => {
      const reply = await inquire(address, count);
      if (reply === "refused") exited.add(address);
      if (typeof reply !== "string" && reply.hasAll)
        this.#confirmed = Math.max(this.#confirmed, count);
    });
    const deadline = { clock, at: later(clock.now(), ROUND_TRIP_MS), onTimeout: () => [] };
    return within(Promise.all(replies), { signal, deadline });
  }

  /** If there is no room, `release` runs when that may have changed. */
  #hasRoom(): boolean {
    const {
      machine,
      isFull,
      ports: { clock },
    } = this.#node;
    if (!isFull() && !machine.isWaitedFor(clock.now())) return true;
    this.#cancelPoll ??= clock.wake(later(clock.now(), POLL_MS), () => {
      this.#cancelPoll = undefined;
      this.release();
    });
    return false;
  }

  #send(command: PublishCommand): void {
    const { driver, broadcast, view } = this.#node;
    this.count++;
    this.#wasAlone = view.size === 0;
    driver.command(broadcast.name, command);
  }
}
