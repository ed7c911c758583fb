/**
 * Passes on the frames of two members whose own link is broken.
 *
 *     a ── forward to b ──▶ this node ── forwarded from a ──▶ b
 *       ◀── unreachable, dropped ──┘
 *
 * A relay keeps no state of their session, and may drop any frame: the two ends send again. It dials only members.
 * @module
 */
import { NO_PEER } from "../../kernel/index.ts";
import type { PeerId, Peers } from "../../kernel/index.ts";
import { frameOf } from "../frames.ts";
import type { Links } from "../links.ts";
import type { Turn } from "../turn.ts";
import type { LinkPool } from "./link-pool.ts";
import {
  DROPPED,
  FORWARDED,
  SESSION_HEADER_BYTES,
  SESSION_PING,
  relayHeader,
  UNREACHABLE,
} from "./wire.ts";

const NO_FRAME = new Uint8Array(0);

export type SavedForwarder = readonly (readonly [PeerId, ReadonlyMap<PeerId, Uint8Array>])[];

export class Forwarder {
  readonly #peers: Peers;
  readonly #links: Links;
  readonly #pool: LinkPool;
  readonly #turn: Turn;
  /** By receiver and sender: the latest ping, until it is answered or the receiver's link has changed. */
  readonly #pings = new Map<PeerId, Map<PeerId, Uint8Array>>();

  constructor(peers: Peers, links: Links, pool: LinkPool, turn: Turn) {
    this.#peers = peers;
    this.#links = links;
    this.#pool = pool;
    this.#turn = turn;
  }

  /** `to` is the peer with this name, or `NO_PEER`. */
  forward(from: PeerId, name: string, to: PeerId, frame: Uint8Array): void {
    this.#pool.touch(from, true);
    if (to === NO_PEER || to === from) return this.#send(from, UNREACHABLE, name);
    const answered = this.#pings.get(from);
    if (answered?.delete(to) === true && answered.size === 0) this.#pings.delete(from);
    const isPing = frame[1] === SESSION_PING && frame.length === SESSION_HEADER_BYTES;
    if (isPing) this.#pings.set(to, (this.#pings.get(to) ?? new Map()).set(from, frame.slice()));
    if (this.#links.isUp(to)) this.#pass(from, to, frame);
    else if (isPing) this.#pool.want(to);
    else this.#send(from, DROPPED, name);
  }

  /** The link to a peer has ended. Pings may have gone into it after the peer had crashed: a dial tells. */
  linkEnded(to: PeerId): void {
    if (this.#pings.has(to)) this.#pool.want(to);
  }

  /** The link to a peer is up, or will not come. */
  linkDecided(to: PeerId): void {
    const pings = this.#pings.get(to);
    this.#pings.delete(to);
    for (const [from, frame] of pings ?? []) {
      if (this.#links.isUp(from)) this.#pass(from, to, frame);
    }
  }

  /** The peer was declared dead. */
  forget(to: PeerId): void {
    this.#pings.delete(to);
  }

  save(): SavedForwarder {
    return Array.from(this.#pings, ([to, waiting]) => [to, new Map(waiting)]);
  }

  restore(saved: SavedForwarder): void {
    for (const [to, waiting] of saved) this.#pings.set(to, new Map(waiting));
  }

  #pass(from: PeerId, to: PeerId, frame: Uint8Array): void {
    if (this.#links.hasSessions(to)) this.#send(to, FORWARDED, this.#peers.nameOf(from), frame);
    else this.#send(from, UNREACHABLE, this.#peers.nameOf(to));
  }

  #send(peer: PeerId, kind: number, name: string, frame: Uint8Array = NO_FRAME): void {
    if (!this.#links.hasSessions(peer)) return;
    const header = relayHeader(kind, name);
    const framed = frameOf(header.length + frame.length, (target, at) => {
      target.set(header, at);
      target.set(frame, at + header.length);
    });
    this.#pool.touch(peer, true);
    this.#links.sendFramed(peer, framed, false, this.#turn);
  }
}
