/**
 * The summaries that begin each round of repair. Two nodes that lack nothing exchange nothing else.
 *
 *     summary ──▶                     recent publishers differ:  both nodes compare ranges
 *             ◀── summary             only old messages differ:  they are lost, and reported as a possible loss
 *
 * @module
 */
import { OUTAGE_MS } from "../../core/kernel/index.ts";
import type { PeerId } from "../../core/kernel/index.ts";
import type { Comparisons, Period } from "./comparison.ts";
import type { RepairContext, RepairState } from "./context.ts";
import type { Losses } from "./losses.ts";
import type { Obligations } from "./obligations.ts";
import { compareTallies, minus } from "./tally.ts";
import type { Tally } from "./tally.ts";
import type { SummaryMessage } from "./wire.ts";

export class SummaryExchange {
  readonly #shared: RepairState;
  readonly #losses: Losses;
  readonly #comparisons: Comparisons;
  readonly #obligations: Obligations;
  /** Whether the peers are neighbours on links. Otherwise summaries are datagrams. */
  readonly #isLinked: boolean;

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
    this.#send(peer, this.#periodUntil(this.#shared.clock.stampAt(until)), false, context);
  }

  onSummary(theirs: SummaryMessage, peer: PeerId, context: RepairContext): void {
    const { log, clock } = this.#shared;
    const { horizon, cutoff } = theirs;
    this.#losses.suspectEverywhere(theirs.lostUntil, "", context);
    // Only the node that remembers more can compare.
    if (horizon < log.horizon) return this.#send(peer, this.#periodUntil(cutoff), false, context);
    const { recent, old } = log.summary(horizon, cutoff);
    if (compareTallies(recent, theirs.recent) !== 0) {
      if (!theirs.isFinal) this.#send(peer, theirs, true, context);
      const isWorthwhile = theirs.recent.count > 0 && this.#obligations.phase === "open";
      if (isWorthwhile) this.#comparisons.begin(peer, theirs, context);
      return;
    }
    this.#obligations.expire(Math.min(cutoff, clock.stampAt(context.now - OUTAGE_MS)));
    if (old !== undefined) this.#compareOld(old, theirs, peer, context);
  }

  /**
   * The node with fewer old messages reports a possible loss, and takes the other node's tally. Before
   * that, the other node checks whether it has had all of those fewer messages.
   */
  #compareOld(old: Tally, theirs: SummaryMessage, peer: PeerId, context: RepairContext): void {
    const { log } = this.#shared;
    const { horizon, startStamp, isFinal } = theirs;
    if (theirs.old === undefined) return;
    const order = compareTallies(old, theirs.old);
    if (order > 0) {
      const mayKnowMore = startStamp <= horizon && !log.hadOld(theirs.old);
      if (mayKnowMore) this.#losses.suspectEverywhere(horizon, "", context);
      this.#send(peer, theirs, true, context);
    } else if (order < 0 && isFinal) {
      this.#losses.suspect(horizon, "", context);
      log.adopt(horizon, minus(theirs.old, old));
    } else if (order < 0) this.#send(peer, theirs, false, context);
  }

  #periodUntil(cutoff: number): Period {
    const { horizon } = this.#shared.log;
    return { horizon, cutoff: Math.max(horizon, cutoff) };
  }

  #send(peer: PeerId, period: Period, isFinal: boolean, { now, effects }: RepairContext): void {
    const { log, clock } = this.#shared;
    const { horizon, cutoff } = period;
    const summary: SummaryMessage = {
      type: "summary",
      time: clock.stampAt(now),
      cutoff,
      horizon,
      // A node that has taken over messages from before its start may have had their only copy.
      startStamp: Math.min(clock.startStamp, this.#obligations.forgottenSince),
      lostUntil: this.#losses.lostUntil,
      isFinal,
      ...log.summary(horizon, cutoff),
    };
    if (this.#isLinked) effects.sendLinked(peer, summary);
    else effects.send(peer, summary);
  }
}
