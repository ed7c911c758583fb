/**
 * Manages the links that sessions use, within the limits on the number of links, and writes the
 * sessions' frames to them.
 *
 *     want ──a slot is free──▶ dialed ──▶ used ──idle for a minute, or slot needed──▶ closed
 *       └────no slot is free─▶ waits for its turn
 *
 * Closing a link loses no messages. An idle link can therefore be closed immediately, and a busy
 * link after its time slice.
 * @module
 */
import {
  earlier,
  later,
  LazyMap,
  LazySet,
  MINUTE_MS,
  NEVER,
  ROUND_TRIP_MS,
} from "../../kernel/index.ts";
import type { Instant, PeerId, Peers } from "../../kernel/index.ts";
import { frameOf } from "../frames.ts";
import type { Links } from "../links.ts";
import type { NodeCall } from "../node-call.ts";
import { isExpecting } from "./session.ts";
import type { Session } from "./session.ts";
import { FORWARD, frameSize, relayHeader, REST, SESSION_HEADER_BYTES } from "./wire.ts";
import { SESSION_PING, writeFrame } from "./wire.ts";
import type { Header, Piece } from "./wire.ts";

/** The ID under which the sessions hold references to links. Tenants use their index as the ID. */
export const SESSIONS = -2;

/**
 * A link that has carried nothing for this long is closed, unless a tenant expects a message on it.
 * A longer time would save dials but keep more sockets open.
 */
export const IDLE_MS: number = MINUTE_MS;
/**
 * How long a busy link stays open while other peers wait for a link. The time is enough for a dial
 * and several intercontinental round trips.
 */
const TIME_SLICE_MS = 6 * ROUND_TRIP_MS;

/** How much a session needs its link, in ascending order. */
const NEED = { none: 0, expecting: 1, busy: 2 } as const;

function needOf(session: Session | undefined): number {
  if (session === undefined) return NEED.none;
  const isBusy = !session.queue.isEmpty || session.search !== undefined;
  if (!isBusy && !isExpecting(session)) return NEED.none;
  return isBusy ? NEED.busy : NEED.expecting;
}

interface UsedLink {
  /** Whether the link was dialed for sessions and therefore counts against their limit. */
  isHeld: boolean;
  /** When the link came up or, until then, when it was dialed. */
  since: Instant;
  usedAt: Instant;
  /** The time until which the link counts as busy because it carries relayed frames. */
  relaysUntil: number;
}

const NO_PIECES: readonly Piece[] = [];

export class LinkPool {
  /** When the next time slice ends, if a peer waits for a link. */
  deadline: Instant = NEVER;
  readonly #maxHeld: number;
  readonly #peers: Peers;
  readonly #links: Links;
  readonly #call: NodeCall;
  private readonly sessions: ReadonlyMap<PeerId, Session>;
  /** The links in use. Each peer in this map is retained once in the peer table. */
  private readonly used = new LazyMap<PeerId, UsedLink>();
  private readonly waiting = new LazySet<PeerId>();
  private held = 0;

  constructor(
    maxHeld: number,
    peers: Peers,
    links: Links,
    sessions: ReadonlyMap<PeerId, Session>,
    call: NodeCall,
  ) {
    this.#maxHeld = maxHeld;
    this.#peers = peers;
    this.#links = links;
    this.sessions = sessions;
    this.#call = call;
  }

  get isEmpty(): boolean {
    return this.used.size === 0;
  }

  /** Whether this peer is waiting for its link to be dialed because no slot is free. */
  isWaiting(peer: PeerId): boolean {
    return this.waiting.has(peer);
  }

