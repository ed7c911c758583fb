/**
 * The rumors that a node spreads: when it stops to spread each, and which go into one packet.
 *
 *     hot ── sent; the peer knew it; the peer knew it … ──▶ removed: its name is remembered, it is not sent again
 *
 * @module
 */
import type { Traced } from "../../core/codec/index.ts";
import { later, stateClass } from "../../core/kernel/index.ts";
import type { Instant, Rng } from "../../core/kernel/index.ts";
import { ageSince, MAX_HOPS, withTraceOf } from "../broadcast/publication.ts";
import type { FetchedPublication, PublicationId, Stamped } from "../broadcast/publication.ts";
import type { RumorConfig } from "./config.ts";
import { MAX_RUMORS, PACKET_OVERHEAD } from "./wire.ts";
import type { Rumor, Rumors } from "./wire.ts";

export interface HotRumor {
  /** As it is sent, except for the counter and the age. */
  readonly rumor: Rumor;
  /** Its size in a packet. */
  readonly bytes: number;
  readonly learntAt: Instant;
  /** Unnecessary contacts: at most one for each cycle, unless `judged` is `atOnce`. */
  counter: number;
  /** Cycles in which it was sent, or could have been. */
  rounds: number;
  pushes: number;
  /** Whether a contact in this cycle needed it, and whether one did not. */
  needed: boolean;
  needless: boolean;
}

export class HotRumors {
  static {
    stateClass("HotRumors", this);
  }

  private readonly config: RumorConfig;
  /** New rumors come first, then those that have waited longest. */
  private rumors: HotRumor[] = [];
  /** The packet of a single rumor: the same for all receivers. */
  private only: Rumors | undefined;

  constructor(config: RumorConfig) {
    this.config = config;
  }

  get size(): number {
    return this.rumors.length;
  }

  get all(): readonly HotRumor[] {
    return this.rumors;
  }

  find(id: PublicationId): HotRumor | undefined {
    for (const hot of this.rumors) {
      if (isNamed(hot.rumor, id)) return hot;
    }
    return undefined;
  }

  /** Adds a rumor that has crossed `hops`. Returns false if that has evicted another. */
  add(
    publication: FetchedPublication & Traced & Stamped,
    hops: number,
    bytes: number,
    now: Instant,
  ): boolean {
    const { topic, origin, epoch, number, payload, stamp, ageMs = 0 } = publication;
    const next = Math.min(hops, MAX_HOPS - 1) + 1;
    const hot: HotRumor = {
      rumor: withTraceOf(publication, {
        topic,
        origin,
        epoch,
        number,
        payload,
        hops: next,
        counter: 0,
        ...(stamp !== undefined && { stamp, ageMs }),
      }),
      bytes,
      learntAt: now,
      counter: 0,
      rounds: 0,
      pushes: 0,
      needed: false,
      needless: false,
    };
    // A new array of the exact length: `push` would reserve 16 more slots in each of a million
    // nodes.
    this.rumors = this.rumors.length === 0 ? [hot] : [hot, ...this.rumors];
    this.only = undefined;
    if (this.rumors.length <= this.config.maxHot) return true;
    this.rumors.splice(this.longest(), 1);
    return false;
  }

  /** Whether the rumor was known before this cycle. Always true with `atOnce`. */
  isOld(hot: HotRumor, now: Instant): boolean {
    return hot.learntAt < now || this.config.judged === "atOnce";
  }

  /**
   * The rumors of one packet, without those that its receiver has sent itself; nothing if there are
   * none.
   */
  packet(asks: boolean, received: readonly PublicationId[], now: Instant): Rumors | undefined {
    const [first] = this.rumors;
    if (first === undefined) return undefined;
    if (this.rumors.length > 1) return this.fill(asks, received, now);
    if (!this.maySend(first, received, now)) return undefined;
    first.pushes++;
    if (this.only?.asks !== asks || this.config.minimization || first.rumor.ageMs !== undefined) {
      this.only = { type: "rumors", asks, rumors: [this.outgoing(first, now)] };
    }
    return this.only;
  }

