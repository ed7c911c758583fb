/**
 * Decides which messages a node has lost, and reports them. A message is _settled_ once it is
 * delivered, reported as lost, or irrelevant to the node.
 *
 * If a peer has settled a message that this node lacks, the action depends on the message:
 *
 *     still in the peer's log                 ──▶ fetch it
 *     evicted, older than the horizon         ──▶ settle it; comparing tallies reveals any loss
 *     evicted, older than this node's start   ──▶ settle it; it does not count as lost
 *     evicted, any other age                  ──▶ report it, unless another peer sends it in time
 *
 * A timeout alone does not prove a loss, because a partition may be delaying the message.
 * @module
 */
import { CONVERGENCE_MS, later, OUTAGE_MS } from "../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../core/kernel/index.ts";
import type { RepairContext, RepairState } from "./context.ts";
import { lastBefore, lastPerhapsBefore, markOf, numbersOf } from "./eviction-marks.ts";
import type { EvictionMarks } from "./eviction-marks.ts";
import {
  intersection,
  clipped,
  countOf,
  highestOf,
  NO_RANGES,
  span,
  without,
} from "./number-ranges.ts";
import type { Ranges } from "./number-ranges.ts";
import { publisherKey } from "./publisher-record.ts";
import type { PublisherRecord } from "./publisher-record.ts";
import { MAX_NUMBER_RANGES, mergedRows } from "./wire.ts";
import type { PublisherRow } from "./wire.ts";

/** The event that reports messages which will never be delivered on this node. */
export interface MessagesMissed extends NodeEvent {
  readonly type: "messagesMissed";
  /** The origin id of the publisher, or an empty string if the publishers are unknown. */
  readonly origin: string;
  /**
   * The number of lost messages. It is `undefined` if the loss is only suspected, in which case any
   * message published so far may be missing.
   */
  readonly count: number | undefined;
}

/**
 * How long a node waits for other peers to send a message that one peer has evicted. The value is
 * five rounds of repair.
 */
const GRACE_MS = 2 * CONVERGENCE_MS;
/**
 * How much longer a node waits while delayed messages keep arriving, because the missing message
 * may be in the backlog of a slow link.
 */
const BACKLOG_MS = 2 * OUTAGE_MS;
/**
 * The number of publishers with lost messages that are waiting to be reported. Beyond the limit,
 * further losses are found by a later comparison.
 */
const MAX_PENDING_LOSSES = 16_384;

interface PendingLoss {
  readonly row: PublisherRow;
  readonly dueAt: Instant;
  /**
   * Further evicted messages that peers have reported in the meantime. They get their own grace
   * period, and are stored because the only peer that reported them may exit before it begins.
   */
  next?: PublisherRow;
}

export class Losses {
  /**
   * Some messages up to this stamp reached only a part of the cluster. Summaries spread this value
   * to all nodes.
   */
  lostUntil = 0;
  /**
   * The stamp of the oldest unconfirmed message in this node's latest offer. It is set only if the
   * message is old enough that a peer may drop it.
   */
  offeredSince = 0;
  /** The last time at which a message arrived with more delay than a broadcast should have. */
  delayedArrivalAt: number = -Infinity;
  readonly #shared: RepairState;
  /** The last report of a possible loss covers the messages up to this stamp. */
  private reportedUntil = 0;
  /** The losses that wait to be reported, keyed by publisher and ordered by due time. */
  private readonly pending = new Map<string, PendingLoss>();

  constructor(shared: RepairState) {
    this.#shared = shared;
  }

  /** The earliest stamp of a publisher whose loss waits to be reported, or `Infinity`. */
  get pendingStamp(): number {
    let stamp = Infinity;
    for (const { row } of this.pending.values()) stamp = Math.min(stamp, row.stamp);
    return stamp;
  }

