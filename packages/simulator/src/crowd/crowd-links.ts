/**
 * The ends of the links of a crowd. Each node has a handful of them, which are searched one by one.
 *
 *     node 7   peers [12, 3, 40]            searched
 *              ends  [  ■, ■,  ■]           each knows the end at the other side, once both sides are up
 *
 * A message under way holds the end that sent it, so its receiver needs no search.
 * @module
 */
import type { PeerId } from "../../../hearsay/src/core/kernel/index.ts";

/** One side of a link. */
export class LinkEnd {
  /** The node at the other side. */
  readonly peer: PeerId;
  /** Whether this side has dialed. It closes the link when no tenant here holds it. */
  readonly dialed: boolean;
  up = false;
  /** Whether the other side is up and takes messages. */
  isPeerUp = false;
  /** Removed: closed here, or the node has died. */
  gone = false;
  /** The node has died, and the other side does not know yet. */
  died = false;
  /** Tenants that hold it, one bit each. */
  userBits = 0;
  /** Arrival time of the last message from here. The next one may not overtake it. */
  arrivesAt = 0;
  /** The other side's end. */
  other: LinkEnd | undefined = undefined;

  constructor(peer: PeerId, dialed: boolean) {
    this.peer = peer;
    this.dialed = dialed;
  }
}

export class CrowdLinks {
  readonly #peers: (PeerId[] | undefined)[] = [];
  readonly #ends: (LinkEnd[] | undefined)[] = [];

  find(node: PeerId, peer: PeerId): LinkEnd | undefined {
    const index = this.#peers[node]?.indexOf(peer) ?? -1;
    return index < 0 ? undefined : this.#ends[node]?.[index];
  }

  add(node: PeerId, peer: PeerId, dialed: boolean): LinkEnd {
    const end = new LinkEnd(peer, dialed);
    (this.#peers[node] ??= []).push(peer);
    (this.#ends[node] ??= []).push(end);
    return end;
  }

  delete(node: PeerId, end: LinkEnd): void {
    const index = this.#ends[node]?.indexOf(end) ?? -1;
    if (index < 0) return;
    leave(end);
    this.#peers[node]?.splice(index, 1);
    this.#ends[node]?.splice(index, 1);
  }

  /**
   * Removes all ends of a node that dies, and returns them in the order in which they were made.
   */
  removeAll(node: PeerId): readonly LinkEnd[] {
    const ends = this.#ends[node] ?? [];
    for (const end of ends) {
      leave(end);
      end.died = true;
    }
    this.#peers[node] = undefined;
    this.#ends[node] = undefined;
    return ends;
  }
}

function leave(end: LinkEnd): void {
  end.up = false;
  end.gone = true;
  if (end.other?.other === end) end.other.isPeerUp = false;
}
