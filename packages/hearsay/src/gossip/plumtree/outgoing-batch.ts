/**
 * Batches this node's publications: in a burst, many travel as one message.
 *
 *     single ones     each leaves at once
 *     in a burst      each waits for others, until the current turn of the event loop ends
 *
 * That adds no delay, because sockets do not send earlier either.
 * @module
 */
import { later, NEVER } from "../../core/kernel/index.ts";
import type { Instant, TenantEffects } from "../../core/kernel/index.ts";
import { singlesOf } from "./payloads.ts";
import type { Batch, Gossip, PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;
type Send = (message: Gossip | Batch, now: Instant, effects: Effects) => void;

/**
 * A publication is part of a burst if it follows another within this time. The resolution of
 * timers.
 */
const BURST_MS = 1;
/** The same after a batch of several. The next turn of a busy event loop still counts. */
const NEXT_BURST_MS = 20;
/**
 * Bytes of the publications that are sent in one batch, which is half of one read from a socket. A
 * larger publication is sent alone.
 */
const MAX_BATCH_BYTES: number = 32 << 10;
/**
 * Publications that are sent in one batch. Further publications follow in the next batch. Larger
 * batches would save little more.
 */
const MAX_BURST = 64;

type Growing = Batch & { readonly payloads: (Uint8Array | undefined)[] };

export class OutgoingBatch {
  /** When the waiting batch is sent. */
  deadline: Instant = NEVER;
  readonly #send: Send;
  private batch: Growing | undefined;
  private bytes = 0;
  private burstUntil = 0 as Instant;

  constructor(send: Send) {
    this.#send = send;
  }

  add(gossip: Gossip, now: Instant, effects: Effects): void {
    const isBurst = now < this.burstUntil;
    if (!isBurst) this.burstUntil = later(now, BURST_MS);
    const size = gossip.payload?.length ?? 0;
    if (this.batch !== undefined && !this.#fits(this.batch, gossip, size)) {
      this.release(now, effects);
    }
    if (this.batch !== undefined) this.batch.payloads.push(gossip.payload);
    else if (isBurst && size <= MAX_BATCH_BYTES) this.#begin(gossip, now);
    else return this.#send(gossip, now, effects);
    this.bytes += size;
  }

  /** Sends what waits. */
  release(now: Instant, effects: Effects): void {
    const batch = this.batch;
    if (batch === undefined) return;
    this.batch = undefined;
    this.bytes = 0;
    this.deadline = NEVER;
    const isOne = batch.payloads.length === 1;
    this.burstUntil = later(now, isOne ? BURST_MS : NEXT_BURST_MS);
    const [first] = isOne ? singlesOf(batch) : [];
    this.#send(first ?? batch, now, effects);
  }

  #begin(gossip: Gossip, now: Instant): void {
    const { origin, epoch, number, topic, hops, tree, askAfterMs, payload, stamp } = gossip;
    const payloads = [payload];
    this.batch = {
      type: "batch",
      origin,
      epoch,
      number,
      topic,
      hops,
      tree,
      askAfterMs,
      payloads,
      stamp,
    };
    this.deadline = now;
  }

  #fits(
    { epoch, number, topic, tree, askAfterMs, payloads, stamp }: Batch,
    gossip: Gossip,
    size: number,
  ): boolean {
    return (
      payloads.length < MAX_BURST &&
      this.bytes + size <= MAX_BATCH_BYTES &&
      number + payloads.length === gossip.number &&
      epoch === gossip.epoch &&
      stamp === gossip.stamp &&
      topic === gossip.topic &&
      tree === gossip.tree &&
      askAfterMs === gossip.askAfterMs
    );
  }
}
