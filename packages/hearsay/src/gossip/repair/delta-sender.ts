/**
 * Sends publications from the recent log to a node whose digest shows that it lacks them.
 *
 * - A new neighbour immediately gets the publications of the last few seconds on its link.
 * - Any other node gets the publications that arrived at least two seconds ago, because newer
 *   publications may still be in flight. They are sent as datagrams if they fit into a few packets,
 *   and otherwise on a link, as fast as the link accepts them.
 * @module
 */
import { later, LazyMap } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import { ageSince } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import { isWanted } from "./recent-log.ts";
import type { Kept, OriginDigest, RecentLog } from "./recent-log.ts";
import { repairedSize, MAX_DIGESTED } from "./wire.ts";
import type { RepairedPublication, RepairDigest, RepairMessage } from "./wire.ts";

type Effects = TenantEffects<RepairMessage>;

interface Packed {
  readonly deltas: readonly (readonly RepairedPublication[])[];
  /** How many of the publications were packed or skipped. */
  readonly count: number;
  /** Whether one of the publications is too large for a packet. */
  readonly hasLarge: boolean;
}

/**
 * A younger publication may still be in flight in the inner protocol. The value is one round of
 * repair.
 */
export const IN_FLIGHT_MS = 2000;
/**
 * The number of packets that answer one digest. Further data is sent on a link. Small repairs thus
 * need no connection, and a digest causes little UDP traffic.
 */
const MAX_PACKETS = 4;
/**
 * The number of peers that concurrently receive missed publications on a link. Further peers get
 * the publications that fit into a packet, and the rest after a later comparison
 * (`tooManyRepairs`).
 */
const MAX_REPAIR_QUEUES = 8;
/**
 * The number of bytes written to a link before waiting for it to drain. This back-pressure leaves
 * capacity on the link for new publications.
 */
const WINDOW_BYTES: number = 256 << 10;
/**
 * A new neighbour immediately gets the publications up to this age. The value covers the time that
 * it takes to replace a lost link.
 */
const RECENT_MS = 10_000;
/**
 * The number of recent publications that a new neighbour gets immediately, which equals the number
 * that Plumtree keeps by default. The remaining publications follow at the next comparison.
 */
const MAX_RECENT = 1024;
/**
 * The total size of the recent publications that a new neighbour gets immediately, which equals the
 * size of the largest message. The remaining publications follow at the next comparison.
 */
const MAX_RECENT_BYTES: number = 1 << 20;
/** The size of an empty delta or digest in the wire format, rounded up. */
export const OVERHEAD_BYTES = 16;

export class DeltaSender {
  readonly #log: RecentLog;
  /** The number of bytes available for publications in one packet. */
  readonly #capacity: number;
  private readonly queued = new LazyMap<PeerId, readonly PublicationId[]>();

  constructor(log: RecentLog, packetBytes: number) {
    this.#log = log;
    this.#capacity = packetBytes - OVERHEAD_BYTES;
  }

