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
  DATA,
  DROPPED,
  FORWARDED,
  SESSION_HEADER_BYTES,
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
  /** By receiver and sender: the latest frame without data that waits for the receiver's link. */
  readonly #waiting = new Map<PeerId, Map<PeerId, Uint8Array>>();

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
    if (this.#links.isUp(to)) return this.#pass(from, to, frame);
    if (frame[1] === DATA || frame.length > SESSION_HEADER_BYTES)
      return this.#send(from, DROPPED, name);
    const waiting = this.#waiting.get(to) ?? new Map<PeerId, Uint8Array>();
    this.#waiting.set(to, waiting.set(from, frame.slice()));
    this.#pool.want(to);
  }

  /** The link to a peer is up, or will not come. */
  linkChanged(to: PeerId): void {
    const waiting = this.#waiting.get(to);
    this.#waiting.delete(to);
    for (const [from, frame] of waiting ?? []) {
      if (this.#links.isUp(from)) this.#pass(from, to, frame);
    }
  }

  save(): SavedForwarder {
    return Array.from(this.#waiting, ([to, waiting]) => [to, new Map(waiting)]);
  }

  restore(saved: SavedForwarder): void {
    for (const [to, waiting] of saved) this.#waiting.set(to, new Map(waiting));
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
