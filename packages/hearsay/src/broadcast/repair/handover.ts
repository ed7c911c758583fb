/**
 * Sends publications of the recent log to a node whose digest lacks them.
 *
 *     to a new neighbour    at once, on its link: what was published within the last seconds
 *     to any other node     in packets: what came two seconds ago or earlier, since younger ones may be on their way;
 *                           what does not fit a packet, on a link that is kept for as long
 *
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../kernel/index.ts";
import type { Kept, OriginDigest, RecentLog } from "./recent-log.ts";
import { handedSize, MAX_DIGESTED } from "./wire.ts";
import type { Handed, RepairDigest, RepairMessage } from "./wire.ts";

/** Large publications that wait for a link, by peer. */
export type SavedHandover = ReadonlyMap<PeerId, readonly Handed[]>;

/** Ms for which a publication may still be on its way by the machine inside. */
const SETTLED_MS = 2000;
/** Packets that answer one digest. The answer says that there is more. */
const MAX_PACKETS = 4;
/**
 * Peers that wait for large publications at a time, and how many each. The others are sent after a
 * later comparison (`tooManyRepairs`).
 */
const MAX_OWED = 8;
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
  readonly #packetBytes: number;
  readonly #owed = new Map<PeerId, readonly Handed[]>();

  constructor(log: RecentLog, packetBytes: number) {
    this.#log = log;
    this.#packetBytes = packetBytes;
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

  /** What fits a packet goes in datagrams, in some packets at most. */
  give(
    digest: RepairDigest,
    to: PeerId,
    now: Instant,
    effects: TenantEffects<RepairMessage>,
  ): void {
    const most = this.#packetBytes - OVERHEAD_BYTES;
    const packets: Handed[][] = [[]];
    const large: Handed[] = [];
    let room = most;
    const isAll = this.#log.delta(digest, later(now, -SETTLED_MS), (kept) => {
      const handed = handOver(kept, now);
      const size = handedSize(handed);
      if (size > most) return large.push(handed) < MAX_OWED;
      let packet = packets.at(-1) as Handed[];
      if (size > room || packet.length >= MAX_DIGESTED) {
        if (packets.length >= MAX_PACKETS) return false;
        packet = [];
        packets.push(packet);
        room = most;
      }
      room -= size;
      packet.push(handed);
      return true;
    });
    for (const [i, publications] of packets.entries()) {
      const more = !isAll && i === packets.length - 1;
      if (publications.length > 0) effects.send(to, { type: "delta", more, publications });
    }
    if (large.length > 0) this.#owe(to, large, effects);
  }

  /** What does not fit a packet goes over a link, which is asked for if there is none. */
  #owe(peer: PeerId, large: readonly Handed[], effects: TenantEffects<RepairMessage>): void {
    if (this.#owed.has(peer)) return;
    if (this.#owed.size >= MAX_OWED) return effects.drop("tooManyRepairs");
    this.#owed.set(peer, large);
    effects.link(peer);
  }

  /** The link for what did not fit a packet is up. */
  linkUp(peer: PeerId, effects: TenantEffects<RepairMessage>): void {
    const owed = this.#owed.get(peer);
    if (owed === undefined) return;
    this.#owed.delete(peer);
    for (const handed of owed) {
      effects.sendLinked(peer, { type: "delta", more: false, publications: [handed] });
    }
    effects.unlink(peer);
  }

  linkDown(peer: PeerId): void {
    this.#owed.delete(peer);
  }

  save(): SavedHandover {
    return new Map(this.#owed);
  }

  restore(owed: SavedHandover): void {
    for (const [peer, publications] of owed) this.#owed.set(peer, publications);
  }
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
  // Rounded down: a message that was published after a topic was opened must not seem older.
  const ageMs = Math.max(0, Math.floor(now - since));
  return { topic, origin, epoch, number, payload, hops, ageMs };
}
