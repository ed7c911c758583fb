/**
 * Repair and hand-over with gossip nodes of 0.5, which compare rotating digests as `Repaired` does.
 *
 *     digest that asks ──▶            this node only answers, so a cluster without such nodes sends no digests
 *                      ◀── delta, a request for what it lacks, and the next part of its own digest
 *
 * Their messages have no stamp, so the receiver estimates one from the age.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import { CONVERGENCE_MS, NEVER } from "../../core/kernel/index.ts";
import type { Address, Instant, NodeEvent, PeerId } from "../../core/kernel/index.ts";
import { DeltaSender, OVERHEAD_BYTES } from "../repair/delta-sender.ts";
import { isWanted, MAX_RUNS } from "../repair/recent-log.ts";
import type { Kept, LogDigest, OriginDigest } from "../repair/recent-log.ts";
import { MAX_DIGESTED } from "../repair/wire.ts";
import type { RepairDigest } from "../repair/wire.ts";
import type { RepairContext, RepairState } from "./context.ts";
import { markOf } from "./eviction-marks.ts";
import type { Losses } from "./losses.ts";
import { clipped, span, without } from "./number-ranges.ts";
import type { PublisherId } from "./publisher-record.ts";
import type { PublisherRow } from "./wire.ts";

/** Asks the node to send an inquiry to a peer of 0.5, and to answer with the command `receipt`. */
export interface InquiryWanted extends NodeEvent, PublisherId {
  readonly type: "inquiryWanted";
  readonly ticket: number;
  readonly to: Address;
  readonly first: number;
  readonly last: number;
}

/** The digests of a young cluster name every publisher within this time. */
const FIRST_DIGESTS_MS = 6 * CONVERGENCE_MS;
/** Bytes of a row of a digest beside its origin, and of each number in it, at most. */
const ROW_BYTES = 16;
const NUMBER_BYTES = 5;

export class PeersOf05 {
  readonly deltas: DeltaSender;
  readonly #shared: RepairState;
  readonly #losses: Losses;
  readonly #packetBytes: number;
  private firstDigestAt: Instant = NEVER;
  /** Where the next digest begins. */
  private cursor = 0;

  constructor(shared: RepairState, losses: Losses, packetBytes: number) {
    this.#shared = shared;
    this.#losses = losses;
    this.#packetBytes = packetBytes;
    const get = shared.log.get.bind(shared.log);
    this.deltas = new DeltaSender({ get, delta: this.#delta.bind(this) }, packetBytes);
  }

  /** Called for a new neighbour, which answers with the messages of the last few seconds. */
  onNeighbour(peer: PeerId, { effects }: RepairContext): void {
    const digest = this.#nextDigest(this.#shared.pageBytes);
    effects.sendLinked(peer, { type: "digest", asks: false, isNew: true, ...digest });
  }

  onDigest(digest: RepairDigest, peer: PeerId, context: RepairContext): void {
    const { now, effects } = context;
    for (const row of digest.origins) this.#noteEvictions(row, context);
    if (digest.isNew) this.deltas.sendRecent(digest, peer, now, effects);
    else this.deltas.sendMissing(digest, peer, now, effects);
    if (!digest.asks && !digest.isNew) return;
    const behind = digest.origins.filter(({ origin, epoch, ranges }) => {
      return without(ranges, this.#shared.log.find(origin, epoch)?.settled ?? []).length > 0;
    });
    if (behind.length > 0)
      this.#send(peer, false, this.#digestOf(behind, this.#packetBytes), context);
    if (digest.asks) this.#send(peer, true, this.#nextDigest(this.#packetBytes), context);
  }

  /** Makes the peer fetch the first range of a row, and asks whether it has that range. Returns the range's row. */
  inquire(peer: PeerId, ticket: number, row: PublisherRow, context: RepairContext): PublisherRow {
    const {
      origin,
      epoch,
      numbers: [first = 0, last = 0],
    } = row;
    const { log, peers } = this.#shared;
    // The peer answers `yes` for an empty range, which is right for evicted messages.
    const kept = Math.max(first, log.find(origin, epoch)?.oldest?.number ?? last + 1);
    const to = peers.addressOf(peer);
    const event: InquiryWanted = {
      type: "inquiryWanted",
      ticket,
      to,
      origin,
      epoch,
      first: kept,
      last,
    };
    this.#send(peer, true, this.#digestOf([row], this.#packetBytes), context);
    context.effects.notify(event);
    return { ...row, numbers: span(first, last) };
  }

  #send(peer: PeerId, asks: boolean, digest: LogDigest, { effects }: RepairContext): void {
    effects.send(peer, { type: "digest", asks, isNew: false, ...digest });
  }

  /** A digest has no times, so evictions count as history if they are known soon after the join. */
  #noteEvictions({ origin, epoch, floor }: OriginDigest, context: RepairContext): void {
    const { log, clock } = this.#shared;
    if (this.firstDigestAt === NEVER) this.firstDigestAt = context.now;
    const record = log.find(origin, epoch);
    const isEarly = context.now - this.firstDigestAt < FIRST_DIGESTS_MS;
    if (floor === 0 || (record === undefined && !isEarly)) return;
    const isHistory = isEarly && (record?.settled[0] ?? Infinity) > floor;
    const stamp = isHistory ? Math.max(1, clock.startStamp - 1) : clock.stampAt(context.now);
    const marks = [markOf(1, floor, stamp)];
    const numbers = span(1, floor);
    // The row's own stamp is the lowest possible, so that it does not raise the publisher's.
    this.#losses.learn({ origin, epoch, numbers, stamp: record?.stamp ?? stamp, marks }, context);
  }

  #nextDigest(maxBytes: number): LogDigest {
    const all = [...this.#shared.log.all].filter(({ settled }) => settled.length > 0);
    const start = this.cursor % Math.max(1, all.length);
    const { origins } = this.#digestOf([...all.slice(start), ...all.slice(0, start)], maxBytes);
    this.cursor = start + origins.length;
    return { complete: origins.length === all.length, origins };
  }

  /** An incomplete digest of the first publishers that fit. */
  #digestOf(publishers: readonly PublisherId[], maxBytes: number): LogDigest {
    const origins: OriginDigest[] = [];
    let room = maxBytes - OVERHEAD_BYTES;
    for (const { origin, epoch } of publishers.slice(0, MAX_DIGESTED)) {
      const { settled = [], oldest } = this.#shared.log.find(origin, epoch) ?? {};
      const floor =
        settled[0] === 1 ? Math.min(settled[1] ?? 0, (oldest?.number ?? Infinity) - 1) : 0;
      const ranges = clipped(settled, floor + 1, Infinity).slice(0, 2 * MAX_RUNS);
      room -= utf8Size(origin) + ROW_BYTES + ranges.length * NUMBER_BYTES;
      if (room < 0 && origins.length > 0) break;
      origins.push({ origin, epoch, floor, ranges });
    }
    return { complete: false, origins };
  }

  #delta({ complete, origins }: LogDigest, until: Instant, take: (kept: Kept) => boolean): boolean {
    const theirs = new Map(origins.map((row) => [row.origin, row]));
    for (const record of this.#shared.log.all) {
      const row = theirs.get(record.origin);
      if (row === undefined && !complete) continue;
      for (const entry of record.entries()) {
        const isDue = entry.at <= until && (row === undefined || isWanted(row, entry));
        if (isDue && !take(entry)) return false;
      }
    }
    return true;
  }
}
