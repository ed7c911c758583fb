/**
 * The links that sessions use, within the limits on links.
 *
 *     want ──there is room──▶ dialed ──▶ used ──idle for a minute, or its place is needed──▶ closed
 *       └───there is none──▶ waits for its turn
 *
 * Closing a link loses no message. So an idle link can be closed at once, and a busy one after its
 * time slice.
 * @module
 */
import { earlier, later, NEVER } from "../../kernel/index.ts";
import type { Instant, PeerId, Peers } from "../../kernel/index.ts";
import type { Links } from "../links.ts";
import type { NodeCall } from "../node-call.ts";
import { isExpecting } from "./session.ts";
import type { Session } from "./session.ts";

/** The holder id of the sessions. Tenants use their index. */
export const SESSIONS = -2;

/**
 * A link that has carried nothing for this time is closed, unless something is expected. Longer
 * saves dials, and keeps more sockets open.
 */
export const IDLE_MS = 60_000;
/**
 * How long a busy link stays open while others wait. Enough for a dial and some round trips between
 * continents.
 */
const TIME_SLICE_MS = 1500;

/** How much a session needs its link, least first. `pinned` is never closed. */
const NEED = { none: 0, expecting: 1, busy: 2, pinned: 3 } as const;

export function needOf(session: Session | undefined): number {
  if (session === undefined) return NEED.none;
  const isBusy = !session.queue.isEmpty || session.search !== undefined;
  if (!isBusy && !isExpecting(session)) return NEED.none;
  if (session.isLegacy) return NEED.pinned;
  return isBusy ? NEED.busy : NEED.expecting;
}

export interface PoolUser {
  needOf(peer: PeerId): number;
  /** The link is about to be closed. */
  closing(peer: PeerId): void;
}

interface UsedLink {
  /** Whether it was dialed for sessions, and counts against their limit. */
  isHeld: boolean;
  /** When it was dialed, and then when it came up. */
  since: Instant;
  usedAt: Instant;
  /** It counts as busy until then, because it carries relayed frames. */
  relaysUntil: number;
}

export interface SavedLinkPool {
  readonly used: readonly (readonly [PeerId, Readonly<UsedLink>])[];
  readonly waiting: readonly PeerId[];
  readonly deadline: Instant;
}

export class LinkPool {
  /** When the next time slice ends, if a peer waits for a link. */
  deadline: Instant = NEVER;
  readonly #maxHeld: number;
  readonly #peers: Peers;
  readonly #links: Links;
  readonly #user: PoolUser;
  readonly #call: NodeCall;
  /** Each peer in here is retained once. */
  readonly #used = new Map<PeerId, UsedLink>();
  readonly #waiting = new Set<PeerId>();
  #held = 0;

  constructor(maxHeld: number, peers: Peers, links: Links, user: PoolUser, call: NodeCall) {
    this.#maxHeld = maxHeld;
    this.#peers = peers;
    this.#links = links;
    this.#user = user;
    this.#call = call;
  }

  get isEmpty(): boolean {
    return this.#used.size === 0;
  }

  /** Whether the link to this peer has not been dialed for lack of room. */
  isWaiting(peer: PeerId): boolean {
    return this.#waiting.has(peer);
  }

