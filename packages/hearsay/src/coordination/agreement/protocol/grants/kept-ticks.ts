/**
 * The ticks of ended rings that no running ring has inherited. A node keeps them for the next ring
 * of the same name, and passes them to other members when it leaves the cluster.
 * @see docs/protocols/agreement.md#ticks
 * @module
 */
import { later, LazyMap } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import type { Grant } from "../replicated-state.ts";
import type { RingState } from "../ring-state.ts";
import type { TickTransfer } from "../wire.ts";
import { retentionMs, trimTicks } from "./tick-retention.ts";

/** The number of members that get a leaving node's ticks, because one of them may be leaving too. */
const KEEPERS = 2;

interface Kept {
  ticks: readonly Grant[];
  /** The time when the last of the ticks expires. */
  readonly endsAt: Instant;
  /** The member that has sent the ticks, and the members that have received them from this node. */
  readonly keepers: Set<string>;
  isTransferred: boolean;
}

export class KeptTicks {
  /** Whether this node is leaving the cluster. */
  isLeaving = false;
  private readonly rings = new LazyMap<string, Kept>();

  get isEmpty(): boolean {
    return this.rings.size === 0;
  }

  of(ring: string, now: Instant): readonly Grant[] {
    const kept = this.rings.get(ring);
    return kept !== undefined && now < kept.endsAt ? kept.ticks : [];
  }

  /** Keeps the unexpired ticks of a ring that this node has left. */
  keepOwn({ name: ring, ticks, wallOrigin }: RingState, now: Instant): void {
    const wallMs = wallOrigin + now;
    const remainingMs = (tick: Grant): number =>
      Math.ceil((tick.grantedAtMs ?? wallMs) + retentionMs(tick) - wallMs);
    const unexpired = ticks.filter((tick) => remainingMs(tick) > 0);
    const forMs = unexpired.reduce((max, tick) => Math.max(max, remainingMs(tick)), 0);
    if (forMs > 0) this.keep({ type: "ticks", ring, ticks: unexpired, forMs }, undefined, now);
  }

  keep({ ring, ticks, forMs }: TickTransfer, from: string | undefined, now: Instant): void {
    const before = this.rings.get(ring);
    const all = new Map([...this.of(ring, now), ...ticks].map((tick) => [tick.key, tick]));
    const keepers = new Set(from === undefined ? [] : [from]);
    // Ticks that bring nothing new are not passed on again, so leaving nodes do not exchange them
    // in a circle.
    if (before !== undefined && all.size === this.of(ring, now).length) {
      for (const name of keepers) before.keepers.add(name);
      return;
    }
    const endsAt = Math.max(before?.endsAt ?? now, later(now, forMs)) as Instant;
    this.rings.delete(ring);
    this.rings.set(ring, { ticks: [...all.values()], endsAt, keepers, isTransferred: false });
    this.#evict(now);
  }

  forget(ring: string): void {
    this.rings.delete(ring);
  }

  /**
   * Returns the messages that a leaving node has yet to send, each with its receiver.
   * @param members the members that could keep ticks, starting with the best choice
   */
  takeTransfers(members: readonly string[], now: Instant): [string, TickTransfer][] {
    const transfers: [string, TickTransfer][] = [];
    for (const [ring, kept] of this.rings) {
      const { ticks, endsAt, keepers, isTransferred } = kept;
      if (isTransferred || now >= endsAt) continue;
      for (const name of members.filter((one) => !keepers.has(one)).slice(0, KEEPERS)) {
        transfers.push([name, { type: "ticks", ring, ticks, forMs: Math.ceil(endsAt - now) }]);
        keepers.add(name);
        kept.isTransferred = true;
      }
    }
    return transfers;
  }

  /** Drops expired ticks, and limits the ticks of all rings together to `MAX_GRANTS`. */
  #evict(now: Instant): void {
    for (const [ring, { endsAt }] of this.rings) if (now >= endsAt) this.rings.delete(ring);
    const all = [...this.rings.values()].flatMap(({ ticks }) => ticks);
    const trimmed = trimTicks(all);
    if (trimmed.length === all.length) return;
    const remaining = new Set(trimmed);
    for (const [ring, kept] of this.rings) {
      kept.ticks = kept.ticks.filter((tick) => remaining.has(tick));
      if (kept.ticks.length === 0) this.rings.delete(ring);
    }
  }
}
