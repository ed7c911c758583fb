/**
 * Answers the offers of peers, and remembers the messages that this node has confirmed, so that it
 * can hand them over when it closes.
 *
 * Nodes that close together could confirm each other's messages and then all exit. A closing node
 * therefore confirms only the offers of closing nodes with a lower origin id. Messages thus move
 * only to higher origin ids, and the node with the highest id must find a peer that keeps running.
 * @module
 */
import { OUTAGE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { isCatchingUp } from "./context.ts";
import type { RepairContext, RepairState } from "./context.ts";
import { NO_MARKS, numbersOf, withMarksOf } from "./eviction-marks.ts";
import type { Losses } from "./losses.ts";
import { highestOf, without } from "./number-ranges.ts";
import { publisherKey } from "./publisher-record.ts";
import { mergedRows, rowOf } from "./wire.ts";
import type { OfferMessage, PublisherRow } from "./wire.ts";

interface OwedRow extends PublisherRow {
  /**
   * When the latest message was published, on the monotonic clock. A stamp does not give the age of
   * a message, because the cluster's clock jumps to the time of any host that is ahead.
   */
  readonly since: number;
}

export class Obligations {
  phase: "open" | "closing" | "closed" = "open";
  /** The number of confirmations that this node has given. */
  version = 0;
  /** The earliest stamp of the messages that this node forgot before it had handed them over. */
  forgottenSince: number = Infinity;
  readonly #shared: RepairState;
  readonly #losses: Losses;
  /** The messages that this node must hand over, keyed by publisher. */
  private readonly owed = new Map<string, OwedRow>();
  /** The offers whose missing messages are being fetched, each with the ticket of the fetch. */
  private readonly fetching = new Map<PeerId, { offer: OfferMessage; ticket: number }>();
  /** These tickets are odd numbers, because the fetches of comparisons use even numbers. */
  private tickets = 1;

  constructor(shared: RepairState, losses: Losses) {
    this.#shared = shared;
    this.#losses = losses;
  }

  get isEmpty(): boolean {
    return this.owed.size === 0;
  }

  isFetching(peer: PeerId): boolean {
    return this.fetching.has(peer);
  }

  /** The messages that this node must hand over, with the latest eviction marks. */
  *rows(): Iterable<PublisherRow> {
    const { log, pageBytes } = this.#shared;
    for (const row of this.owed.values()) {
      const { marks = NO_MARKS } = log.find(row.origin, row.epoch) ?? {};
      const all = withMarksOf(row.marks, marks, row.numbers);
      yield rowOf({ ...row, marks: all }, row.numbers, row.stamp, pageBytes);
    }
  }

  onOffer(offer: OfferMessage, peer: PeerId, context: RepairContext): void {
    this.fetching.delete(peer);
    const isRefused = offer.closing !== "" && !this.#accepts(offer.closing);
    if (isRefused) return this.#answer(offer, peer, context);
    const { unconfirmedSince, rows } = offer;
    // These messages are older than the horizon, so no peer can confirm them any more, and the
    // publisher may exit at any time.
    if (unconfirmedSince > 0 && unconfirmedSince <= this.#shared.log.horizon) {
      this.#losses.suspectEverywhere(unconfirmedSince, rows[0]?.origin ?? "", context);
    }
    const wanted = rows.flatMap((row) => {
      const numbers = this.#losses.learn(row, context);
      const isWanted = numbers.length > 0 && !isCatchingUp(row, this.#shared, context);
      return isWanted ? { origin: row.origin, epoch: row.epoch, numbers } : [];
    });
    if (!offer.fetches || wanted.length === 0) return this.#answer(offer, peer, context);
    const ticket = (this.tickets += 2);
    const isBusy = context.effects.isReceiving?.() === true;
    this.fetching.set(peer, { offer, ticket });
    context.effects.sendLinked(peer, { type: "fetch", ticket, isUrgent: true, isBusy, wanted });
  }

  /** Called after the last response to a fetch has been delivered. */
  onFetched(ticket: number, peer: PeerId, context: RepairContext): void {
    const waiting = this.fetching.get(peer);
    if (waiting?.ticket !== ticket) return;
    this.fetching.delete(peer);
    this.#answer(waiting.offer, peer, context);
  }

  onLinkDown(peer: PeerId): void {
    this.fetching.delete(peer);
  }

  /**
   * Returns whether this node confirms the messages. If so, it becomes responsible for handing them
   * over.
   */
  #confirm(rows: readonly PublisherRow[], closing: string, now: Instant): boolean {
    if (!this.#accepts(closing) || !this.#hasAll(rows)) return false;
    this.version++;
    for (const row of rows) this.owe(row, now);
    return true;
  }

  owe(row: PublisherRow, now: Instant): void {
    if (row.numbers.length === 0) return;
    const key = publisherKey(row.origin, row.epoch);
    const owed = this.owed.get(key);
    // The age of an evicted message is unknown, so the message counts as new.
    const latest = this.#shared.log.find(row.origin, row.epoch)?.get(highestOf(row.numbers));
    const since = Math.max(owed?.since ?? -Infinity, latest?.since ?? now);
    this.owed.set(key, { ...mergedRows(owed, row), since });
  }

  /** Removes the obligations for rows that a peer has confirmed. */
  discharge(rows: readonly PublisherRow[]): void {
    for (const { origin, epoch, numbers } of rows) {
      const key = publisherKey(origin, epoch);
      const owed = this.owed.get(key);
      if (owed === undefined) continue;
      const rest = without(owed.numbers, numbers);
      if (rest.length === 0) this.owed.delete(key);
      else this.owed.set(key, { ...owed, numbers: rest });
    }
  }

  /** Drops the obligations whose messages are forgotten. */
  expireForgotten(): void {
    this.#expire(this.#shared.log.horizon, Infinity);
  }

  /** Drops the obligations that an equal summary covers, if their messages had time to spread. */
  expireSpread(cutoff: number, now: Instant): void {
    this.#expire(cutoff, now - OUTAGE_MS);
  }

  #expire(cutoff: number, publishedBy: number): void {
    const { horizon } = this.#shared.log;
    for (const [key, { stamp, since }] of this.owed) {
      if (stamp <= horizon) this.forgottenSince = Math.min(this.forgottenSince, stamp);
      if (stamp <= cutoff && since <= publishedBy) this.owed.delete(key);
    }
  }

  /**
   * Whether this node has all messages that the sender can still send. Messages that the sender has
   * evicted are reported as lost by this node, and by the nodes to which it hands over the rows.
   */
  #hasAll(rows: readonly PublisherRow[]): boolean {
    return rows.every(
      (row) => without(this.#losses.lackingOf(row), numbersOf(row.marks)).length === 0,
    );
  }

  #accepts(closing: string): boolean {
    if (this.phase !== "closing") return this.phase === "open";
    return closing !== "" && closing < this.#shared.log.own.origin;
  }

  #answer({ ticket, rows, closing }: OfferMessage, peer: PeerId, context: RepairContext): void {
    const { now, effects } = context;
    const isConfirmed = this.#confirm(rows, closing, now);
    effects.sendLinked(peer, { type: "receipt", ticket, isConfirmed, hasAll: this.#hasAll(rows) });
  }
}
