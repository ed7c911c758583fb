/**
 * Before a node exits, it finds for each of its maps a neighbour that has all rows. That neighbour
 * hands the rows over in turn when it closes. anti-entropy/hand-over-answers.ts implements the
 * receiving side.
 *
 * A node that once had the rows may no longer have them. Every map with rows therefore needs a
 * confirmation, whichever node wrote the rows, and a confirmation counts only while its sender is a
 * neighbour.
 *
 * Nodes that close at the same time could confirm to each other and then all exit. To prevent this,
 * a confirmation counts only if this node has sent no confirmation itself since its request, and a
 * closing node answers only nodes with a lower name. The rows thus move to the closing node with
 * the highest name, which needs a neighbour that keeps running.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage, HandOverAnswer } from "../anti-entropy/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";
import type { RelayContext } from "./context.ts";
import type { MapNeighbours } from "./neighbours.ts";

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

interface Request {
  /** The version of the store's unreplicated writes, which also serves as the ticket. */
  readonly version: number;
  readonly answers: Map<PeerId, HandOverAnswer["state"] | "asked">;
}

export class MapHandOver {
  readonly #neighbours: MapNeighbours;
  private readonly requests = new Map<string, Request>();

  constructor(neighbours: MapNeighbours) {
    this.#neighbours = neighbours;
  }

  /**
   * Sends requests to the neighbours that have not been asked yet. Returns whether the node may
   * exit.
   */
  advance(stores: readonly MapStore[], context: RelayContext): boolean {
    const pending = stores.filter((store) => this.#isPending(store));
    for (const store of pending) {
      const { version, answers } = this.#requestOf(store);
      for (const peer of this.#neighbours.members) {
        if (answers.has(peer)) continue;
        answers.set(peer, "asked");
        context.effects.sendLinked(peer, pullRequest(store, version));
      }
    }
    return pending.length === 0;
  }

  onAnswer({ store, ticket, state }: HandOverAnswer, peer: PeerId): void {
    const request = this.requests.get(store);
    if (request?.version === ticket) request.answers.set(peer, state);
  }

  forget(peer: PeerId): void {
    for (const { answers } of this.requests.values()) answers.delete(peer);
  }

  #isPending(store: MapStore): boolean {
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
