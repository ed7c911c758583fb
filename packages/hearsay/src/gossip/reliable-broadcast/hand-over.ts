/**
 * Finds a peer that confirms that it has this node's messages. At shutdown, the node also needs a
 * confirmation for the messages that it has itself confirmed to other nodes.
 *
 *     offer: rows ──▶
 *                 ◀── fetch      if the peer lacks messages that should have arrived by now
 *     fetched     ──▶
 *                 ◀── receipt
 *
 * Normally the node makes one offer in each round of repair. While the application waits for a
 * confirmation, the node polls the peers in its view, and then all other peers that it knows, until
 * a peer confirms or all peers are gone.
 * @module
 */
import {
  later,
  NEVER,
  NO_PEER,
  OUTAGE_MS,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../core/kernel/index.ts";
import type { Instant, PeerId, PeerSampler, StreamFailure } from "../../core/kernel/index.ts";
import { entryOf } from "../overlay/index.ts";
import type { PeerEntry } from "../overlay/index.ts";
import type { KnownPeers } from "../peer-finder/index.ts";
import { IN_FLIGHT_MS } from "../repair/delta-sender.ts";
import type { RepairContext, RepairState } from "./context.ts";
import type { Losses } from "./losses.ts";
import { clipped, highestOf } from "./number-ranges.ts";
import type { Obligations } from "./obligations.ts";
import type { SummaryExchange } from "./summaries.ts";
import { Page, ROW, rowOf } from "./wire.ts";
import type { Receipt, PublisherRow } from "./wire.ts";

export interface HandOverOptions {
  readonly view: PeerSampler;
  readonly known: KnownPeers;
  /** Whether the node has no seeds, and therefore does not wait for a first peer. */
  readonly isStandalone: boolean;
}

interface Attempt {
  /** The number that matches the offer to its receipt. It is 0 until the link is up. */
  ticket: number;
  rows: readonly PublisherRow[];
  /** The version of the obligations at the time of the offer. */
  version: number;
  startedAt: Instant;
  /** Whether the peer has just become a neighbour, so that no broadcast is in flight to it. */
  readonly isNew: boolean;
}

/** Several peers get an offer concurrently, so that one slow peer does not delay the result. */
const WITNESSES = 2;
/** The number of peers outside the view that are dialed at a time. Most of them may have exited. */
const DIALS = 8;
const FIRST_WAIT_MS = 20;
/** Offers need a timeout because a link with a full queue can drop an offer or its receipt. */
const OFFER_TIMEOUT_MS = 5 * RESPONSE_MS;

export class HandOverSearch {
  deadline: Instant = NEVER;
  readonly #shared: RepairState;
  readonly #options: HandOverOptions;
  readonly #obligations: Obligations;
  readonly #losses: Losses;
  readonly #summaries: SummaryExchange;
  /** The application waits for the confirmation of the messages up to this number. */
  private awaited = 0;
  /**
   * The highest sequence number that a flush waits for. After a flush, the application may stop the
   * node.
   */
  private flushed = 0;
  private waitMs = FIRST_WAIT_MS;
  private tickets = 0;
  private readonly attempts = new Map<PeerId, Attempt>();

  constructor(
    shared: RepairState,
    options: HandOverOptions,
    obligations: Obligations,
    losses: Losses,
    summaries: SummaryExchange,
  ) {
    this.#shared = shared;
    this.#options = options;
    this.#obligations = obligations;
    this.#losses = losses;
    this.#summaries = summaries;
  }

  isRunning(peer: PeerId): boolean {
    return this.attempts.has(peer);
  }

  /** Called when the application waits for the messages published so far to be confirmed. */
  hurry(isFlush: boolean, context: RepairContext): void {
    this.awaited = highestOf(this.#shared.log.own.settled);
    if (isFlush) {
      this.flushed = this.awaited;
      this.#options.known.recheck(context.now);
    }
    this.waitMs = FIRST_WAIT_MS;
    this.search(context);
  }

  /** Sends the next offers and schedules the next search. */
  search(context: RepairContext): void {
    const { now, rng, effects } = context;
    const { log, peers } = this.#shared;
    const obligations = this.#obligations;
    this.deadline = NEVER;
    for (const [peer, { ticket, startedAt }] of this.attempts) {
      if (ticket > 0 && now - startedAt >= OFFER_TIMEOUT_MS) this.attempts.delete(peer);
    }
    if (obligations.phase === "closed") return;
    if (obligations.phase === "closing" && !this.#hasUnconfirmed && obligations.isEmpty) {
      return this.#finish(context);
    }
    const { view, known, isStandalone } = this.#options;
    if (obligations.phase === "open" && log.confirmed >= this.awaited)
      return this.#offerLazily(context);

    // A seed function can return no seeds for a while, so a node that is not among its own seeds
    // waits for its first peer.
    const isOnlySeed = known.isListed && !known.awaitsCall(now);
    if ((known.hasHadPeer || isStandalone || isOnlySeed) && known.isAlone()) {
      return obligations.phase === "closing"
        ? this.#finish(context)
        : effects.notify({ type: "noPeerLeft" });
    }

    const mayBeAlive = (peer: PeerEntry): boolean => !known.isGone(peer);
    const near = view
      .sample(view.size, NO_PEER, rng)
      .map((peer) => entryOf(peer, peers))
      .filter(mayBeAlive);
    const recent = [...this.attempts.values()].filter(({ ticket, startedAt }) => {
      return now - startedAt < (ticket > 0 ? RESPONSE_MS : ROUND_TRIP_MS);
    });
    const left = this.#offerTo(near, WITNESSES - recent.length, context);
    // All peers in the view may be closing too, so a stuck node also tries peers outside the view.
    const isStuck = obligations.phase === "closing" && this.waitMs === ROUND_TRIP_MS;
    if (near.length === 0 || isStuck) {
      const far = known.remembered.filter(mayBeAlive);
      const count = near.length === 0 ? DIALS - recent.length : left + WITNESSES;
      const first = rng.below(far.length + 1);
      this.#offerTo([...far.slice(first), ...far.slice(0, first)], count, context);
    }
    this.deadline = later(now, this.waitMs);
    this.waitMs = Math.min(2 * this.waitMs, ROUND_TRIP_MS);
  }

  onNeighbour(peer: PeerId, context: RepairContext): void {
    if (this.#hasUnconfirmed || this.#obligations.phase === "closing") {
      this.#begin(peer, { isNew: true }, context);
    }
  }

  onLinkUp(peer: PeerId, context: RepairContext): void {
    const attempt = this.attempts.get(peer);
    if (attempt?.ticket === 0) this.#offer(peer, attempt, context);
  }

  onLinkDown(
    peer: PeerId,
    reason: StreamFailure | "closed",
    { now, effects }: RepairContext,
  ): void {
    const attempt = this.attempts.get(peer);
    if (attempt === undefined) return;
    this.attempts.delete(peer);
    const entry = entryOf(peer, this.#shared.peers);
    const isGone = attempt.ticket === 0 && this.#options.known.onDialFailed(entry, reason, effects);
    if (isGone && this.deadline !== NEVER) this.deadline = now;
  }

  onReceipt({ ticket, isConfirmed, hasAll }: Receipt, context: RepairContext): void {
    const [peer, attempt] = [...this.attempts].find(([, one]) => one.ticket === ticket) ?? [];
    if (peer === undefined || attempt === undefined) return context.effects.drop("lateReply");
    this.attempts.delete(peer);
    const { log } = this.#shared;
    const obligations = this.#obligations;
    // A waiting publisher also accepts a closing peer that has the messages without confirming
    // them, because all its peers may be short-lived. The publisher stays responsible for the
    // hand-over.
    const isStalling =
      obligations.phase === "open" && this.flushed <= log.confirmed && log.confirmed < this.awaited;
    if (!isConfirmed && !(hasAll && isStalling)) return;
    const first = attempt.rows[0] as PublisherRow;
    const isOwn = first.origin === log.own.origin && (first.numbers[0] ?? 0) <= log.confirmed + 1;
    if (isOwn && highestOf(first.numbers) > log.confirmed) {
      log.confirm(highestOf(first.numbers));
      context.effects.notify({ type: "publicationsConfirmed" });
    }
    if (!isConfirmed) obligations.owe(first, context.now);
    // If the version has changed since the offer, the peer may have handed the same messages back
    // to this node, so the obligation must remain.
    else if (attempt.version === obligations.version) obligations.discharge(attempt.rows);
    this.waitMs = FIRST_WAIT_MS;
    if (this.deadline !== NEVER) this.deadline = context.now;
  }

  get #hasUnconfirmed(): boolean {
    const { own, confirmed } = this.#shared.log;
    return highestOf(own.settled) > confirmed;
  }

  #finish(context: RepairContext): void {
    const { peers } = this.#shared;
    // A node with no messages to hand over sends no offer, so it sends its tally of forgotten
    // messages to the running peers here. It does not wait for an acknowledgement.
    const heirs = this.#summaries.hasTally ? this.#options.known.running : [];
    for (const [name, address] of new Map(heirs.map((one) => [one.name, one.address]))) {
      const peer = peers.intern(name, address);
      this.#summaries.bequeath(peer, context);
      peers.release(peer);
    }
    this.#obligations.phase = "closed";
    context.effects.notify({ type: "handedOver" });
  }

  #offerLazily(context: RepairContext): void {
    const { own, confirmed } = this.#shared.log;
    const { since = -Infinity } = own.get(confirmed + 1) ?? {};
    if (!this.#hasUnconfirmed || context.now - since < IN_FLIGHT_MS) return;
    const [peer] = this.#options.view.sample(1, NO_PEER, context.rng);
    if (peer !== undefined) this.#begin(peer, { isNew: false }, context);
  }

  /** Begins up to `count` attempts. Returns `count` minus the number of attempts begun. */
  #offerTo(candidates: readonly PeerEntry[], count: number, context: RepairContext): number {
    const { peers } = this.#shared;
    let left = count;
    for (const { name, address } of candidates) {
      if (left <= 0) break;
      const peer = peers.intern(name, address);
      if (this.#begin(peer, { isNew: false }, context)) left--;
      peers.release(peer);
    }
    return left;
  }

  #begin(peer: PeerId, kind: Pick<Attempt, "isNew">, context: RepairContext): boolean {
    if (this.attempts.has(peer)) return false;
    const { links } = this.#shared;
    const attempt: Attempt = { ticket: 0, rows: [], version: 0, startedAt: context.now, ...kind };
    this.attempts.set(peer, attempt);
    if (links.isUp(peer)) this.#offer(peer, attempt, context);
    else links.open(peer, context.now, context.effects);
    return true;
  }

  #offer(peer: PeerId, attempt: Attempt, context: RepairContext): void {
    const { log, pageBytes } = this.#shared;
    const { own, confirmed } = log;
    const { now, effects } = context;
    const isClosing = this.#obligations.phase === "closing";
    const isAwaited = confirmed < this.awaited;
    // Later messages of a busy publisher are still in flight, and must not delay the confirmation.
    const last =
      attempt.isNew || isClosing ? Infinity : isAwaited ? this.awaited : this.#lastSettled(now);
    const unconfirmed = clipped(own.settled, confirmed + 1, last);
    const page = new Page(ROW, pageBytes);
    if (unconfirmed.length > 0) {
      const stamp = own.get(highestOf(unconfirmed))?.stamp ?? own.stamp;
      page.add(rowOf(own, unconfirmed, stamp, pageBytes));
    }
    if (isClosing) for (const row of this.#obligations.rows()) if (!page.add(row)) break;
    if (page.items.length === 0) return void this.attempts.delete(peer);
    if (isClosing && this.#summaries.hasTally) this.#summaries.bequeath(peer, context);

    const ticket = ++this.tickets;
    Object.assign(attempt, {
      ticket,
      rows: page.items,
      version: this.#obligations.version,
      startedAt: now,
    });
    const oldest = own.get(confirmed + 1) ?? own.oldest;
    const unconfirmedSince = unconfirmed.length > 0 ? (oldest?.stamp ?? 0) : 0;
    const ageMs = now - (oldest?.since ?? now);
    // Peers remember a publisher for at least `OUTAGE_MS`, so they can drop only older messages.
    if (unconfirmedSince > 0 && ageMs >= OUTAGE_MS) this.#losses.offeredSince = unconfirmedSince;
    const isOverdue = ageMs >= RESPONSE_MS;
    effects.sendLinked(peer, {
      type: "offer",
      ticket,
      fetches: attempt.isNew || isClosing || confirmed < this.flushed || isOverdue,
      closing: isClosing ? own.origin : "",
      unconfirmedSince,
      rows: page.items,
    });
  }

  /**
   * Returns the highest sequence number among this node's messages that the broadcast should have
   * delivered by now.
   */
  #lastSettled(now: Instant): number {
    const { log, clock } = this.#shared;
    return highestOf(log.own.progressAt(clock.stampAt(now - IN_FLIGHT_MS))?.settled ?? []);
  }
}
