/**
 * Delays announcements, so that most of `graftAfterMs` passes at the sender instead of at the
 * receiver.
 *
 *     without   announce ──────────────── graftAfterMs ───────────────▶ graft
 *     with      ───────── delay ────────▶ announce ──── askAfterMs ───▶ graft
 *
 * The graft is due at the same time, but more announcements share a packet. The delay is random, so
 * one end of a link usually announces first, and the other end then omits the same publications.
 * @module
 */
import { later, LazyMap, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, Rng, TenantEffects } from "../../core/kernel/index.ts";
import { keyOf } from "../broadcast/publication.ts";
import { MAX_ANNOUNCED } from "./wire.ts";
import type { Announcement, PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

interface Delayed {
  readonly announcement: Announcement;
  readonly since: Instant;
}

export class DelayedAnnouncements {
  deadline: Instant = NEVER;
  readonly #graftAfterMs: number;
  /**
   * A quarter of `graftAfterMs`. The receiver waits at least this long, even if this node's timer
   * fires late.
   */
  readonly #quarterMs: number;
  private readonly byPeer = new LazyMap<PeerId, Delayed[]>();

  constructor(graftAfterMs: number) {
    this.#graftAfterMs = graftAfterMs;
    this.#quarterMs = Math.ceil(graftAfterMs / 4);
  }

  add(peer: PeerId, announcements: readonly Announcement[], now: Instant, effects: Effects): void {
    const count = (this.byPeer.get(peer)?.length ?? 0) + announcements.length;
    if (count > MAX_ANNOUNCED) this.sendTo(peer, now, effects);
    const delayed = this.byPeer.get(peer) ?? [];
    for (const announcement of announcements) delayed.push({ announcement, since: now });
    this.byPeer.set(peer, delayed);
    if (announcements.some(hasOwnTimeout)) this.sendTo(peer, now, effects);
  }

  /**
   * Starts the timer if announcements are queued. The delay is between half and three quarters of
   * `graftAfterMs`.
   */
  schedule(now: Instant, rng: Rng): void {
    if (this.byPeer.size === 0) this.deadline = NEVER;
    else if (this.deadline === NEVER) {
      this.deadline = later(now, this.#graftAfterMs - this.#quarterMs - rng.below(this.#quarterMs));
    }
  }

  /** Drops the queued announcements of publications that the peer has just announced itself. */
  omit(peer: PeerId, theirs: readonly Announcement[]): void {
    const delayed = this.byPeer.get(peer);
    if (delayed === undefined) return;
    const known = new Map(theirs.map((range) => [keyOf(range), range.more]));
    const needed = delayed.filter(
      ({ announcement }) => announcement.more > (known.get(keyOf(announcement)) ?? -1),
    );
    if (needed.length === 0) this.forget(peer);
    else this.byPeer.set(peer, needed);
  }

  flush(now: Instant, effects: Effects): void {
    if (now < this.deadline) return;
    for (const peer of this.byPeer.keys()) this.sendTo(peer, now, effects);
  }

  sendTo(peer: PeerId, now: Instant, effects: Effects): void {
    const announcements = this.byPeer.get(peer)?.map((one) => this.#withTimeLeft(one, now));
    this.forget(peer);
    if (announcements !== undefined) effects.sendLinked(peer, { type: "announce", announcements });
  }

  forget(peer: PeerId): void {
    this.byPeer.delete(peer);
  }

  #withTimeLeft({ announcement, since }: Delayed, now: Instant): Announcement {
    if (hasOwnTimeout(announcement)) return announcement;
    const leftMs = Math.floor(this.#graftAfterMs - (now - since));
    return { ...announcement, askAfterMs: Math.max(leftMs, this.#quarterMs) };
  }
}

function hasOwnTimeout({ isLate, askAfterMs }: Announcement): boolean {
  return isLate || askAfterMs > 0;
}