  /** Records which messages a peer has settled. Returns the numbers that this node still lacks. */
  learn(row: PublisherRow, { now }: RepairContext): Ranges {
    const { log, clock } = this.#shared;
    const known = log.find(row.origin, row.epoch);
    // Two nodes have different stamps for a message only if the stamps are estimates, as they
    // are for a message of a hand-composed protocol, which has no stamp.
    if (known !== undefined && highestOf(known.settled) === highestOf(row.numbers)) {
      // Limit the stamp to the current time: a valid estimate is never in the future, and this
      // node's next message would inherit a future stamp.
      known.raiseStamp(Math.min(row.stamp, clock.stampAt(now)));
    }
    if (this.#evictedOf(row).length > 0) this.#settleHarmless(row, now);
    this.#expectLoss(row, now);
    return this.lackingOf(row);
  }

  /** Returns the numbers in a row that this node has not settled and could still deliver. */
  lackingOf({ origin, epoch, numbers, stamp }: PublisherRow): Ranges {
    const { log } = this.#shared;
    const record = log.find(origin, epoch);
    if (record === undefined) return stamp > log.horizon ? numbers : NO_RANGES;
    return record === log.own ? NO_RANGES : without(numbers, record.settled);
  }

  /** Reports the evicted messages that no other peer has sent in time. */
  reportDue(context: RepairContext): void {
    const { now } = context;
    const backlogMs = now - this.delayedArrivalAt < GRACE_MS ? BACKLOG_MS : 0;
    for (const [key, { row, dueAt, next }] of this.pending) {
      if (dueAt + backlogMs > now) return;
      this.pending.delete(key);
      if (this.#evictedOf(row).length > 0) this.#settleHarmless(row, now);
      const lost = this.#evictedOf(row);
      if (lost.length > 0) this.#giveUp(this.#shared.log.open(row, now), lost, row.marks, context);
      if (next !== undefined) this.#expectLoss(next, now);
    }
  }

  /**
   * Reports the oldest gaps in a publisher's sequence numbers as lost while it has too many gaps.
   */
  limitGaps(record: PublisherRecord, context: RepairContext): void {
    while (record.settled.length > 2 * MAX_NUMBER_RANGES) {
      const [, last = 0, next = 0] = record.settled;
      this.#giveUp(
        record,
        span(last + 1, next - 1),
        [markOf(last + 1, next - 1, record.stamp)],
        context,
      );
    }
  }

  /** Records that this node may have lost messages up to this stamp. */
  suspect(stamp: number, origin: string, { now, effects }: RepairContext): void {
    const { clock } = this.#shared;
    if (stamp < clock.startStamp || stamp <= this.reportedUntil) return;
    this.reportedUntil = Math.max(stamp, clock.stampAt(now));
    effects.notify({ type: "messagesMissed", origin, count: undefined } satisfies MessagesMissed);
  }

  /** Records that any node may have lost messages up to this stamp. */
  suspectEverywhere(stamp: number, origin: string, context: RepairContext): void {
    if (stamp <= this.lostUntil) return;
    this.lostUntil = stamp;
    // If the dropped message is this node's own, this node has lost nothing.
    if (stamp !== this.offeredSince) this.suspect(stamp, origin, context);
  }

  #expectLoss(row: PublisherRow, now: Instant): void {
    const evicted = this.#evictedOf(row);
    if (evicted.length === 0) return;
    const key = publisherKey(row.origin, row.epoch);
    const pending = this.pending.get(key);
    if (pending !== undefined)
      pending.next = mergedRows(pending.next, { ...row, numbers: evicted });
    else if (this.pending.size < MAX_PENDING_LOSSES) {
      this.pending.set(key, { row, dueAt: later(now, GRACE_MS) });
    }
  }

  #evictedOf(row: PublisherRow): Ranges {
    if (row.marks.length === 0) return NO_RANGES;
    return intersection(this.lackingOf(row), numbersOf(row.marks));
  }

  /** Settles the evicted messages from before the horizon or before this node's start. */
  #settleHarmless(row: PublisherRow, now: Instant): void {
    const { log, clock } = this.#shared;
    const { marks } = row;
    const evicted = this.#evictedOf(row);
    const record = log.open(row, now);

    const old = clipped(evicted, 1, lastPerhapsBefore(marks, record.horizon + 1));
    if (old.length > 0) log.recall(record, old, marks, now);

    const certain = Math.max(lastBefore(marks, clock.startStamp), record.lastOfHistory);
    const perhaps = Math.max(
      certain,
      Math.min(lastPerhapsBefore(marks, clock.startStamp), record.firstAfterStart - 1),
    );
    let history = clipped(without(evicted, old), 1, perhaps);
    // A segment spans this node's start, so the number of lost messages is unknown. Leave the last
    // missing message unsettled, so that at least one loss is reported.
    if (highestOf(history) > certain) history = clipped(history, 1, highestOf(history) - 1);
    if (history.length > 0) record.skip(history, marks, now);
  }

  #giveUp(
    record: PublisherRecord,
    lost: Ranges,
    marks: EvictionMarks,
    context: RepairContext,
  ): void {
    record.skip(lost, marks, context.now);
    const event: MessagesMissed = {
      type: "messagesMissed",
      origin: record.origin,
      count: countOf(lost),
    };
    context.effects.notify(event);
  }
}
