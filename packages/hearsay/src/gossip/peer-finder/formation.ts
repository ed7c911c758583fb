/**
 * Decides from the rounds of the search when a starting node knows its cluster.
 *
 *     joined    it has a peer, and a ready node has answered
 *     first     no other node is listed; with discovery for 5 s, or all refuse connections for 45 s
 *     group     it has a peer, has tried the whole list, and no address is silent or 30 s have passed
 *
 * The margins and the rule for groups are those of `Bootstrap`.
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
  /** Whether the latest round has found that nobody runs, which is no reason for a report. */
  isListAbsent = false;
  /** Whether the latest round has left no address in doubt. */
  hasSearched = false;
  hasMetReady = false;
  startedAt = 0;
  readonly #hasDiscovery: boolean;
  #askPeerAt = 0;
  #hasMetSearched = false;
  #listedAt = -Infinity;
  /** From when on a list counts as whole, and as proof that this node is the first. */
  #wholeAt: Instant = NEVER;
  #emptyAt: Instant = NEVER;
  #refusedAt: Instant = NEVER;
  /** When a group stops waiting for silent addresses. */
  #groupAt: Instant = NEVER;
  /** A group needs a list that is newer than its first peer, because that peer may have a newer list. */
  #peerAt: Instant = NEVER;

  constructor(hasDiscovery: boolean) {
    this.#hasDiscovery = hasDiscovery;
  }

  /** The times at which a node with a peer asks that peer, or stops waiting for silent addresses. */
  get deadlines(): number[] {
    return this.isReady ? [] : [this.#askPeerAt, this.#groupAt];
  }

  /** When a new list could end the wait. */
  get listWantedAt(): number {
    const times = this.isReady ? [] : [this.#peerAt, this.#wholeAt, this.#emptyAt, this.#refusedAt];
    return Math.min(NEVER, ...times.filter((at) => at > this.#listedAt));
  }

  /** The pause for each page of the list, while the node is not ready. */
  lookUpMs(now: Instant): number {
    return now < this.startedAt + MARGIN_MS ? ASK_MS.starting : ASK_MS.min;
  }

  /** Returns whether the node asks a peer now whether that peer is ready. */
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
    // A provider also lists instances that have exited or not started, whereas a seed must answer.
    // Only a seed may outlive the other seeds, because their next runs will ask it.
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

  /** Whether a node with a peer may be ready. A peer that still searches may have another list. */
  mayJoin(now: Instant): boolean {
    const isGroup = this.hasSearched && this.#hasMetSearched && this.#listedAt >= this.#wholeAt;
    return (
      this.hasMetReady || (this.#listedAt >= this.#peerAt && (isGroup || now >= this.#groupAt))
    );
  }
}
