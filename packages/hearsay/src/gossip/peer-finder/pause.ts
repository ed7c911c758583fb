/**
 * The pause between two rounds of the search. The node's phase decides when the pause ends.
 *
 *     searching   the node needs a peer, or a ready node: after a backoff
 *     joined      the node has a peer: after minutes, to replace contacts and to find other groups
 *     closing     the hand-overs need a peer: after a moment, because `close()` has a timeout
 * @module
 */
import { ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { Round } from "./seed-search.ts";

export type Phase = "searching" | "joined" | "closing";

/** Changes of the known peers come in bursts, which share one round. */
const BURST_MS = 25;

export class Pause {
  /** The round that has ended. */
  readonly round: Round;
  readonly since: Instant;
  readonly #deadlines: Record<Phase, number>;

  constructor(round: Round, since: Instant, deadlines: Record<Phase, number>) {
    this.round = round;
    this.since = since;
    this.#deadlines = deadlines;
  }

  /**
   * @param version the current version of the known peers
   * @param isReplaced whether a new run at a contact's address calls for a new list
   * @param listWantedAt when a new list could make the node ready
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
