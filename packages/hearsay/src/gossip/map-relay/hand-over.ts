/**
 * Hands the maps of a closing node over to its neighbours. anti-entropy/hand-over-answers.ts
 * implements the receiving side.
 *
 * Invariant: `advance` returns true only if, for each map with rows, a current neighbour has
 * confirmed the map's current version. This applies whichever node wrote the rows, because a node
 * that once had them may have exited. `MapRelay` also lets a node exit if it is alone, or at the
 * timeout.
 *
 * Once every map has a confirmation, the node seeks a second one, so that the rows survive the crash
 * of one neighbour. No data is lost without such a crash, so the node gives up if no further
 * neighbour answers. After half of the timeout, it continues only while the copies make progress.
 *
 * Nodes that close together must not rely on each other. Confirming another node's rows therefore
 * raises this node's version, and a closing node accepts only nodes with a lower name. The rows
 * thus move to the closing node with the highest name, which needs a neighbour that keeps running.
 * @module
 */
import { earlier, later, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage, HandOverAnswer } from "../anti-entropy/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";
import type { MapRelayCommand, RelayContext } from "./context.ts";
import type { MapNeighbours } from "./neighbours.ts";
import type { PacedLink } from "./paced-link.ts";

export type HandOverRequest = Extract<AntiEntropyMessage, { type: "handOver" }>;

/**
 * The ticket that marks the request of a node that is not closing, and therefore needs no
 * confirmation.
 */
export const STAYING_TICKET = 0xffff_ffff;

/** Builds a request that asks a neighbour to fetch the rows that it lacks. */
export function pullRequest({ name, index }: MapStore, ticket: number): HandOverRequest {
  const { high, low } = index.tree.total;
  return { type: "handOver", store: name, ticket, high, low };
}

/** The least wait for an answer, in addition to two round trips. */
const ANSWER_MS = 50;
/**
 * The first interval, as a share of the timeout. Five neighbours are then asked within half of the
 * timeout.
 */
const FIRST_SHARE = 1 / 32;
/**
 * The share of the timeout after which stalled second copies are abandoned, and the hand-over of
 * messages begins even if maps are unconfirmed.
 */
export const MAPS_SHARE = 0.5;
/**
 * The share of a fixed timeout after which all second copies are abandoned, so that messages and
 * the leave have the line to themselves.
 */
const SECOND_COPIES_SHARE = 0.75;
/** A second copy has stalled after this time, which covers a retransmission on a slow line. */
const STALL_MS = 3 * RESPONSE_MS;

interface Request {
  /** The version that a confirmation must cover, which is also the request's ticket. */
  readonly version: number;
  readonly answers: Map<PeerId, HandOverAnswer["state"] | "asked">;
  /** When each neighbour last answered, or continued its pull. */
  readonly activeAt: Map<PeerId, Instant>;
  /** Whether a neighbour has confirmed, and has left gracefully during the second copies. */
  hasFormerSuccessor: boolean;
}

export class MapHandOver {
  /** Whether every map has its first confirmation, so that the node seeks only second copies. */
  isConfirmed = false;
  /**
   * When a neighbour last made progress with a request. Most steps of a comparison are small, so
   * the volume of traffic does not show that progress.
   */
  progressAt: number = -Infinity;
  readonly #neighbours: MapNeighbours;
  private readonly requests = new Map<string, Request>();
  /** The neighbours that get the requests. */
  private readonly asked = new Set<PeerId>();
  private askedAt = 0 as Instant;
  private nextAt = 0 as Instant;
  private readonly intervalMs: number;
  private readonly stalledCopiesUntil: Instant;
  private readonly movingCopiesUntil: Instant;

  constructor(
    neighbours: MapNeighbours,
    { timeoutMs, mayExtend }: Extract<MapRelayCommand, { type: "shutDown" }>,
    now: Instant,
  ) {
    this.#neighbours = neighbours;
    this.intervalMs = FIRST_SHARE * timeoutMs;
    this.stalledCopiesUntil = later(now, MAPS_SHARE * timeoutMs);
    this.movingCopiesUntil = mayExtend ? NEVER : later(now, SECOND_COPIES_SHARE * timeoutMs);
  }

  /** The time at which `advance` abandons the second copies. */
  get deadline(): Instant {
    if (!this.isConfirmed) return NEVER;
    const stalledAt = Math.max(this.stalledCopiesUntil, this.progressAt + STALL_MS) as Instant;
    return earlier(stalledAt, this.movingCopiesUntil);
  }

