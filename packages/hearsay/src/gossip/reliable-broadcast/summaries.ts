/**
 * Exchanges the summaries that begin each round of repair. If the summaries of two nodes are equal,
 * the nodes exchange nothing else.
 *
 *     summary ──▶                recent publishers differ:   both nodes compare ranges
 *             ◀── summary        only old messages differ:   they cannot be repaired, and a
 *                                                            possible loss is reported
 *
 * @module
 */
import { CONVERGENCE_MS } from "../../core/kernel/index.ts";
import type { PeerId } from "../../core/kernel/index.ts";
import { IN_FLIGHT_MS } from "../repair/delta-sender.ts";
import type { Comparisons, Period } from "./comparison.ts";
import type { RepairContext, RepairState } from "./context.ts";
import type { Losses } from "./losses.ts";
import type { Obligations } from "./obligations.ts";
import { compareTallies, minus, NO_TALLY } from "./tally.ts";
import type { Tally } from "./tally.ts";
import type { SummaryMessage } from "./wire.ts";

/**
 * How long a stored summary (`legacy`) waits before its tally is adopted: five rounds of repair.
 * Until the next comparison, the tally can include earlier messages of a resumed publisher that
 * this node counts in a record. The wait lets running peers send a corrected summary.
 */
const LEGACY_WAIT_MS = 2 * CONVERGENCE_MS;

export class SummaryExchange {
  readonly #shared: RepairState;
  readonly #losses: Losses;
  readonly #comparisons: Comparisons;
  readonly #obligations: Obligations;
  /** Whether the peers are neighbours on links. Otherwise, summaries are sent as datagrams. */
  readonly #isLinked: boolean;
  /**
   * The earliest start stamp among the peers whose messages this node has received in full. It is
   * kept because this node may outlive those peers.
   */
  private inheritedStart: number = Infinity;
  /**
   * The received summary with the latest horizon before this node's start. It is stored because its
   * sender may exit.
   */
  private legacy: SummaryMessage | undefined;
  private legacyAt: number = -Infinity;

  constructor(
    shared: RepairState,
    losses: Losses,
    comparisons: Comparisons,
    obligations: Obligations,
    isLinked: boolean,
  ) {
    this.#shared = shared;
    this.#losses = losses;
    this.#comparisons = comparisons;
    this.#obligations = obligations;
    this.#isLinked = isLinked;
  }

  /** Sends a summary of the messages that were published until this time. */
  begin(peer: PeerId, until: number, context: RepairContext): void {
    const period = this.#periodUntil(this.#shared.clock.stampAt(until));
    this.#send(peer, this.#summaryOf(period, context), context);
  }

  /** Whether a closing node has a tally of forgotten messages to hand over. */
  get hasTally(): boolean {
    return this.#shared.log.horizon > 0 || this.#missingFromLegacy() !== undefined;
  }