  private fill(
    asks: boolean,
    received: readonly PublicationId[],
    now: Instant,
  ): Rumors | undefined {
    let room = this.config.packetBytes - PACKET_OVERHEAD;
    const chosen: HotRumor[] = [];
    const left: HotRumor[] = [];
    for (const hot of this.rumors) {
      const fits = hot.bytes <= room && chosen.length < MAX_RUMORS;
      if (!fits || !this.maySend(hot, received, now)) {
        left.push(hot);
        continue;
      }
      room -= hot.bytes;
      hot.pushes++;
      chosen.push(hot);
    }
    if (chosen.length === 0) return undefined;
    this.rumors = left.concat(chosen);
    return { type: "rumors", asks, rumors: chosen.map((hot) => this.outgoing(hot, now)) };
  }

  /** Counters are sent if they are compared. */
  private outgoing({ rumor, counter, learntAt }: HotRumor, now: Instant): Rumor {
    const counted = this.config.minimization ? { ...rumor, counter } : rumor;
    if (rumor.ageMs === undefined) return counted;
    return { ...counted, ageMs: ageSince(later(learntAt, -rumor.ageMs), now) };
  }

  /** Counts a contact that did or did not need the rumor. */
  count(hot: HotRumor, needed: boolean, rng: Rng): void {
    if (needed) hot.needed = true;
    else hot.needless = true;
    if (this.config.judged === "atOnce" && this.isStale(hot, rng)) {
      this.rumors = this.rumors.filter((one) => one !== hot);
      this.only = undefined;
    }
  }

  /** The end of one cycle and the beginning of the next. */
  endCycle(now: Instant, rng: Rng): void {
    let stale = 0;
    for (const hot of this.rumors) {
      if (!this.isOld(hot, now)) continue;
      hot.rounds++;
      if (this.isStale(hot, rng) || this.isOver(hot, now)) {
        hot.rounds = GONE;
        stale++;
      }
    }
    if (stale === 0) return;
    this.rumors = this.rumors.filter(({ rounds }) => rounds !== GONE);
    this.only = undefined;
  }

  /** Applies the contacts of a cycle, or a single one. Returns whether the node loses interest. */
  private isStale(hot: HotRumor, rng: Rng): boolean {
    const { needed, needless } = hot;
    if (!needed && !needless) return false;
    hot.needed = false;
    hot.needless = false;
    const { interest, k, resetOnNeed } = this.config;
    if (needed && resetOnNeed) {
      hot.counter = 0;
      return false;
    }
    if (!needless || k === Infinity) return false;
    if (interest === "coin") return rng.below(k) === 0;
    return ++hot.counter >= k;
  }

  private maySend(hot: HotRumor, received: readonly PublicationId[], now: Instant): boolean {
    if (!this.isOld(hot, now) || this.isOver(hot, now)) return false;
    return received.length === 0 || !received.some((id) => isNamed(hot.rumor, id));
  }

  private isOver(hot: HotRumor, now: Instant): boolean {
    const { expiry } = this.config;
    if (expiry === "none") return false;
    if ("afterMs" in expiry) return now - hot.learntAt >= expiry.afterMs;
    if ("afterPushes" in expiry) return hot.pushes >= expiry.afterPushes;
    return hot.rounds > expiry.afterRounds;
  }

  /** The index of the rumor that has been spread for longest. */
  private longest(): number {
    let longest = 0;
    let since = Infinity;
    for (const [i, { learntAt }] of this.rumors.entries()) {
      if (learntAt > since || (learntAt === since && i < longest)) continue;
      longest = i;
      since = learntAt;
    }
    return longest;
  }
}

function isNamed(rumor: Rumor, { origin, epoch, number }: PublicationId): boolean {
  return rumor.number === number && rumor.epoch === epoch && rumor.origin === origin;
}

/** Stored in `rounds` to mark a rumor for removal. */
const GONE = -1;
