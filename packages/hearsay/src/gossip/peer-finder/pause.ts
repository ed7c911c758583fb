/**
 * The pause between two rounds of the seed search. The node's phase determines when the pause ends.
 *
 *     searching   The node needs a peer or a ready node. The pause is a backoff.
 *     joined      The node has a peer. The pause lasts minutes, because a round only replaces
 *                 contacts and looks for other groups.
 *     closing     The hand-overs need a peer. The pause is short, because `close()` has a timeout.
 *
 * @module
 */
import { ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { Round } from "./seed-search.ts";

export type Phase = "searching" | "joined" | "closing";

/** The known peers change in bursts. Waiting this long lets one round handle a whole burst. */
const BURST_MS = 25;

export class Pause {
  readonly round: Round;
  readonly since: Instant;
  readonly #deadlines: Record<Phase, number>;

  constructor(round: Round, since: Instant, deadlines: Record<Phase, number>) {
    this.round = round;
    this.since = since;
    this.#deadlines = deadlines;
  }

  /**
   * Returns the time at which the pause ends in the given phase.
   * @param version the current version of the known peers
   * @param isReplaced whether a new process at a contact's address requires a new list
   * @param listWantedAt the time at which a new list could make the node ready
   */
  endIn(phase: Phase, version: number, isReplaced: boolean, listWantedAt: number): number {
    if (phase !== "joined" && version !== this.round.version) return this.since + BURST_MS;
    if (isReplaced && !this.round.hasFailed) return this.since + ROUND_TRIP_MS;
    return Math.min(this.#deadlines[phase], phase === "joined" ? Infinity : listWantedAt);
  }

  shorten(phase: Phase, toMs: number): void {
    this.#deadlines[phase] = Math.min(this.#deadlines[phase], this.since + toMs);
  }
}