  /** Requests a link to a peer. The link is dialed later, by `serve`. */
  want(peer: PeerId): void {
    if (this.#links.isUp(peer) || this.used.has(peer) || this.waiting.has(peer)) return;
    this.#peers.retain(peer);
    this.waiting.add(peer);
  }

  /** Records that a link has carried a frame. The link must be up. */
  touch(peer: PeerId, isRelayed: boolean): void {
    const link = this.used.get(peer) ?? this.#add(peer);
    link.usedAt = this.#call.now;
    if (isRelayed) link.relaysUntil = link.usedAt + TIME_SLICE_MS;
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

  /** Sends a frame with the given header, or does nothing if the route's link is not up. */
  sendAs(peer: PeerId, route: PeerId, header: Header, pieces: readonly Piece[] = NO_PIECES): void {
    if (!this.#links.isUp(route)) return;
    const relayed = route === peer ? undefined : relayHeader(FORWARD, this.#peers.nameOf(peer));
    const start = relayed?.length ?? 0;
    const framed = frameOf(start + frameSize(pieces), (target, at) => {
      if (relayed !== undefined) target.set(relayed, at);
      writeFrame(header, pieces, target, at + start);
    });
    this.touch(route, relayed !== undefined);
    const hasData = pieces.length > 0;
    this.#links.sendFramed(route, framed, hasData, !hasData && header.kind !== SESSION_PING);
  }

  linkUp(peer: PeerId): void {
    this.#stopWaiting(peer);
    const link = this.used.get(peer);
    if (link === undefined) return;
    link.since = link.usedAt = this.#call.now;
    // Both nodes dialed and the peer's dial won, so the link does not count against the limit.
    if (!this.#links.isDialed(peer)) this.#setHeld(link, false);
  }

  /** The link has ended, or did not come up. */
  linkDown(peer: PeerId): void {
    const link = this.used.get(peer);
    if (link === undefined) return;
    this.#setHeld(link, false);
    this.used.delete(peer);
    this.#peers.release(peer);
  }

  /** Releases the link to a peer, because no session needs it any more. */
  forget(peer: PeerId): void {
    this.#stopWaiting(peer);
    if (this.used.has(peer)) this.#links.release(SESSIONS, peer);
    this.linkDown(peer);
  }

  /** Dials the waiting peers, and closes other links for them if needed. */
  serve(): void {
    this.deadline = NEVER;
    if (this.waiting.size === 0) return;
    for (const peer of this.waiting) {
      if (this.held >= this.#maxHeld && !this.#closeOne(true)) return;
      if (this.#links.isFull && this.#links.size > 0 && !this.#closeOne(false)) return;
      this.#setHeld(this.used.get(peer) ?? this.#add(peer), true);
      this.#stopWaiting(peer);
      this.#links.hold(SESSIONS, peer);
    }
  }

  /** Closes one link, because the node has reached `maxLinks`. */
  freeCapacity(): void {
    this.#closeOne(false);
  }

  closeIdle(): void {
    for (const [peer, { usedAt }] of this.used) {
      const isIdle = later(usedAt, IDLE_MS) <= this.#call.now;
      if (isIdle && needOf(this.sessions.get(peer)) === NEED.none) this.#close(peer, false);
    }
  }

  #add(peer: PeerId): UsedLink {
    const { now } = this.#call;
    const link = { isHeld: false, since: now, usedAt: now, relaysUntil: -Infinity };
    this.#peers.retain(peer);
    this.used.set(peer, link);
    return link;
  }

  #setHeld(link: UsedLink, isHeld: boolean): void {
    this.held += Number(isHeld) - Number(link.isHeld);
    link.isHeld = isHeld;
  }

  #stopWaiting(peer: PeerId): void {
    if (this.waiting.delete(peer)) this.#peers.release(peer);
  }

  /**
   * Closes the least needed link. If `isOfHeld` is set, only links that were dialed for sessions
   * are considered. Otherwise, all links that only sessions use are considered.
   */
  #closeOne(isOfHeld: boolean): boolean {
    const { now } = this.#call;
    let best: { peer: PeerId; need: number; usedAt: Instant } | undefined;
    let soonest = NEVER;
    for (const [peer, link] of this.used) {
      if (isOfHeld ? !link.isHeld : !this.#links.isOnlyFor(SESSIONS, peer)) continue;
      const isBusy = link.relaysUntil > now || !this.#links.isUp(peer);
      const need = Math.max(needOf(this.sessions.get(peer)), isBusy ? NEED.busy : NEED.none);
      const sliceEndsAt = later(link.since, TIME_SLICE_MS);
      if (need === NEED.busy && sliceEndsAt > now) soonest = earlier(soonest, sliceEndsAt);
      else if (!best || need < best.need || (need === best.need && link.usedAt < best.usedAt)) {
        best = { peer, need, usedAt: link.usedAt };
      }
    }
    if (best === undefined) this.deadline = soonest;
    else this.#close(best.peer, !isOfHeld);
    return best !== undefined;
  }

  /** A link that the peer has dialed is closed only if its slot is needed. */
  #close(peer: PeerId, isPlaceNeeded: boolean): void {
    const links = this.#links;
    if (links.isOnlyFor(SESSIONS, peer) && (isPlaceNeeded || links.isDialed(peer))) {
      this.#announceClose(peer);
      links.close(peer);
    } else if (isPlaceNeeded || links.isDialed(peer)) links.release(SESSIONS, peer);
    else return;
    this.linkDown(peer);
  }

  #announceClose(peer: PeerId): void {
    const session = this.sessions.get(peer);
    if (session === undefined || session.otherId === 0) return;
    session.isClosedOnPurpose = true;
    this.send(session, peer, REST);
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
