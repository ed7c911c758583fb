/**
 * Writes the frames of sessions to a route: the peer's link, or that of a relay.
 * @module
 */
import type { PeerId, Peers } from "../../kernel/index.ts";
import { frameOf } from "../frames.ts";
import type { Links } from "../links.ts";
import type { NodeCall } from "../node-call.ts";
import type { LinkPool } from "./link-pool.ts";
import type { Session } from "./session.ts";
import {
  FORWARD,
  frameSize,
  relayHeader,
  SESSION_HEADER_BYTES,
  SESSION_PING,
  writeFrame,
} from "./wire.ts";
import type { Header, Piece } from "./wire.ts";

const NO_PIECES: readonly Piece[] = [];

export class FrameSender {
  readonly #peers: Peers;
  readonly #links: Links;
  readonly #pool: LinkPool;
  readonly #call: NodeCall;

  constructor(peers: Peers, links: Links, pool: LinkPool, call: NodeCall) {
    this.#peers = peers;
    this.#links = links;
    this.#pool = pool;
    this.#call = call;
  }

  /** Sends a frame of a session. Every frame also acknowledges the received pieces. */
  send(
    session: Session,
    route: PeerId,
    kind: number,
    count = 0,
    pieces: readonly Piece[] = NO_PIECES,
  ): void {
    if (route === session.ackRoute) session.unackedBytes = 0;
    this.sendAs(session.peer, route, headerOf(session, kind, count), pieces);
  }

  /** Nothing is sent if the link of the route is not up. */
  sendAs(peer: PeerId, route: PeerId, header: Header, pieces: readonly Piece[] = NO_PIECES): void {
    if (!this.#links.hasSessions(route)) return;
    const relayed = route === peer ? undefined : relayHeader(FORWARD, this.#peers.nameOf(peer));
    const start = relayed?.length ?? 0;
    const framed = frameOf(start + frameSize(pieces), (target, at) => {
      if (relayed !== undefined) target.set(relayed, at);
      writeFrame(header, pieces, target, at + start);
    });
    this.#pool.touch(route, relayed !== undefined);
    this.#links.writer.sendFramed(route, framed, pieces.length > 0, this.#call);
  }
}

export function openingPing(session: Session): Uint8Array {
  const frame = new Uint8Array(SESSION_HEADER_BYTES);
  writeFrame(headerOf(session, SESSION_PING, session.queue.acknowledged), NO_PIECES, frame, 0);
  return frame;
}

function headerOf({ id, otherId, received }: Session, kind: number, count: number): Header {
  return { kind, from: id, to: otherId, received, count };
}
