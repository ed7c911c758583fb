/**
 * Sends publications of the recent log to a node whose digest lacks them.
 *
 *     to a new neighbour    at once, on its link: what was published within the last seconds
 *     to any other node     what came two seconds ago or earlier, since younger ones may be on their way: in packets, or
 *                           if these are too few or too small, on a link, as fast as the link takes them
 *
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../kernel/index.ts";
import { ageSince } from "../publication.ts";
import type { PublicationId } from "../publication.ts";
import { isWanted } from "./recent-log.ts";
import type { Kept, OriginDigest, RecentLog } from "./recent-log.ts";
import { handedSize, MAX_DIGESTED } from "./wire.ts";
import type { Handed, RepairDigest, RepairMessage } from "./wire.ts";

/** Publications that wait for a link, by peer. */
export type SavedHandover = ReadonlyMap<PeerId, readonly PublicationId[]>;

type Effects = TenantEffects<RepairMessage>;

interface Packed {
  readonly deltas: readonly (readonly Handed[])[];
  /** How many of the publications are dealt with. */
  readonly count: number;
  /** Whether one of them fits no packet. */
  readonly hasLarge: boolean;
}

/** Ms for which a publication may still be on its way by the machine inside. */
const SETTLED_MS = 2000;
/** Packets that answer one digest. More goes on a link. */
const MAX_PACKETS = 4;
/**
 * Peers that get missed publications on a link at a time. The others get those that fit a packet, and the rest after a
 * later comparison (`tooManyRepairs`).
 */
const MAX_OWED = 8;
/** Bytes that a link gets before it must have handed them on: new publications keep their room on it. */
const WINDOW_BYTES: number = 256 << 10;
/** What a new neighbour is given at once: publications of the last seconds, by age, number and bytes. */
const NEW_MS = 10_000;
/**
 * Recent publications that a new neighbour gets at once. The others follow at the next comparison.
 */
const MAX_NEW = 1024;
/**
 * Bytes of the recent publications that a new neighbour gets at once. The others follow at the next
 * comparison.
 */
const MAX_NEW_BYTES: number = 1 << 20;
/** Bytes of a delta or digest without its contents. */
export const OVERHEAD_BYTES = 16;

export class Handover {
  readonly #log: RecentLog;
  /** Bytes of the publications in one packet. */
  readonly #room: number;
  readonly #owed = new Map<PeerId, readonly PublicationId[]>();

  constructor(log: RecentLog, packetBytes: number) {
    this.#log = log;
    this.#room = packetBytes - OVERHEAD_BYTES;
  }

