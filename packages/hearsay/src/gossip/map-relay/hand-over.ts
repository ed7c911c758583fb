/**
 * Hands the maps of a closing node over to its neighbours. anti-entropy/hand-over-answers.ts
 * implements the receiving side.
 *
 * Invariant: `advance` returns true only if, for each map with rows, a current neighbour has
 * confirmed the map's current version. This applies whichever node wrote the rows, because a node
 * that once had them may have exited. One confirmation is enough, so a crash of that neighbour can
 * still lose the rows. `MapRelay` also lets a node exit if it is alone, or at the timeout.
 *
 * Nodes that close together must not rely on each other. Confirming another node's rows therefore
 * raises this node's version, and a closing node answers only nodes with a lower name. The rows
 * thus move to the closing node with the highest name, which needs a neighbour that keeps running.
 * @module
 */
import { later, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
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

interface Request {
  /** The version that a confirmation must cover, which is also the request's ticket. */
  readonly version: number;
  readonly answers: Map<PeerId, HandOverAnswer["state"] | "asked">;
}

export class MapHandOver {
  readonly #neighbours: MapNeighbours;
  private readonly requests = new Map<string, Request>();
  /** The neighbours that get the requests. */
  private readonly asked = new Set<PeerId>();
  private askedAt = 0 as Instant;
  private nextAt = 0 as Instant;
  private readonly intervalMs: number;

  constructor(neighbours: MapNeighbours, timeoutMs: number) {
    this.#neighbours = neighbours;
    this.intervalMs = FIRST_SHARE * timeoutMs;
  }

  /**
   * Sends the requests that are due. Returns whether the node may exit.
   * @param favourite the neighbour that most probably has this node's latest writes
   */
  advance(stores: readonly MapStore[], favourite: PeerId, context: RelayContext): boolean {
    const pending = stores.filter((store) => this.#lacksConfirmation(store));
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
    return pending.length === 0;
  }

  onAnswer({ store, ticket, state }: HandOverAnswer, peer: PeerId): void {
    const request = this.requests.get(store);
    if (request?.version === ticket) request.answers.set(peer, state);
  }

  hasAsked(peer: PeerId): boolean {
    return this.asked.has(peer);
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

  #lacksConfirmation(store: MapStore): boolean {
    const { answers } = this.#requestOf(store);
    return store.index.tree.size > 0 && ![...answers.values()].includes("complete");
  }

  #requestOf({ name, copies }: MapStore): Request {
    const { version } = copies.unreplicated;
    let request = this.requests.get(name);
    if (request?.version !== version) {
      request = { version, answers: new Map() };
      this.requests.set(name, request);
    }
    return request;
  }
}

function roundTripOf(link: PacedLink): number {
  return link.roundTripMs ?? ROUND_TRIP_MS;
}
