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
 * neighbour answers, and at the latest after half of the timeout.
 *
 * Nodes that close together must not rely on each other. Confirming another node's rows therefore
 * raises this node's version, and a closing node accepts only nodes with a lower name. The rows
 * thus move to the closing node with the highest name, which needs a neighbour that keeps running.
 * @module
 */
import { later, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage, HandOverAnswer } from "../anti-entropy/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";
import type { RelayContext } from "./context.ts";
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
 * The share of the timeout after which second copies are abandoned, and the hand-over of messages
 * begins even if maps are unconfirmed. Second copies therefore never compete with messages.
 */
export const MAPS_SHARE = 0.5;

interface Request {
  /** The version that a confirmation must cover, which is also the request's ticket. */
  readonly version: number;
  readonly answers: Map<PeerId, HandOverAnswer["state"] | "asked">;
  /** Whether a neighbour has confirmed, and has left gracefully during the second copies. */
  hasFormerSuccessor: boolean;
}

export class MapHandOver {
  readonly #neighbours: MapNeighbours;
  private readonly requests = new Map<string, Request>();
  /** The neighbours that get the requests. */
  private readonly asked = new Set<PeerId>();
  private askedAt = 0 as Instant;
  private nextAt = 0 as Instant;
  private readonly intervalMs: number;
  private readonly secondCopiesUntil: Instant;
  /** Whether every map has its first confirmation. */
  private seeksSecond = false;

  constructor(neighbours: MapNeighbours, timeoutMs: number, now: Instant) {
    this.#neighbours = neighbours;
    this.intervalMs = FIRST_SHARE * timeoutMs;
    this.secondCopiesUntil = later(now, MAPS_SHARE * timeoutMs);
  }

  /** The time at which `advance` abandons the second copies. */
  get deadline(): Instant {
    return this.seeksSecond ? this.secondCopiesUntil : NEVER;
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
    this.seeksSecond = unconfirmed.length === 0;
    if (context.now >= this.deadline) return true;
    const pending = this.seeksSecond
      ? withRows.filter((store) => this.#confirmationsOf(store) < 2)
      : unconfirmed;
    if (pending.length === 0) return true;
    this.#ask(pending, favourite, context);
    return this.seeksSecond && !pending.some((store) => this.#mayGetSecond(store, context));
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

  onAnswer({ store, ticket, state }: HandOverAnswer, peer: PeerId): void {
    const request = this.requests.get(store);
    if (request?.version === ticket) request.answers.set(peer, state);
  }

  hasAsked(peer: PeerId): boolean {
    return this.asked.has(peer);
  }

  /**
   * Called before a neighbour that leaves gracefully is forgotten. That neighbour keeps running or
   * has handed its rows over, so the wait for second copies must not cost its confirmations.
   */
  onLeave(peer: PeerId): void {
    if (!this.seeksSecond) return;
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
      request = { version, answers: new Map(), hasFormerSuccessor: false };
      this.requests.set(name, request);
    }
    return request;
  }
}

function roundTripOf(link: PacedLink): number {
  return link.roundTripMs ?? ROUND_TRIP_MS;
}
