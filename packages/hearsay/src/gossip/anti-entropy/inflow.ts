/**
 * Estimates whether store data is queued on the path to this node. Rows that seem to be missing are
 * then probably in that queue, and requesting them again would transfer them twice.
 *
 * Invariant: `isQueueing` is true only while the latest _sample_ is recent. A sample is a time at
 * which a message was partly received, which is nearly always the case on a saturated line, and
 * rarely on any other.
 *
 * The estimate affects only cost. Callers use it to choose a session or to postpone a request, and
 * each of them limits the postponement.
 * @module
 */
import { LazyMap, RESPONSE_MS, SilenceTimer } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { InputContext } from "./input-context.ts";
import type { ThrottledSender } from "./throttled-sender.ts";

/** The minimum lifetime of a sample, which covers the retransmission of a lost TCP segment. */
const SAMPLE_MS = 1.5 * RESPONSE_MS;
/**
 * A peer's frames provide samples for this long after `expect`. The largest message takes half of
 * this time at 256 kbit/s.
 */
const SOURCE_MS = 16 * RESPONSE_MS;
/**
 * A change that takes this long from its first to its last byte is a sample too. Otherwise a call
 * of `isQueueing` that a datagram causes could miss the queue, because the datagram arrives between
 * two messages.
 */
const SLOW_CHANGE_MS = 50;

export class Inflow {
  readonly #streams: Pick<ThrottledSender, "arrivingAt">;
  /**
   * The peers that may be sending store data, with the time of the latest `expect`, oldest first.
   */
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
    if ((effects.transferMs?.(peer) ?? 0) >= SLOW_CHANGE_MS) this.#addSample(now);
  }

  isQueueing({ now, effects }: InputContext): boolean {
    this.#prune(now);
    let at = this.#streams.arrivingAt;
    for (const peer of this.sources.keys()) {
      if (effects.isReceiving?.(peer) === true)
        at = Math.max(at, effects.receivedAt?.(peer) ?? now);
    }
    this.#addSample(at);
    return this.#hasRecentSample(now);
  }

  #addSample(at: number): void {
    if (at <= this.arrivingAt) return;
    if (this.#hasRecentSample(at)) this.silence.onProgress(at - this.arrivingAt);
    else this.silence = new SilenceTimer();
    this.arrivingAt = at;
  }

  #hasRecentSample(at: number): boolean {
    return at - this.arrivingAt < this.silence.limitMs(SAMPLE_MS);
  }

  #prune(now: Instant): void {
    for (const [peer, at] of this.sources) {
      if (now - at < SOURCE_MS) return;
      this.sources.delete(peer);
    }
  }
}