  /**
   * Sends the requests that are due. Returns whether the node may exit.
   * @param favourite the neighbour that most probably has this node's latest writes
   */
  advance(stores: readonly MapStore[], favourite: PeerId, context: RelayContext): boolean {
    const withRows = stores.filter(({ index }) => index.tree.size > 0);
    const unconfirmed = withRows.filter(
      (store) => this.#confirmationsOf(store) === 0 && !this.#requestOf(store).hasFormerSuccessor,
    );
    if (!this.isConfirmed && unconfirmed.length === 0) this.#askStalled(withRows, context);
    this.isConfirmed = unconfirmed.length === 0;
    for (const peer of this.asked) {
      const { deliveredAt } = this.#neighbours.links.get(peer) as PacedLink;
      if (deliveredAt > this.progressAt && withRows.some(({ name }) => this.#awaits(name, peer)))
        this.progressAt = deliveredAt;
    }
    if (context.now >= this.deadline) return true;
    const pending = this.isConfirmed
      ? withRows.filter((store) => this.#confirmationsOf(store) < 2)
      : unconfirmed;
    if (pending.length === 0) return true;
    this.#ask(pending, favourite, context);
    return this.isConfirmed && !pending.some((store) => this.#mayGetSecond(store, context));
  }

  #ask(pending: readonly MapStore[], favourite: PeerId, context: RelayContext): void {
    const further = this.#candidates(favourite).slice(0, this.#countDue(pending, context));
    for (const peer of further) this.asked.add(peer);
    if (further.length > 0)
      this.nextAt = later(context.now, this.intervalMs * (1 << Math.min(this.asked.size - 1, 30)));
    for (const store of pending) {
      const { version, answers } = this.#requestOf(store);
      for (const peer of this.asked) {
        if (answers.has(peer)) continue;
        answers.set(peer, "asked");
        this.askedAt = context.now;
        // The request follows the queued writes, so that the neighbour does not fetch them too.
        this.#neighbours.send(peer, pullRequest(store, version), context);
      }
    }
  }

  /**
   * Repeats the requests whose pulls have stalled. A slow line serves one pull at a time
   * (shared-line.ts), so the other neighbours have backed off while the first copy was made.
   */
  #askStalled(stores: readonly MapStore[], context: RelayContext): void {
    for (const store of stores) {
      const { version, answers, activeAt } = this.#requestOf(store);
      for (const [peer, at] of activeAt) {
        if (answers.get(peer) === "comparing" && context.now - at >= STALL_MS)
          this.#neighbours.send(peer, pullRequest(store, version), context);
      }
    }
  }

  /** Whether a further neighbour is copying the store, or may still answer a request. */
  #mayGetSecond(store: MapStore, { now }: RelayContext): boolean {
    const { answers } = this.#requestOf(store);
    const isRecent = now - this.askedAt < RESPONSE_MS;
    for (const [peer, link] of this.#neighbours.links) {
      const answer = answers.get(peer);
      if (answer === undefined || answer === "comparing" || answer === "searching") return true;
      // A request may be waiting behind writes.
      if (answer === "asked" && (isRecent || (link.isAwaiting && !link.isSilent))) return true;
    }
    return isRecent && this.#neighbours.isDialing(now);
  }

  onAnswer({ store, ticket, state }: HandOverAnswer, peer: PeerId, now: Instant): void {
    const request = this.requests.get(store);
    if (request?.version !== ticket) return;
    request.answers.set(peer, state);
    request.activeAt.set(peer, now);
    if (state === "complete") this.progressAt = now;
  }

  /** Called when a neighbour continues a comparison beyond its first step. */
  onCompared(store: string, peer: PeerId, now: Instant): void {
    if (!this.#awaits(store, peer)) return;
    this.requests.get(store)?.activeAt.set(peer, now);
    this.progressAt = now;
  }

  /** Whether the neighbour has been asked for the store, and has not given its final answer. */
  #awaits(store: string, peer: PeerId): boolean {
    const answer = this.requests.get(store)?.answers.get(peer);
    return answer === "asked" || answer === "comparing" || answer === "searching";
  }

  hasAsked(peer: PeerId): boolean {
    return this.asked.has(peer);
  }

  /**
   * Called before a neighbour that leaves gracefully is forgotten. That neighbour keeps running or
   * has handed its rows over, so the wait for second copies must not cost its confirmations.
   */
  onLeave(peer: PeerId): void {
    if (!this.isConfirmed) return;
    for (const request of this.requests.values())
      request.hasFormerSuccessor ||= request.answers.get(peer) === "complete";
  }

  forget(peer: PeerId): void {
    for (const { answers } of this.requests.values()) answers.delete(peer);
    this.asked.delete(peer);
  }

  /** Returns the neighbours that have not been asked, starting with the most promising. */
  #candidates(favourite: PeerId): PeerId[] {
    const rank = ([peer, link]: [PeerId, PacedLink]): number =>
      link.isUsable ? Number(peer !== favourite) : 2;
    return [...this.#neighbours.links]
      .filter(([peer]) => !this.asked.has(peer))
      .sort((a, b) => rank(a) - rank(b) || roundTripOf(a[1]) - roundTripOf(b[1]))
      .map(([peer]) => peer);
  }

  /**
   * Returns how many further neighbours to ask. Each of them fetches the missing rows, so the node
   * adds only one after a refusal, and one at doubling intervals in case the others are slow. If
   * all are silent, it asks every neighbour.
   */
  #countDue(pending: readonly MapStore[], { now, effects }: RelayContext): number {
    let count = Number(now >= this.nextAt);
    const areAllSilent = [...this.asked].every((peer) => {
      const link = this.#neighbours.links.get(peer) as PacedLink;
      // A request may be waiting behind writes.
      if (link.isAwaiting) return link.isSilent;
      const activeAt = Math.max(this.askedAt, effects.receivedAt?.(peer) ?? -Infinity);
      return now - activeAt >= ANSWER_MS + 2 * roundTripOf(link);
    });
    for (const store of pending) {
      const { answers } = this.#requestOf(store);
      const states = new Set(Array.from(this.asked, (peer) => answers.get(peer)));
      if (states.has("comparing") || states.has("searching") || states.has(undefined)) continue;
      if (!states.has("asked")) count = 1;
      else if (areAllSilent) return Infinity;
    }
    return count;
  }

  #confirmationsOf(store: MapStore): number {
    const { answers } = this.#requestOf(store);
    return [...answers.values()].filter((answer) => answer === "complete").length;
  }

  #requestOf({ name, copies }: MapStore): Request {
    const { version } = copies.unreplicated;
    let request = this.requests.get(name);
    if (request?.version !== version) {
      request = { version, answers: new Map(), activeAt: new Map(), hasFormerSuccessor: false };
      this.requests.set(name, request);
    }
    return request;
  }
}

function roundTripOf(link: PacedLink): number {
  return link.roundTripMs ?? ROUND_TRIP_MS;
}
