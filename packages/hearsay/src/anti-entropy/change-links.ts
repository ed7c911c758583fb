/**
 * Links for changes: what is too large for a packet, or one of many at once, takes a kept stream to the peer.
 *
 *     first one ──▶ datagram, or a stream of its own         the link is dialed meanwhile
 *     next ones ──▶ link                                     many in one write, and none is lost in a full buffer
 *
 * A link that has carried nothing for a while is given up.
 * @module
 */
import type { PeerId, TenantEffects } from "../kernel/index.ts";
import type { AntiEntropyMessage } from "./wire.ts";

type Effects = TenantEffects<AntiEntropyMessage>;

interface ChangeLink {
  isUp: boolean;
  /** Whether it was asked for in this round. */
  isAsked: boolean;
  /** Rounds in which it has carried nothing. */
  idleRounds: number;
}

export type SavedChangeLinks = readonly (readonly [peer: PeerId, link: ChangeLink])[];

/** Links that a node keeps for changes. Other peers get theirs as before. */
const MAX_CHANGE_LINKS = 16;
/** Rounds without a change after which a link is given up. */
const IDLE_ROUNDS = 60;

export class ChangeLinks {
  readonly #links = new Map<PeerId, ChangeLink>();

  /** Sends on the link to a peer; false if it is not up. */
  send(peer: PeerId, message: AntiEntropyMessage, effects: Effects): boolean {
    const link = this.#links.get(peer) ?? this.#newLink(peer);
    if (link === undefined) return false;
    link.idleRounds = 0;
    if (link.isUp) effects.sendLinked(peer, message);
    else if (!link.isAsked) {
      link.isAsked = true;
      effects.link(peer);
    }
    return link.isUp;
  }

  /** The link to a peer is up, or is down. */
  changed(peer: PeerId, isUp: boolean): void {
    const link = this.#links.get(peer);
    if (link !== undefined) link.isUp = isUp;
  }

  /** A new round. */
  renew(effects: Effects): void {
    for (const [peer, link] of this.#links) {
      link.isAsked = false;
      if (++link.idleRounds <= IDLE_ROUNDS) continue;
      this.#links.delete(peer);
      effects.unlink(peer);
    }
  }

  save(): SavedChangeLinks {
    return Array.from(this.#links, ([peer, link]) => [peer, { ...link }]);
  }

  restore(saved: SavedChangeLinks): void {
    for (const [peer, link] of saved) this.#links.set(peer, { ...link });
  }

  #newLink(peer: PeerId): ChangeLink | undefined {
    if (this.#links.size >= MAX_CHANGE_LINKS) return undefined;
    const link = { isUp: false, isAsked: false, idleRounds: 0 };
    this.#links.set(peer, link);
    return link;
  }
}