  /** Asks for a link. `serve` dials it. */
  want(peer: PeerId): void {
    if (this.#links.isUp(peer) || this.#used.has(peer) || this.#waiting.has(peer)) return;
    this.#peers.retain(peer);
    this.#waiting.add(peer);
  }

  /** A link that is up has carried a frame. */
  touch(peer: PeerId, isRelayed: boolean): void {
    const link = this.#used.get(peer) ?? this.#add(peer);
    link.usedAt = this.#call.now;
    if (isRelayed) link.relaysUntil = link.usedAt + TIME_SLICE_MS;
  }

  /** Keeps a link open after the tenant that dialed it has released it. */
  keep(peer: PeerId): void {
    this.touch(peer, false);
    this.#links.keep(SESSIONS, peer);
  }

  linkUp(peer: PeerId): void {
    this.#stopWaiting(peer);
    const link = this.#used.get(peer);
    if (link === undefined) return;
    link.since = link.usedAt = this.#call.now;
    // The peer's dial has won.
    if (!this.#links.isDialed(peer)) this.#setHeld(link, false);
  }

  /** The link has ended, or did not come up. */
  linkDown(peer: PeerId): void {
    const link = this.#used.get(peer);
    if (link === undefined) return;
    this.#setHeld(link, false);
    this.#used.delete(peer);
    this.#peers.release(peer);
  }

  /** No session needs the link any more. */
  forget(peer: PeerId): void {
    this.#stopWaiting(peer);
    if (this.#used.has(peer)) this.#links.release(SESSIONS, peer, this.#call);
    this.linkDown(peer);
  }

  /** Dials the waiting peers, and closes other links for them if needed. */
  serve(): void {
    this.deadline = NEVER;
    if (this.#waiting.size === 0) return;
    for (const peer of this.#waiting) {
      if (this.#held >= this.#maxHeld && !this.#closeOne(true)) return;
      if (this.#links.isFull && this.#links.size > 0 && !this.#closeOne(false)) return;
      this.#setHeld(this.#used.get(peer) ?? this.#add(peer), true);
      this.#stopWaiting(peer);
      this.#links.hold(SESSIONS, peer, this.#call);
    }
  }

  /** Closes one link, because the node has reached `maxLinks`. */
  makeRoom(): void {
    this.#closeOne(false);
  }

  closeIdle(): void {
    for (const [peer, { usedAt }] of this.#used) {
      const isIdle = later(usedAt, IDLE_MS) <= this.#call.now;
      if (isIdle && this.#user.needOf(peer) === NEED.none) this.#close(peer, false);
    }
  }

  save(): SavedLinkPool {
    const used = Array.from(this.#used, ([peer, link]) => [peer, { ...link }] as const);
    return { used, waiting: [...this.#waiting], deadline: this.deadline };
  }

  restore({ used, waiting, deadline }: SavedLinkPool): void {
    for (const [peer, link] of used) this.#used.set(peer, { ...link });
    for (const peer of waiting) this.#waiting.add(peer);
    this.#held = used.filter(([, link]) => link.isHeld).length;
    this.deadline = deadline;
  }

  #add(peer: PeerId): UsedLink {
    const { now } = this.#call;
    const link = { isHeld: false, since: now, usedAt: now, relaysUntil: -Infinity };
    this.#peers.retain(peer);
    this.#used.set(peer, link);
    return link;
  }

  #setHeld(link: UsedLink, isHeld: boolean): void {
    this.#held += Number(isHeld) - Number(link.isHeld);
    link.isHeld = isHeld;
  }

  #stopWaiting(peer: PeerId): void {
    if (this.#waiting.delete(peer)) this.#peers.release(peer);
  }

  /**
   * Closes the least needed link. With `isOfHeld`, it must be one that was dialed for sessions;
   * otherwise any that only sessions use.
   */
  #closeOne(isOfHeld: boolean): boolean {
    const { now } = this.#call;
    let best: { peer: PeerId; need: number; usedAt: Instant } | undefined;
    let soonest = NEVER;
    for (const [peer, link] of this.#used) {
      if (isOfHeld ? !link.isHeld : !this.#links.isOnlyFor(SESSIONS, peer)) continue;
      const isBusy = link.relaysUntil > now || !this.#links.isUp(peer);
      const need = Math.max(this.#user.needOf(peer), isBusy ? NEED.busy : NEED.none);
      const sliceEndsAt = later(link.since, TIME_SLICE_MS);
      if (need === NEED.pinned) continue;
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
      this.#user.closing(peer);
      links.close(peer, this.#call);
    } else if (isPlaceNeeded || links.isDialed(peer)) links.release(SESSIONS, peer, this.#call);
    else return;
    this.linkDown(peer);
  }
}
