/**
 * The relay forwards frames between two members whose direct link is broken.
 *
 *     a ── forward to b ──▶ this node ── forwarded from a ──▶ b
 *       ◀── unreachable, dropped ──┘
 *
 * A relay stores no data and may drop any frame, because the two ends retransmit. It dials only
 * members.
 * @module
 */
import { LazyMap, NO_PEER } from "../../kernel/index.ts";
import type { PeerId, Peers } from "../../kernel/index.ts";
import { frameOf } from "../frames.ts";
import type { Links } from "../links.ts";
import type { LinkPool } from "./link-pool.ts";
import { DROPPED, FORWARDED, relayHeader, SESSION_HEADER_BYTES, SESSION_PING } from "./wire.ts";
import { UNREACHABLE } from "./wire.ts";

const NO_FRAME = new Uint8Array(0);
/**
 * The maximum number of concurrent connection attempts on behalf of other members. During a
 * partition these attempts hang, and without a limit each node would dial every unreachable member.
 */
const MAX_RELAY_DIALS = 8;

export class Forwarder {
  readonly #peers: Peers;
  readonly #links: Links;
  readonly #pool: LinkPool;
  /** For each receiver, a map from each of its senders to that sender's latest unanswered ping. */
  private readonly senders = new LazyMap<PeerId, Map<PeerId, Uint8Array | undefined>>();

  constructor(peers: Peers, links: Links, pool: LinkPool) {
    this.#peers = peers;
    this.#links = links;
    this.#pool = pool;
  }

  /**
   * Forwards a frame to the member called `name`. `to` is that member's ID, or `NO_PEER` if there
   * is no such member.
   */
  forward(from: PeerId, name: string, to: PeerId, frame: Uint8Array): void {
    this.#pool.touch(from, true);
    if (to === NO_PEER || to === from) return this.#send(from, UNREACHABLE, name);
    const answered = this.senders.get(from);
    if (answered?.has(to) === true) answered.set(to, undefined);
    const isPing = frame[1] === SESSION_PING && frame.length === SESSION_HEADER_BYTES;
    const isReachable = this.#links.isUp(to) || (isPing && this.#mayDial(to));
    if (!isReachable) return this.#send(from, DROPPED, name);
    const senders = this.senders.get(to) ?? new Map<PeerId, Uint8Array | undefined>();
    this.senders.set(to, senders.set(from, isPing ? frame.slice() : senders.get(from)));
    if (this.#links.isUp(to)) this.#pass(from, to, frame);
    else this.#pool.want(to);
  }

  /**
   * Called when the link to a peer has ended, perhaps because the peer crashed. Senders are sent
   * `dropped`, except those with an unanswered ping. For these senders, a new dial determines
   * whether the peer is alive.
   */
  linkEnded(to: PeerId): void {
    for (const others of this.senders.values()) others.delete(to);
    const senders = this.senders.get(to);
    for (const [from, ping] of senders ?? []) {
      if (ping !== undefined) continue;
      senders?.delete(from);
      this.#send(from, DROPPED, this.#peers.nameOf(to));
    }
    if (senders !== undefined && senders.size > 0) this.#pool.want(to);
    else this.senders.delete(to);
  }

  /** The dial to a peer has succeeded or failed. */
  linkDecided(to: PeerId): void {
    const senders = this.senders.get(to);
    for (const [from, ping] of senders ?? []) {
      senders?.set(from, undefined);
      if (ping !== undefined) this.#pass(from, to, ping);
    }
    if (!this.#links.isUp(to)) this.senders.delete(to);
  }

  /** The peer was declared dead. */
  forget(to: PeerId): void {
    this.senders.delete(to);
  }

  #mayDial(to: PeerId): boolean {
    if (this.senders.has(to)) return true;
    let dials = 0;
    for (const peer of this.senders.keys()) if (!this.#links.isUp(peer)) dials++;
    return dials < MAX_RELAY_DIALS;
  }

  #pass(from: PeerId, to: PeerId, frame: Uint8Array): void {
    if (!this.#links.isUp(from)) return;
    if (this.#links.isUp(to)) this.#send(to, FORWARDED, this.#peers.nameOf(from), frame);
    else this.#send(from, UNREACHABLE, this.#peers.nameOf(to));
  }

  #send(peer: PeerId, kind: number, name: string, frame: Uint8Array = NO_FRAME): void {
    if (!this.#links.isUp(peer)) return;
    const header = relayHeader(kind, name);
    const framed = frameOf(header.length + frame.length, (target, at) => {
      target.set(header, at);
      target.set(frame, at + header.length);
    });
    this.#pool.touch(peer, true);
    this.#links.sendFramed(peer, framed, false);
  }
}
