/**
 * Decides from the rounds of the seed search when a starting node knows its cluster, and so becomes
 * ready. There are three cases:
 *
 *     joined   The node has a peer, and a ready node has answered.
 *     first    No other node is listed. With discovery, the list must stay empty for 5 s, or all
 *              listed instances must refuse connections for 45 s.
 *     group    Several nodes start together. The node has a peer and has tried the whole list,
 *              and either no address is silent or 30 s have passed.
 *
 * The time margins and the rule for groups are the same as in `Bootstrap`.
 * @module
 */
import { earlier, later, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { ASK_MS, MARGIN_MS, STARTING_MS } from "../bootstrap/protocol/index.ts";
import { PHASE } from "./wire.ts";
import type { Round } from "./seed-search.ts";
import { STALE_LIST_MS } from "./seed-table.ts";
import type { Outcome } from "./seed-table.ts";

/** The first pause between two inquiries of a starting node to its peers. */
const FIRST_ASK_MS = 25;

export function hasOnly({ outcomes }: Round, ...allowed: Outcome[]): boolean {
  return [...outcomes].every((outcome) => allowed.includes(outcome));
}

export class Formation {
  isReady = false;
  isFirst = false;
  /**
   * Whether the latest round has found that no listed node is running. That result is not reported
   * as a failure.
   */
  isListAbsent = false;
  /** Whether the latest round has produced a definite outcome for every address. */
  hasSearched = false;
  hasMetReady = false;
  startedAt = 0;
  readonly #hasDiscovery: boolean;
  #askPeerAt = 0;
  #hasMetSearched = false;
  #listedAt = -Infinity;
  /**
   * The times from which a list counts as complete (`#wholeAt`), and as proof that this node is the
   * first (`#emptyAt`, `#refusedAt`).
   */
  #wholeAt: Instant = NEVER;
  #emptyAt: Instant = NEVER;
  #refusedAt: Instant = NEVER;
  /** The time at which a group stops waiting for silent addresses. */
  #groupAt: Instant = NEVER;
  /**
   * The time at which the node got its first peer. A group needs a list that was read after this
   * time, because the peer may have read a newer list.
   */
  #peerAt: Instant = NEVER;

  constructor(hasDiscovery: boolean) {
    this.#hasDiscovery = hasDiscovery;
  }

  /**
   * The times at which a node with a peer next asks a peer whether it is ready, and stops waiting
   * for silent addresses.
   */
  get deadlines(): number[] {
    return this.isReady ? [] : [this.#askPeerAt, this.#groupAt];
  }

  /** The earliest time at which a new list could make the node ready. */
  get listWantedAt(): number {
    const times = this.isReady ? [] : [this.#peerAt, this.#wholeAt, this.#emptyAt, this.#refusedAt];
    return Math.min(NEVER, ...times.filter((at) => at > this.#listedAt));
  }

  /** Returns the pause between lookups, per page of the list, while the node is not ready. */
  lookUpMs(now: Instant): number {
    return now < this.startedAt + MARGIN_MS ? ASK_MS.starting : ASK_MS.min;
  }

  /**
   * Returns whether it is time to ask a peer whether it is ready, and if so schedules the next
   * inquiry.
   */
  takeTurnToAsk(now: Instant): boolean {
    if (now < this.#askPeerAt) return false;
    this.#askPeerAt = now + Math.min(ASK_MS.starting, Math.max(FIRST_ASK_MS, now - this.startedAt));
    return true;
  }

  onPeer(now: Instant): void {
    this.#peerAt = earlier(this.#peerAt, now);
  }

  onAnswer(phase: number): void {
    this.isFirst = false;
    this.hasMetReady ||= phase === PHASE.ready;
    this.#hasMetSearched ||= phase === PHASE.searched;
  }

  onRound(round: Round): void {
    const { startedAt, outcomes } = round;
    const hasDiscovery = this.#hasDiscovery;
    // While its provider fails, a ready node relies on the previous list.
    const isRead =
      round.unresolved.length === 0 || (round.hasFailed && hasDiscovery && this.isReady);
    const after = (ms: number): Instant => later(startedAt, hasDiscovery && !this.isReady ? ms : 0);
    const isEmpty = isRead && hasOnly(round, "own");
    // Refused connections count only with discovery, which also lists instances that are not
    // running. With seeds, only a node that is itself a seed may continue after the other seeds
    // have closed, because their next processes will contact it.
    const areGone = hasDiscovery
      ? hasOnly(round, "own", "closed", "refused")
      : this.isReady && outcomes.has("own") && hasOnly(round, "own", "closed");
    this.isListAbsent = isEmpty || (isRead && areGone);
    this.#listedAt = startedAt;
    this.#wholeAt = earlier(this.#wholeAt, after(MARGIN_MS));
    this.#groupAt = earlier(this.#groupAt, later(startedAt, STARTING_MS));
    this.#emptyAt = isEmpty ? earlier(this.#emptyAt, after(MARGIN_MS)) : NEVER;
    this.#refusedAt = this.isListAbsent ? earlier(this.#refusedAt, after(STALE_LIST_MS)) : NEVER;
    this.isFirst = startedAt >= earlier(this.#emptyAt, this.#refusedAt);
    const isInDoubt = round.hasFailed || outcomes.has("silent") || outcomes.has("untried");
    this.hasSearched = !isInDoubt && (isRead || !hasDiscovery);
  }

  /**
   * Whether a node with a peer may become ready. The peer must have finished its own search too,
   * because it may have a different list.
   */
  mayJoin(now: Instant): boolean {
    const isGroup = this.hasSearched && this.#hasMetSearched && this.#listedAt >= this.#wholeAt;
    return (
      this.hasMetReady || (this.#listedAt >= this.#peerAt && (isGroup || now >= this.#groupAt))
    );
  }
}
