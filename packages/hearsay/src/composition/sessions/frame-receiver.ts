/**
 * Reads the frames of sessions: finds their session, drops duplicates, and acknowledges the rest.
 *
 * Each end of a session has a random id, and accepts only frames that name it. A new process, or a
 * node that has ended the session, answers `reset`. So no piece is delivered twice. Data is sent
 * only when both ids are known.
 * @see RFC 9293, 3.5.1, half-open connections
 * @module
 */
import { earlier, later, NEVER, NO_PEER } from "../../kernel/index.ts";
import type { Instant, PeerId, SessionEnd } from "../../kernel/index.ts";
import type { NodeCall } from "../node-call.ts";
import type { FrameSender } from "./frame-sender.ts";
import type { Reassembly } from "./reassembly.ts";
import type { Routes } from "./routes.ts";
import { BOOKKEEPING_BYTES } from "./send-queue.ts";
import { isRelayed } from "./session.ts";
import type { Session } from "./session.ts";
import type { Quotas } from "./quotas.ts";
import {
  DATA,
  SESSION_PING,
  SESSION_PONG,
  readHeader,
  readPieces,
  RESET,
  REST,
  unwrap,
} from "./wire.ts";
import type { Header } from "./wire.ts";

/**
 * Delayed acknowledgements: one waits so long for data to piggyback on, unless so many bytes have
 * arrived. A `flush` gets one at once. A tenth of `STALL_MS`, and an eighth of `WINDOW_BYTES`, so
 * that the sender never waits for it.
 */
const ACK_DELAY_MS = 100;
const ACK_BYTES: number = 128 << 10;

export interface ReceiverParts {
  readonly sessions: ReadonlyMap<PeerId, Session>;
  readonly sender: FrameSender;
  readonly routes: Routes;
  readonly quotas: Quotas;
  readonly reassembly: Reassembly;
  readonly call: NodeCall;
  /** Begins a session, unless the limit is reached. */
  accept(peer: PeerId): Session | undefined;
  wake(session: Session): void;
  end(session: Session, reason: SessionEnd): void;
  /** Hands a whole message to its tenant. */
  deliver(peer: PeerId, message: Uint8Array): void;
}

export interface SavedReceiver {
  readonly delayedAcks: readonly PeerId[];
  readonly deadline: Instant;
}

export class FrameReceiver {
  deadline: Instant = NEVER;
  readonly #parts: ReceiverParts;
  /** Peers with a delayed acknowledgement. */
  readonly #delayedAcks = new Set<PeerId>();

  constructor(parts: ReceiverParts) {
    this.#parts = parts;
  }

  /** @throws DecodeError */
  receive(peer: PeerId, route: PeerId, frame: Uint8Array): void {
    const { routes, sender } = this.#parts;
    const header = readHeader(frame);
    const { kind, to, count } = header;
    const session = this.#sessionOf(peer, route, header);
    if (session === undefined) return;
    if (kind === RESET) return this.#parts.end(session, "replaced");
    session.isClosedOnPurpose = kind === REST;
    if (to !== 0) this.#onAcknowledged(session, route, header.received);
    const isWorking = route === peer && to !== 0 && kind !== REST;
    if (isWorking && session.route === NO_PEER) routes.take(session, route);
    if (kind === DATA) this.#onData(session, route, count, frame);
    else if (kind === SESSION_PING) sender.send(session, route, SESSION_PONG, count);
    else if (kind === SESSION_PONG) {
      const { acknowledged } = session.queue;
      routes.pong(session, route, unwrap(count, acknowledged) > acknowledged);
    }
  }

  /** Sends the delayed acknowledgements. */
  timeout(): void {
    this.deadline = NEVER;
    for (const peer of this.#delayedAcks) {
      const session = this.#parts.sessions.get(peer);
      if (session !== undefined && session.unackedBytes > 0) this.#acknowledge(session);
    }
    this.#delayedAcks.clear();
  }

  save(): SavedReceiver {
    return { delayedAcks: [...this.#delayedAcks], deadline: this.deadline };
  }

  restore({ delayedAcks, deadline }: SavedReceiver): void {
    for (const peer of delayedAcks) this.#delayedAcks.add(peer);
    this.deadline = deadline;
  }

  /** The session of a frame. If there is none, the sender gets `reset` or a ping. */
  #sessionOf(peer: PeerId, route: PeerId, { kind, from, to }: Header): Session | undefined {
    const { sessions, sender, accept } = this.#parts;
    const isOpening = to === 0 && kind === SESSION_PING;
    const session = sessions.get(peer) ?? (isOpening ? accept(peer) : undefined);
    if (session !== undefined && (to === session.id || isOpening)) {
      if (session.otherId === 0 && kind !== RESET) session.otherId = from;
      if (session.otherId === from) return session;
    }
    if (kind === RESET) return undefined;
    if (to !== 0) sender.sendAs(peer, route, { kind: RESET, from: to, to: from, ...NO_COUNTS });
    // An opening frame may be stale, so it ends no session: the answer to this ping decides. After
    // a reset, the peer can accept this node's session.
    if (session && (isOpening || session.otherId === 0)) {
      sender.send(session, route, SESSION_PING, session.queue.acknowledged);
    }
    return undefined;
  }

  #onAcknowledged(session: Session, route: PeerId, received: number): void {
    const { queue } = session;
    const count = unwrap(received, queue.acknowledged);
    if (count <= queue.acknowledged) return;
    const pieces = queue.acknowledge(count);
    this.#parts.routes.progress(session, route);
    if (!queue.isEmpty) this.#parts.wake(session);
    for (const piece of pieces) this.#parts.quotas.settle(session, piece);
  }

  #onData(session: Session, route: PeerId, first: number, frame: Uint8Array): void {
    const { reassembly, routes, call, deliver } = this.#parts;
    const pieces = readPieces(frame);
    if (pieces.length === 0) return;
    const repeats = session.received - unwrap(first, session.received);
    if (repeats < 0) return call.drop("pieceAfterGap");
    const { peer } = session;
    // The peer has switched to a relay, because the direct link is broken.
    const isNewRelay = route !== peer && repeats < pieces.length && !isRelayed(session);
    if (isNewRelay) routes.take(session, route);
    session.usedAt = call.now;
    session.ackRoute = route;
    session.unackedBytes += BOOKKEEPING_BYTES * pieces.length + frame.length;
    for (const piece of repeats === 0 ? pieces : pieces.slice(repeats)) {
      session.received++;
      if (piece.bytes.length === 0) session.unackedBytes += ACK_BYTES;
      const message = piece.bytes.length === 0 ? undefined : reassembly.add(peer, piece);
      if (message !== undefined) deliver(peer, message);
    }
    if (reassembly.isFull) {
      call.drop("tooManyParts");
      return this.#parts.end(session, "overLimit");
    }
    if (session.unackedBytes >= ACK_BYTES) return this.#acknowledge(session);
    this.#delayedAcks.add(peer);
    this.deadline = earlier(this.deadline, later(call.now, ACK_DELAY_MS));
  }

  #acknowledge(session: Session): void {
    this.#parts.sender.send(session, session.ackRoute, DATA);
  }
}

const NO_COUNTS = { received: 0, count: 0 };
