/**
 * Stores the hot rumors, which are the rumors that a node still spreads. It expires them and
 * chooses which of them go into the next packet.
 *
 * `rumor-mongering.ts` decides when the node loses interest in a rumor. The id of a removed rumor
 * is still remembered, so the rumor does not become hot again.
 * @module
 */
import type { Traced } from "../../core/codec/index.ts";
import { later, stateClass } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { ageSince, MAX_HOPS, withTraceOf } from "../broadcast/publication.ts";
import type { FetchedPublication, PublicationId, Stamped } from "../broadcast/publication.ts";
import type { RumorConfig } from "./config.ts";
import { MAX_RUMORS, PACKET_OVERHEAD } from "./wire.ts";
import type { Rumor, Rumors } from "./wire.ts";

const SHORT_BACKLOG_PACKETS = 2;

export interface HotRumor {
  /** The rumor as it is sent, except for its counter and age. */
  readonly rumor: Rumor;
  /** The size of the rumor in a packet. */
  readonly bytes: number;
  readonly learntAt: Instant;
  /**
   * The number of unnecessary contacts. It grows by at most one per cycle, unless `judged` is
   * `atOnce`.
   */
  counter: number;
  /** The number of cycles in which the rumor was hot. */
  rounds: number;
  pushes: number;
  /** Whether any peer contacted in this cycle needed the rumor, and whether any peer did not. */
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
  /** Caches the packet while only one rumor is hot, because all receivers get the same packet. */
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

  /**
   * Adds a rumor that has travelled `hops` hops. Returns false if another rumor had to be evicted.
   */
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
    // Allocate an array of the exact length. `push` would reserve 16 more slots, which adds up in a
    // simulation of a million nodes.
    if (this.rumors.length === 0) this.rumors = [hot];
    else this.rumors.unshift(hot);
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
   * Builds the next packet for a peer, and omits the rumors that were `received` from that peer.
   * Returns `undefined` if there is nothing to send.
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
    let remainingBytes = this.config.packetBytes - PACKET_OVERHEAD;
    const chosen: HotRumor[] = [];
    const left: HotRumor[] = [];
    for (const hot of this.rumors) {
      const fits = hot.bytes <= remainingBytes && chosen.length < MAX_RUMORS;
      if (!fits || !this.maySend(hot, received, now)) {
        left.push(hot);
        continue;
      }
      remainingBytes -= hot.bytes;
      hot.pushes++;
      chosen.push(hot);
    }
    if (chosen.length === 0) return undefined;
    this.rumors = left.concat(chosen);
    return { type: "rumors", asks, rumors: chosen.map((hot) => this.outgoing(hot, now)) };
  }

  /**
   * Returns the rumors that are due in a contact but were not `exchanged` in its packets, and
   * counts them as pushed. A short backlog is left for the next cycles, which is cheaper than
   * opening links.
   */
  backlog(exchanged: readonly PublicationId[], now: Instant): HotRumor[] {
    const due = this.rumors.filter((hot) => this.maySend(hot, exchanged, now));
    const bytes = due.reduce((sum, hot) => sum + hot.bytes, 0);
    if (bytes <= SHORT_BACKLOG_PACKETS * this.config.packetBytes) return [];
    for (const hot of due) hot.pushes++;
    return due;
  }

  /** The counter is sent only with `minimization`, which compares counters. */
  outgoing({ rumor, counter, learntAt }: HotRumor, now: Instant): Rumor {
    const counted = this.config.minimization ? { ...rumor, counter } : rumor;
    if (rumor.ageMs === undefined) return counted;
    return { ...counted, ageMs: ageSince(later(learntAt, -rumor.ageMs), now) };
  }

  remove(hot: HotRumor): void {
    this.rumors = this.rumors.filter((one) => one !== hot);
    this.only = undefined;
  }

  /** Removes the rumors that have expired, or in which the node loses interest. */
  endCycle(now: Instant, losesInterest: (hot: HotRumor) => boolean): void {
    let stale = 0;
    for (const hot of this.rumors) {
      if (!this.isOld(hot, now)) continue;
      hot.rounds++;
      if (losesInterest(hot) || this.isExpired(hot, now)) {
        hot.rounds = GONE;
        stale++;
      }
    }
    if (stale === 0) return;
    this.rumors = this.rumors.filter(({ rounds }) => rounds !== GONE);
    this.only = undefined;
  }

  private maySend(hot: HotRumor, received: readonly PublicationId[], now: Instant): boolean {
    if (!this.isOld(hot, now) || this.isExpired(hot, now)) return false;
    return received.length === 0 || !received.some((id) => isNamed(hot.rumor, id));
  }

  private isExpired(hot: HotRumor, now: Instant): boolean {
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
