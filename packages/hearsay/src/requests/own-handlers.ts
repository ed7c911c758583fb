/**
 * The names of this node's handlers, and the members that have asked for them. Those get each
 * change, until their session ends.
 * @module
 */
import type { PeerId } from "../kernel/index.ts";
import type { Effects } from "./partners.ts";

/**
 * Names of handlers whose changes a node reports to one member. Of further names, the member learns
 * only when it asks (`tooManyWatched`). As many as that member remembers.
 */
const MAX_WATCHED_HANDLERS = 1024;

export interface SavedOwnHandlers {
  readonly names: readonly string[];
  readonly watched: readonly (readonly [PeerId, readonly string[]])[];
}

export class OwnHandlers {
  readonly #names = new Set<string>();
  readonly #watched = new Map<PeerId, Set<string>>();

  has(handler: string): boolean {
    return this.#names.has(handler);
  }

  /** The application has added or removed a handler. */
  set(handler: string, isPresent: boolean, effects: Effects): void {
    if (isPresent) this.#names.add(handler);
    else this.#names.delete(handler);
    for (const [peer, names] of this.#watched) {
      if (names.has(handler)) effects.post(peer, { type: "presence", handler, isPresent });
    }
  }

  onQuestion(peer: PeerId, handler: string, effects: Effects): void {
    const names = this.#watched.get(peer) ?? new Set<string>();
    this.#watched.set(peer, names);
    if (names.size < MAX_WATCHED_HANDLERS) names.add(handler);
    else if (!names.has(handler)) effects.drop("tooManyWatched");
    effects.post(peer, { type: "presence", handler, isPresent: this.has(handler) });
  }

  onSessionDown(peer: PeerId): void {
    this.#watched.delete(peer);
  }

  save(): SavedOwnHandlers {
    const watched = Array.from(this.#watched, ([peer, names]) => [peer, [...names]] as const);
    return { names: [...this.#names], watched };
  }

  restore({ names, watched }: SavedOwnHandlers): void {
    for (const name of names) this.#names.add(name);
    for (const [peer, ofPeer] of watched) this.#watched.set(peer, new Set(ofPeer));
  }
}