  /**
   * A new neighbour is given what has been published lately, also what may still be on its way to it. If not all of that fits, it
   * gets what is next to the numbers that it has or will get: an ordered topic would wait at a gap.
   */
  giveNew(
    digest: RepairDigest,
    to: PeerId,
    now: Instant,
    effects: TenantEffects<RepairMessage>,
  ): void {
    const theirs = new Map(digest.origins.map((one) => [one.origin, one]));
    const missed: Kept[] = [];
    const history: Kept[] = [];
    this.#log.delta(digest, now, (kept) => {
      if (now - kept.since > NEW_MS) return true;
      (follows(kept, theirs.get(kept.origin)) ? missed : history).push(kept);
      return true;
    });
    const count = countWithinLimits([...missed, ...history.toReversed()], now);
    const latest = history.slice(history.length - Math.max(0, count - missed.length));
    for (const kept of [...latest, ...missed.slice(0, count)]) {
      effects.sendLinked(to, { type: "delta", more: false, publications: [handOver(kept, now)] });
    }
  }

  /** What fits some packets goes in datagrams. All else goes on a link, which is asked for if there is none. */
  give(digest: RepairDigest, to: PeerId, now: Instant, effects: Effects): void {
    const owed = this.#owed.get(to);
    if (owed !== undefined) return void this.#owed.set(to, stillWanted(owed, digest));
    const missed: PublicationId[] = [];
    this.#log.delta(digest, later(now, -SETTLED_MS), ({ origin, epoch, number }) => {
      missed.push({ origin, epoch, number });
      return true;
    });
    const packed = this.#pack(missed, now, MAX_PACKETS);
    const fits = packed.count === missed.length && !packed.hasLarge;
    if (!fits && this.#owed.size < MAX_OWED) {
      this.#owed.set(to, missed);
      return effects.link(to);
    }
    if (!fits) effects.drop("tooManyRepairs");
    this.#sendPackets(missed, to, now, effects);
  }

  /** The link is up, or has handed on all that it was given: the next publications follow. */
  sendOwed(peer: PeerId, now: Instant, effects: Effects): void {
    const owed = this.#owed.get(peer);
    if (owed === undefined) return;
    const { deltas, count } = this.#pack(owed, now);
    if (count < owed.length) this.#owed.set(peer, owed.slice(count));
    else this.#owed.delete(peer);
    for (const publications of deltas) {
      effects.sendLinked(peer, { type: "delta", more: false, publications });
    }
    if (count < owed.length) effects.awaitLink(peer);
    else effects.unlink(peer);
  }

  /** Without a link, what fits a packet still gets through. */
  linkDown(peer: PeerId, now: Instant, effects: Effects): void {
    const owed = this.#owed.get(peer);
    if (owed === undefined) return;
    this.#owed.delete(peer);
    this.#sendPackets(owed, peer, now, effects);
  }

  save(): SavedHandover {
    return new Map(this.#owed);
  }

  restore(owed: SavedHandover): void {
    for (const [peer, publications] of owed) this.#owed.set(peer, publications);
  }

  /** Sends the first publications that fit a packet, and says whether there are more of them. */
  #sendPackets(ids: readonly PublicationId[], to: PeerId, now: Instant, effects: Effects): void {
    const small = ids.filter((id) => {
      const kept = this.#log.get(id);
      return kept !== undefined && handedSize(handOver(kept, now)) <= this.#room;
    });
    const { deltas, count } = this.#pack(small, now, MAX_PACKETS);
    for (const [i, publications] of deltas.entries()) {
      const more = count < small.length && i === deltas.length - 1;
      effects.send(to, { type: "delta", more, publications });
    }
  }

  /** Packs the first publications that the log still holds. Each delta fits a packet, or has a single publication. */
  #pack(ids: readonly PublicationId[], now: Instant, maxDeltas = Infinity): Packed {
    const deltas: Handed[][] = [];
    let [count, bytes, room, hasLarge] = [0, 0, 0, false];
    for (; count < ids.length && bytes < WINDOW_BYTES; count++) {
      const kept = this.#log.get(ids[count] as PublicationId);
      if (kept === undefined) continue;
      const handed = handOver(kept, now);
      const size = handedSize(handed);
      if (size > room || deltas.at(-1)?.length === MAX_DIGESTED) {
        if (deltas.length >= maxDeltas) break;
        deltas.push([]);
        room = this.#room;
      }
      deltas.at(-1)?.push(handed);
      room -= size;
      bytes += size;
      hasLarge ||= size > this.#room;
    }
    return { deltas, count, hasLarge };
  }
}

/** Those publications that a later digest does not show to have arrived, perhaps from another node. */
function stillWanted(owed: readonly PublicationId[], digest: RepairDigest): PublicationId[] {
  const theirs = new Map(digest.origins.map((one) => [one.origin, one]));
  return owed.filter((id) => {
    const row = theirs.get(id.origin);
    return row === undefined || isWanted(row, id);
  });
}

/** Whether a node with this digest has had an earlier publication of the same run. */
function follows({ epoch, number }: Kept, theirs: OriginDigest | undefined): boolean {
  if (theirs?.epoch !== epoch) return false;
  return theirs.floor > 0 || (theirs.ranges[0] ?? Infinity) < number;
}

/** How many of these a new neighbour gets at once. */
function countWithinLimits(all: readonly Kept[], now: Instant): number {
  let bytes = 0;
  const beyond = all.findIndex((kept, i) => {
    bytes += handedSize(handOver(kept, now));
    return i === MAX_NEW || bytes > MAX_NEW_BYTES;
  });
  return beyond === -1 ? all.length : beyond;
}

function handOver(kept: Kept, now: Instant): Handed {
  const { topic, origin, epoch, number, payload, hops, since } = kept;
  return { topic, origin, epoch, number, payload, hops, ageMs: ageSince(since, now) };
}