  /**
   * Sends a closing node's tally to a peer. Without the tally, a partitioned node might never learn
   * that it has lost messages.
   */
  bequeath(peer: PeerId, context: RepairContext): void {
    const { clock, links } = this.#shared;
    const own = this.#summaryOf(this.#periodUntil(clock.stampAt(context.now)), context);
    // A stored tally is only valid together with its sender's records. Combined with this node's
    // records, it could count the earlier messages of a resumed publisher twice.
    const stored = this.#missingFromLegacy() === undefined ? undefined : this.legacy;
    const summary = {
      ...(stored ?? own),
      time: own.time,
      lostUntil: own.lostUntil,
      isPaced: own.isPaced,
      lags: own.lags,
      isFinal: false,
    };
    // On a link, the summary arrives before the offer whose receipt lets this node exit.
    if (links.isUp(peer)) context.effects.sendLinked(peer, summary);
    else if (!this.#isLinked) context.effects.send(peer, summary);
  }

  onSummary(theirs: SummaryMessage, peer: PeerId, context: RepairContext): void {
    const { log, clock } = this.#shared;
    const { horizon, cutoff } = theirs;
    this.#losses.suspectEverywhere(theirs.lostUntil, "", context);
    const isLatest = horizon > log.horizon && horizon >= (this.legacy?.horizon ?? 0);
    const hasTally = theirs.old !== undefined && !asksForTally(theirs);
    if (isLatest && horizon < clock.startStamp && hasTally) {
      this.legacy = theirs;
      this.legacyAt = context.now;
    }
    // Only the node with the earlier horizon remembers enough to compare, so let the peer do it.
    if (horizon < log.horizon)
      return this.#send(peer, this.#summaryOf(this.#periodUntil(cutoff), context), context);
    const { recent, old } = log.summary(horizon, cutoff);
    if (compareTallies(recent, theirs.recent) !== 0) {
      if (!theirs.isFinal) {
        // Omit the old tally. The peer must not adopt it, because this node has not checked the
        // peer's old tally.
        const answer = { ...this.#summaryOf(theirs, context), isFinal: true, old: undefined };
        this.#send(peer, answer, context);
      }
      const isWorthwhile = theirs.recent.count > 0 && this.#obligations.phase === "open";
      if (isWorthwhile) this.#comparisons.begin(peer, theirs, context);
      return;
    }
    this.#obligations.expireSpread(cutoff, context.now);
    // Postpone the comparison while losses are unreported, because the tally does not include them
    // yet.
    if (this.#losses.pendingStamp <= horizon) return;
    const isLegacyDue = context.now - this.legacyAt >= LEGACY_WAIT_MS;
    if (isLegacyDue && horizon < (this.legacy?.horizon ?? 0) && this.#adoptLegacy(context))
      return this.begin(peer, context.now - IN_FLIGHT_MS, context);
    if (old !== undefined) this.#compareOld(old, theirs, peer, context);
  }

  /**
   * Adopts the tally of the stored summary, and returns whether this node's tally has grown. This
   * happens as late as possible, because messages from before the horizon can no longer be fetched.
   */
  #adoptLegacy(context: RepairContext): boolean {
    const { log } = this.#shared;
    const { legacy } = this;
    const missing = this.#missingFromLegacy();
    this.legacy = undefined;
    if (legacy === undefined || missing === undefined) return false;
    // This node's start may have moved before the horizon since the summary was stored.
    this.#losses.suspect(legacy.horizon, "", context);
    log.adopt(legacy.horizon, missing);
    log.dropEarlierTallies();
    return true;
  }

  /** Returns what the tally of the stored summary has beyond this node's, if it is larger. */
  #missingFromLegacy(): Tally | undefined {
    const { log } = this.#shared;
    const { legacy } = this;
    if (legacy?.old === undefined || legacy.horizon <= log.horizon) return undefined;
    const { old } = log.summary(legacy.horizon, legacy.cutoff);
    if (old === undefined || compareTallies(old, legacy.old) >= 0) return undefined;
    return minus(legacy.old, old);
  }

  /**
   * Compares the tallies of forgotten messages. The node with the smaller tally reports a possible
   * loss and adopts the larger tally. Before that, the node with the larger tally checks whether it
   * has received all messages in the smaller tally.
   */
  #compareOld(old: Tally, theirs: SummaryMessage, peer: PeerId, context: RepairContext): void {
    const { log } = this.#shared;
    const { horizon, startStamp, isFinal } = theirs;
    if (theirs.old === undefined) return;
    // A newcomer that has not reached this horizon has only a partial tally, and must not pass it
    // to another newcomer. Older nodes would not recognize that tally, and would report a loss.
    const isPartial = horizon > log.horizon && this.#startStamp() > horizon;
    if (isPartial && asksForTally(theirs)) return;
    const order = compareTallies(old, theirs.old);
    if (order > 0) {
      // A recently started peer is normally exempt from the check. But if it has forgotten more
      // than this node, it may have outlived the nodes from which it got its history.
      const mayKnowMore =
        (startStamp <= horizon || horizon > log.horizon) && !log.hadOld(theirs.old);
      if (mayKnowMore) this.#losses.suspectEverywhere(horizon, "", context);
      return this.#send(peer, { ...this.#summaryOf(theirs, context), isFinal: true }, context);
    }
    if (order < 0) {
      if (!isFinal) {
        const own = this.#summaryOf(theirs, context);
        return this.#send(peer, isPartial ? { ...own, old: NO_TALLY } : own, context);
      }
      this.#losses.suspect(horizon, "", context);
      log.adopt(horizon, minus(theirs.old, old));
      // The peer has not checked this node's tally, so the new tally may lack some of its messages.
      if (this.#startStamp() > horizon) log.dropEarlierTallies();
    }
    if (theirs.recent.count > 0) this.inheritedStart = Math.min(this.inheritedStart, startStamp);
  }

  /**
   * Returns the beginning of the period that this node's tallies cover. The old tally of a recently
   * started node is incomplete.
   */
  #startStamp(): number {
    const { startStamp } = this.#shared.clock;
    return Math.min(startStamp, this.inheritedStart, this.#obligations.forgottenSince);
  }

  #periodUntil(cutoff: number): Period {
    const { horizon } = this.#shared.log;
    return { horizon, cutoff: Math.max(horizon, cutoff) };
  }

  #summaryOf({ horizon, cutoff }: Period, { now }: RepairContext): SummaryMessage {
    const { log, clock } = this.#shared;
    return {
      type: "summary",
      time: clock.stampAt(now),
      cutoff,
      horizon,
      startStamp: this.#startStamp(),
      lostUntil: this.#losses.lostUntil,
      isFinal: false,
      isPaced: this.#shared.paced === undefined ? undefined : true,
      lags: clock.lags.length === 0 ? undefined : clock.lags,
      ...log.summary(horizon, cutoff),
    };
  }

  #send(peer: PeerId, summary: SummaryMessage, { effects }: RepairContext): void {
    if (this.#isLinked) effects.sendLinked(peer, summary);
    else effects.send(peer, summary);
  }
}

/** Whether the sender is a newcomer that has no tally for this horizon, and wants the receiver's. */
function asksForTally({ old, startStamp, horizon }: SummaryMessage): boolean {
  return startStamp > horizon && old !== undefined && compareTallies(old, NO_TALLY) === 0;
}
