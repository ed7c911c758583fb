/**
 * Finds the relays that have stopped acknowledging, seconds before membership declares them dead.
 * A relay on a slow line counts as silent too, because it would slow its whole subtree.
 *
 *     watched ── no acknowledgement in time ──▶ silent ── a flush is acknowledged ──▶ forgotten
 *
 * The evidence is the session's own acknowledgements, so watching a healthy relay sends nothing.
 * @module
 */
import { Deadlines, later, LazySet, NEVER, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../../core/kernel/index.ts";
import { PROBE_TICKET } from "../../../core/multicast/index.ts";
import type { TopicSendQueues } from "./send-queues.ts";
import type { PubSubContext } from "./wire.ts";

export class SilentRelays {
  readonly #queues: TopicSendQueues;
  readonly #limitMs: number;
  private readonly silent = new LazySet<PeerId>();
  private readonly timers = new Deadlines<PeerId>();

  constructor(queues: TopicSendQueues, graftAfterMs: number) {
    this.#queues = queues;
    // Opening a connection or a delayed acknowledgement adds up to two round trips.
    this.#limitMs = graftAfterMs + 2 * ROUND_TRIP_MS;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  has(peer: PeerId): boolean {
    return this.silent.has(peer);
  }

  /** Watches a peer until it has acknowledged everything. */
  watch(peer: PeerId, now: Instant): void {
    if (this.has(peer) || this.timers.get(peer) !== NEVER) return;
    this.timers.set(peer, later(now, this.#limitMs));
  }

  /** Asks a silent peer for an acknowledgement. Each new session needs its own request. */
  probe(peer: PeerId, { effects }: PubSubContext): void {
    if (this.has(peer)) effects.flush(peer, PROBE_TICKET);
  }

  forget(peer: PeerId): void {
    this.timers.delete(peer);
    this.silent.delete(peer);
  }

  /** Returns whether a peer has become silent. */
  timeout(context: PubSubContext, isSlow: (peer: PeerId) => boolean): boolean {
    const { now, effects } = context;
    const before = this.silent.size;
    // If this process was paused, acknowledgements may have arrived that it has not read yet.
    const minWaitMs = now - this.deadline > ROUND_TRIP_MS ? ROUND_TRIP_MS : 0;
    for (let peer; (peer = this.timers.takeDue(now)) !== undefined;) {
      const isDown = this.#queues.stateOf(peer) === "down";
      const since = isDown ? -Infinity : (effects.silentSince?.(peer) ?? NEVER);
      if (since === NEVER) continue;
      const dueAt = Math.max(since + this.#limitMs, now + minWaitMs) as Instant;
      if (dueAt > now && !isSlow(peer)) this.timers.set(peer, dueAt);
      else {
        this.silent.add(peer);
        if (!isDown) this.probe(peer, context);
      }
    }
    return this.silent.size > before;
  }
}