  /**
   * Sends the recent publications to a new neighbour, including those in flight. If they exceed the
   * limits, the publications that directly follow the neighbour's sequence numbers have priority,
   * because an ordered topic would block at a gap.
   */
  sendRecent(
    digest: RepairDigest,
    to: PeerId,
    now: Instant,
    effects: TenantEffects<RepairMessage>,
  ): void {
    const theirs = new Map(digest.origins.map((one) => [one.origin, one]));
    const missed: Kept[] = [];
    const history: Kept[] = [];
    this.#log.delta(digest, now, (kept) => {
      if (now - kept.since > RECENT_MS) return true;
      (follows(kept, theirs.get(kept.origin)) ? missed : history).push(kept);
      return true;
    });
    const count = countWithinLimits([...missed, ...history.toReversed()], now);
    const latest = history.slice(history.length - Math.max(0, count - missed.length));
    for (const kept of [...latest, ...missed.slice(0, count)]) {
      effects.sendLinked(to, { type: "delta", more: false, publications: [toRepaired(kept, now)] });
    }
  }

  /**
   * Sends the publications that a digest lacks: in datagrams if a few are enough, and otherwise on
   * a link.
   */
  sendMissing(digest: RepairDigest, to: PeerId, now: Instant, effects: Effects): void {
    const queued = this.queued.get(to);
    if (queued !== undefined) return void this.queued.set(to, stillWanted(queued, digest));
    const missed: PublicationId[] = [];
    this.#log.delta(digest, later(now, -IN_FLIGHT_MS), ({ origin, epoch, number }) => {
      missed.push({ origin, epoch, number });
      return true;
    });
    const packed = this.#pack(missed, now, MAX_PACKETS);
    const fits = packed.count === missed.length && !packed.hasLarge;
    if (!fits && this.queued.size < MAX_REPAIR_QUEUES) {
      this.queued.set(to, missed);
      return effects.link(to);
    }
    if (!fits) effects.drop("tooManyRepairs");
    this.#sendPackets(missed, to, now, effects);
  }

  /** Sends the next publications when the link is up or has drained. */
  sendQueued(peer: PeerId, now: Instant, effects: Effects): void {
    const queued = this.queued.get(peer);
    if (queued === undefined) return;
    const { deltas, count } = this.#pack(queued, now);
    if (count < queued.length) this.queued.set(peer, queued.slice(count));
    else this.queued.delete(peer);
    for (const publications of deltas) {
      effects.sendLinked(peer, { type: "delta", more: false, publications });
    }
    if (count < queued.length) effects.awaitLink(peer);
    else effects.unlink(peer);
  }

  /** Falls back to datagrams for the publications that fit into a packet. */
  linkDown(peer: PeerId, now: Instant, effects: Effects): void {
    const queued = this.queued.get(peer);
    if (queued === undefined) return;
    this.queued.delete(peer);
    this.#sendPackets(queued, peer, now, effects);
  }

  /** Sends the first publications that fit into packets, and sets `more` if others remain. */
  #sendPackets(ids: readonly PublicationId[], to: PeerId, now: Instant, effects: Effects): void {
    const small = ids.filter((id) => {
      const kept = this.#log.get(id);
      return kept !== undefined && repairedSize(toRepaired(kept, now)) <= this.#capacity;
    });
    const { deltas, count } = this.#pack(small, now, MAX_PACKETS);
    for (const [i, publications] of deltas.entries()) {
      const more = count < small.length && i === deltas.length - 1;
      effects.send(to, { type: "delta", more, publications });
    }
  }

  /**
   * Packs the first publications that the log still holds into deltas. Each delta either fits into
   * a packet or contains a single publication.
   */
  #pack(ids: readonly PublicationId[], now: Instant, maxDeltas = Infinity): Packed {
    const deltas: RepairedPublication[][] = [];
    let [count, bytes, remainingBytes, hasLarge] = [0, 0, 0, false];
    for (; count < ids.length && bytes < WINDOW_BYTES; count++) {
      const kept = this.#log.get(ids[count] as PublicationId);
      if (kept === undefined) continue;
      const repaired = toRepaired(kept, now);
      const size = repairedSize(repaired);
      if (size > remainingBytes || deltas.at(-1)?.length === MAX_DIGESTED) {
        if (deltas.length >= maxDeltas) break;
        deltas.push([]);
        remainingBytes = this.#capacity;
      }
      deltas.at(-1)?.push(repaired);
      remainingBytes -= size;
      bytes += size;
      hasLarge ||= size > this.#capacity;
    }
    return { deltas, count, hasLarge };
  }
}

/**
 * Filters out the queued publications that the peer has received according to a later digest,
 * perhaps from another node.
 */
function stillWanted(queued: readonly PublicationId[], digest: RepairDigest): PublicationId[] {
  const theirs = new Map(digest.origins.map((one) => [one.origin, one]));
  return queued.filter((id) => {
    const row = theirs.get(id.origin);
    return row === undefined || isWanted(row, id);
  });
}

/** Whether the node with this digest has received an earlier publication from the same process. */
function follows({ epoch, number }: Kept, theirs: OriginDigest | undefined): boolean {
  if (theirs?.epoch !== epoch) return false;
  return theirs.floor > 0 || (theirs.ranges[0] ?? Infinity) < number;
}

/** Returns how many of these publications a new neighbour gets immediately. */
function countWithinLimits(all: readonly Kept[], now: Instant): number {
  let bytes = 0;
  const beyond = all.findIndex((kept, i) => {
    bytes += repairedSize(toRepaired(kept, now));
    return i === MAX_RECENT || bytes > MAX_RECENT_BYTES;
  });
  return beyond === -1 ? all.length : beyond;
}

function toRepaired(kept: Kept, now: Instant): RepairedPublication {
  const { topic, origin, epoch, number, payload, hops, since } = kept;
  return { topic, origin, epoch, number, payload, hops, ageMs: ageSince(since, now) };
}
