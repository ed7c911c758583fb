/**
 * Before a node exits, it finds a neighbour that has all rows of each of its maps. That neighbour
 * hands the rows over in turn when it closes. anti-entropy/hand-over-answers.ts is the other side.
 *
 * That another node once had the rows is no proof that it still has them. So every map with rows needs
 * a confirmation, whoever wrote them, and a confirmation counts only while its sender is a neighbour.
 *
 * Nodes that close together could confirm to each other and then all exit. So a confirmation counts
 * only if this node has given none since its request, and a closing node answers only nodes with a
 * lower name. The rows move to the highest node, which needs a neighbour that stays.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage, HandOverAnswer } from "../anti-entropy/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";
import type { RelayContext } from "./context.ts";
import type { MapNeighbours } from "./neighbours.ts";

export type HandOverRequest = Extract<AntiEntropyMessage, { type: "handOver" }>;

/** Marks the request of a node that stays, and therefore needs no confirmation. */
export const STAYING_TICKET = 0xffff_ffff;

/** Asks a neighbour to fetch the rows that it lacks. */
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

  /** Asks the neighbours that were not asked yet. Returns whether the node may exit. */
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
