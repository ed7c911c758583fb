/**
 * Detects that the data of stores is queueing on the way to this node. What seems to be missing is
 * then probably in that queue, and asking for it again would make it cross the line twice.
 *
 * A full line is nearly always in the middle of a message, and a line with spare capacity almost
 * never is. Each question therefore takes one sample of the connections. A question that a datagram
 * has caused can miss the queue, because the datagram waited on the line behind a whole message. A
 * change that was slow to arrive is therefore a sample too.
 * @module
 */
import { LazyMap, RESPONSE_MS, SilenceTimer } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { InputContext } from "./input-context.ts";
import type { ThrottledSender } from "./throttled-sender.ts";

/** The least time for which a sample counts. It bridges the retransmission of a lost segment. */
const SAMPLE_MS = 1.5 * RESPONSE_MS;
/**
 * The frames of a peer count for this long after the last message about a store. The largest
 * message takes half of this time at 256 kbit/s.
 */
const SOURCE_MS = 16 * RESPONSE_MS;
/** A change that takes this long from its first to its last byte has filled a slow line. */
const SLOW_CHANGE_MS = 50;

export class Inflow {
  readonly #streams: Pick<ThrottledSender, "arrivingAt">;
  /** The peers that may be sending the data of stores, and since when, oldest first. */
  private readonly sources = new LazyMap<PeerId, Instant>();
  private arrivingAt = -Infinity;
  private silence = new SilenceTimer();

  constructor(streams: Pick<ThrottledSender, "arrivingAt">) {
    this.#streams = streams;
  }

  /** Called when a peer has sent data, or has been asked for data. */
  expect(peer: PeerId, now: Instant): void {
    if (now - (this.sources.get(peer) ?? -Infinity) < RESPONSE_MS) return;
    this.sources.delete(peer);
    this.sources.set(peer, now);
    this.#prune(now);
  }

  onChange(peer: PeerId, { now, effects }: InputContext): void {
    this.expect(peer, now);
    if ((effects.transferMs?.(peer) ?? 0) >= SLOW_CHANGE_MS) this.#sample(now);
  }

  isQueueing({ now, effects }: InputContext): boolean {
    this.#prune(now);
    let at = this.#streams.arrivingAt;
    for (const peer of this.sources.keys()) {
      if (effects.isReceiving?.(peer) === true)
        at = Math.max(at, effects.receivedAt?.(peer) ?? now);
    }
    this.#sample(at);
    return this.#counts(now);
  }

  #sample(at: number): void {
    if (at <= this.arrivingAt) return;
    if (this.#counts(at)) this.silence.onProgress(at - this.arrivingAt);
    else this.silence = new SilenceTimer();
    this.arrivingAt = at;
  }

  #counts(at: number): boolean {
    return at - this.arrivingAt < this.silence.limitMs(SAMPLE_MS);
  }

  #prune(now: Instant): void {
    for (const [peer, at] of this.sources) {
      if (now - at < SOURCE_MS) return;
      this.sources.delete(peer);
    }
  }
}
