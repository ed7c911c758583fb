/**
 * The ends of the links in a crowd. Each node has only a few ends, so a lookup is a linear search.
 *
 *     node 7   peers [12, 3, 40]     the array that is searched
 *              ends  [  ■, ■,  ■]    each end refers to the opposite end, once both sides are up
 *
 * A message in flight refers to the end that sent it, so its receiver needs no search.
 * @module
 */
import type { PeerId } from "../../../hearsay/src/core/kernel/index.ts";

/** One side of a link. */
export class LinkEnd {
  /** The node at the other side. */
  readonly peer: PeerId;
  /**
   * Whether this side dialed. The dialing side closes the link when none of its tenants uses the
   * link.
   */
  readonly dialed: boolean;
  up = false;
  /** Whether the other side is up and accepts messages. */
  isPeerUp = false;
  /** Whether this end has been removed, because this side closed the link or its node died. */
  gone = false;
  /** Whether the node of this end has died. The other side learns of the death later. */
  died = false;
  /** The tenants that use the link, with one bit for each tenant. */
  userBits = 0;
  /**
   * The arrival time of the last message sent from this end. The next message must not overtake
   * that message.
   */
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

  /** Removes all ends of a node that dies, and returns them in the order of their creation. */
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
