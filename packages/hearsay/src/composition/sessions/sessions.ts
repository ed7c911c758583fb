/**
 * Sessions: one reliable, ordered channel to each peer, for all tenants of a node. `kernel/session.ts` has their promises.
 *
 *     tenant ─ post ─▶ SendQueue ─▶ Routes: which link? ─▶ LinkPool ─▶ link ─▶ (Forwarder) ─▶ FrameReceiver ─▶ tenant
 *                         ▲                                                                  │
 *                         └────────────────────── acknowledgement ───────────────────────────┘
 *
 * Tenants and links can call at any time, so those calls only queue work. `settle` does it when the
 * node has handled its input.
 * @see docs/protocols/sessions.md, docs/decisions/0030-sessions-outlive-links.md
 * @module
 */
import { earlier, later, MAIN_FLOW, NEVER, NO_PEER } from "../../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers, SessionEnd, Tenant } from "../../kernel/index.ts";
import type { LinkInput, Links } from "../links.ts";
import type { NodeCall } from "../node-call.ts";
import { FrameSender, openingPing } from "./frame-sender.ts";
import { IDLE_MS, LinkPool, needOf, SESSIONS } from "./link-pool.ts";
import { isLegacyLink, LegacySessions } from "./peers-of-9fb040c.ts";
import { Reassembly } from "./reassembly.ts";
import { FrameReceiver } from "./frame-receiver.ts";
import { Forwarder } from "./forwarder.ts";
import { Routes } from "./routes.ts";
import type { BrokenLink } from "./routes.ts";
import type { SavedSessions } from "./saved-sessions.ts";
import { isRelayed, newSession, restoreSession, saveSession } from "./session.ts";
import type { Session } from "./session.ts";
import { Quotas } from "./quotas.ts";
import * as wire from "./wire.ts";

export interface SessionsParts {
  readonly tenants: readonly Tenant[];
  readonly peers: Peers;
  readonly links: Links;
  readonly call: NodeCall;
  readonly maxFrameBytes: number;
  /** Hands a whole message to its tenant. */
  readonly deliver: (peer: PeerId, message: Uint8Array) => void;
}

/** Bytes of a data frame: what Node.js reads from a socket at once. */
const FRAME_BYTES: number = 64 << 10;
/**
 * A link with so many unsent bytes gets no more pieces. Half of `HIGH_WATER_BYTES`, so that
 * sessions alone do not congest it.
 */
const LINK_BYTES: number = 128 << 10;
/**
 * Sessions beyond one for each member. Peers that want another get no answer (`tooManySessions`).
 * It bounds the memory that non-members can take.
 */
const MAX_NON_MEMBER_SESSIONS = 1024;
/**
 * Links that are dialed for sessions, unless a tenant sets a limit. Half of the default `maxLinks`,
 * which leaves room for links that peers dial.
 */
const DEFAULT_LINKS = 512;

export class Sessions {
  readonly #parts: SessionsParts;
  readonly #sessions = new Map<PeerId, Session>();
  /** Living members. Empty if no tenant uses sessions, which saves memory in large simulations. */
  readonly #members = new Set<PeerId>();
  readonly #isUsed: boolean;
  /** Bytes of the pieces in one frame. */
  readonly #room: number;
  readonly #pool: LinkPool;
  readonly #sender: FrameSender;
  readonly #quotas: Quotas;
  readonly #reassembly = new Reassembly();
  readonly #routes: Routes;
  readonly #receiver: FrameReceiver;
  readonly #forwarder: Forwarder;
  readonly #of9fb040c: LegacySessions;
  /** Work for `settle`. */
  readonly #deferred: (() => void)[] = [];
  readonly #due: Session[] = [];
  /** Sessions that wait for a link to drain. */
  readonly #blocked = new Set<Session>();
  #sweepAt: Instant = NEVER;

  constructor(parts: SessionsParts) {
    const { tenants, peers, links, call, deliver } = parts;
    const uses = tenants.flatMap(({ wire: { sessions } }) => sessions ?? []);
    const maxHeld = uses.find((use) => use.maxLinks !== undefined)?.maxLinks ?? DEFAULT_LINKS;
    const user = {
      needOf: (peer: PeerId) => needOf(this.#sessions.get(peer)),
      closing: (peer: PeerId) => this.#announceClose(peer),
    };
    const pool = new LinkPool(maxHeld, peers, links, user, call);
    const sender = new FrameSender(peers, links, pool, call);
    const quotas = new Quotas(tenants, call);
    const wake = (session: Session): void => this.#wake(session);
    const end = (session: Session, reason: SessionEnd): void => this.#end(session, reason);
    const shared = { sessions: this.#sessions, sender, call, wake, end };
    const routes = new Routes({ ...shared, peers, links, pool, members: this.#members });
    const accept = (peer: PeerId): Session | undefined => this.#accept(peer);
    const reassembly = this.#reassembly;
    this.#parts = parts;
    this.#isUsed = uses.length > 0;
    this.#room = Math.min(FRAME_BYTES, parts.maxFrameBytes) - wire.MAX_HEADER_BYTES;
    this.#pool = pool;
    this.#sender = sender;
    this.#quotas = quotas;
    this.#routes = routes;
    this.#receiver = new FrameReceiver({ ...shared, routes, quotas, reassembly, accept, deliver });
    this.#forwarder = new Forwarder(peers, links, pool, call);
    const hasRoom = (session: Session): boolean => this.#hasRoom(session, session.peer);
    this.#of9fb040c = new LegacySessions({ links, pool, quotas, routes, call, end, hasRoom });
  }

  get deadline(): Instant {
    const timers = earlier(this.#routes.deadline, this.#receiver.deadline);
    return earlier(timers, earlier(this.#pool.deadline, this.#sweepAt));
  }

  /** Living members, each of which may dial a link. */
  get members(): number {
    return this.#members.size;
  }

  brokenLinks(): BrokenLink[] {
    return this.#routes.brokenLinks();
  }

  /** Names of the peers that have not acknowledged everything. */
  unflushed(): string[] {
    const busy = [...this.#sessions.values()].filter(({ queue }) => !queue.isEmpty);
    return busy.map(({ peer }) => this.#parts.peers.nameOf(peer));
  }

  // Called by tenants.

  post(tenant: number, peer: PeerId, message: Uint8Array, flow: number, ticket: number): void {
    const session = this.#use(peer);
    session.queue.post(tenant, flow, ticket, message);
    if (this.#quotas.add(session, tenant, message.length)) return;
    this.#deferred.push(() => this.#end(session, "overLimit"));
  }

  recall(tenant: number, peer: PeerId, ticket: number): void {
    const session = this.#sessions.get(peer);
    if (session === undefined) return;
    const posted = session.queue.recall(tenant, MAIN_FLOW, ticket);
    this.#parts.call.deliverSession(tenant, { type: "recalled", peer, ticket, wasSent: !posted });
    if (posted !== undefined) this.#quotas.remove(session, tenant, posted.bytes.length, true);
  }

  flush(tenant: number, peer: PeerId, ticket: number): void {
    const session = this.#use(peer);
    this.#quotas.of(session, tenant);
    session.queue.flush(tenant, ticket);
  }

  expect(tenant: number, peer: PeerId, isExpected: boolean): void {
    const session = isExpected ? this.#use(peer) : this.#sessions.get(peer);
    if (session !== undefined) this.#quotas.of(session, tenant).isExpecting = isExpected;
  }

  isRelayed(peer: PeerId): boolean {
    const session = this.#sessions.get(peer);
    return session !== undefined && isRelayed(session);
  }

  hurry(peer: PeerId): void {
    if (this.#sessions.get(peer)?.queue.isEmpty !== false) return;
    this.#deferred.push(() => this.#routes.hurry(peer));
  }

  handleSignal(signal: NodeSignal): void {
    if (!this.#isUsed) return;
    const { peer } = signal;
    if (signal.type === "peerUp") this.#members.add(peer);
    if (signal.type !== "peerDown") return;
    this.#members.delete(peer);
    // A member that leaves finishes its work first.
    if (signal.reason !== "left") this.#deferred.push(() => this.#onDeath(peer));
  }

  // Called by links.

  /** A first ping, to go with the hello of a dial: it saves a round trip. */
  opening(peer: PeerId): Uint8Array | undefined {
    const session = this.#sessions.get(peer);
    return session && openingPing(session);
  }

  /** `wasUp` distinguishes a link that has ended from a dial that has failed. */
  handleLink(input: LinkInput, wasUp: boolean): void {
    if (this.#sessions.size === 0 && this.#pool.isEmpty) return;
    if (input.type === "linkUp") this.#pool.linkUp(input.peer);
    if (input.type === "linkDown") this.#pool.linkDown(input.peer);
    this.#deferred.push(() => this.#onLink(input, wasUp));
  }

  makeRoom(): void {
    this.#pool.makeRoom();
  }

  /** A frame of a session or of a relay has come on the link of this peer. @throws DecodeError */
  receive(link: PeerId, bytes: Uint8Array): void {
    if (this.#deferred.length > 0) this.#runDeferred();
    if (!this.#parts.links.hasSessions(link)) return this.#parts.call.drop("noLink");
    this.#pool.touch(link, false);
    if (bytes[0] === wire.SESSION_FRAME) return this.#receiver.receive(link, link, bytes);
    const { kind, name, frame } = wire.readRelayed(bytes);
    const peer = this.#routes.peerNamed(name);
    if (kind === wire.FORWARD) return this.#forwarder.forward(link, name, peer, frame);
    if (peer === NO_PEER || peer === link) return this.#parts.call.drop("stranger");
    if (kind === wire.FORWARDED) return this.#receiver.receive(peer, link, frame);
    const session = this.#sessions.get(peer);
    const isUnreachable = kind === wire.UNREACHABLE;
    if (session && (isUnreachable || session.route === link)) {
      this.#routes.relayFailed(session, link, isUnreachable);
    }
  }

  // Called by the node.

  timeout(): void {
    const { now } = this.#parts.call;
    if (this.#receiver.deadline <= now) this.#receiver.timeout();
    this.#routes.timeout();
    if (this.#sweepAt <= now) this.#sweep();
  }

  /**
   * Does the deferred work, and sends what can be sent.
   * @param mayWait another input follows at once
   */
  settle(mayWait: boolean): void {
    if (mayWait && this.#deferred.length === 0) return;
    do {
      while (this.#deferred.length + this.#due.length > 0) {
        this.#runDeferred();
        const session = this.#due.pop();
        if (session !== undefined) this.#advance(session);
      }
      this.#pool.serve();
    } while (this.#deferred.length + this.#due.length > 0);
    if (this.#sweepAt !== NEVER || (this.#sessions.size === 0 && this.#pool.isEmpty)) return;
    this.#sweepAt = later(this.#parts.call.now, IDLE_MS / 2);
  }

  save(): SavedSessions {
    return {
      sessions: Array.from(this.#sessions.values(), saveSession),
      members: [...this.#members],
      due: this.#due.map(({ peer }) => peer),
      blocked: Array.from(this.#blocked, ({ peer }) => peer),
      sweepAt: this.#sweepAt,
      pool: this.#pool.save(),
      reassembly: this.#reassembly.save(),
      routes: this.#routes.save(),
      receiver: this.#receiver.save(),
      forwarder: this.#forwarder.save(),
    };
  }

  restore(saved: SavedSessions): void {
    for (const session of saved.sessions) this.#sessions.set(session.peer, restoreSession(session));
    for (const peer of saved.members) this.#members.add(peer);
    for (const peer of saved.due) this.#due.push(this.#sessions.get(peer) as Session);
    for (const peer of saved.blocked) this.#blocked.add(this.#sessions.get(peer) as Session);
    this.#sweepAt = saved.sweepAt;
    this.#pool.restore(saved.pool);
    this.#reassembly.restore(saved.reassembly);
    this.#routes.restore(saved.routes);
    this.#receiver.restore(saved.receiver);
    this.#forwarder.restore(saved.forwarder);
  }

  #use(peer: PeerId): Session {
    const session = this.#sessions.get(peer) ?? this.#begin(peer);
    this.#wake(session);
    return session;
  }

  #accept(peer: PeerId): Session | undefined {
    const hasRoom = this.#sessions.size < this.#members.size + MAX_NON_MEMBER_SESSIONS;
    if (hasRoom || this.#members.has(peer)) return this.#begin(peer);
    this.#parts.call.drop("tooManySessions");
    return undefined;
  }

  #begin(peer: PeerId): Session {
    const { peers, call } = this.#parts;
    const session = newSession(peer, 1 + call.rng.below(0xffff_ffff), call.now);
    peers.retain(peer);
    this.#sessions.set(peer, session);
    return session;
  }

  #end(session: Session, reason: SessionEnd): void {
    const { peer, route } = session;
    if (this.#sessions.get(peer) !== session) return;
    // A paused process reads the reset right after the last pieces, so it does not start the work
    // that they request.
    if (reason !== "replaced") {
      this.#sender.send(session, route === NO_PEER ? peer : route, wire.RESET);
    }
    this.#sessions.delete(peer);
    this.#blocked.delete(session);
    this.#routes.forget(session);
    this.#reassembly.forget(peer);
    this.#parts.peers.release(peer);
    this.#parts.call.batch(() => {
      for (const tenant of session.quotas.keys()) this.#quotas.close(session, tenant, reason);
    });
  }

  #wake(session: Session): void {
    if (!session.isDue) this.#due.push(session);
    session.isDue = true;
  }

  #runDeferred(): void {
    for (let work = this.#deferred.shift(); work !== undefined; work = this.#deferred.shift())
      work();
  }

  #advance(session: Session): void {
    const { links, call } = this.#parts;
    const { peer, queue, route } = session;
    session.isDue = false;
    if (this.#sessions.get(peer) !== session) return;
    if (route !== peer && isLegacyLink(links, peer)) return this.#of9fb040c.advance(session);
    if (route === NO_PEER) {
      if (!queue.isEmpty || session.isInDoubt) this.#routes.search(session);
      return;
    }
    if (!queue.isReady) return;
    if (!queue.isInFlight) this.#routes.watch(session);
    session.usedAt = call.now;
    session.isClosedOnPurpose = false;
    while (queue.isReady && this.#hasRoom(session, route)) {
      this.#sender.send(session, route, wire.DATA, queue.cursor, queue.take(this.#room));
    }
  }

  /** If the link has no room, the session continues when it has drained. */
  #hasRoom(session: Session, link: PeerId): boolean {
    const { links } = this.#parts;
    if (links.writer.backlogOf(link) < LINK_BYTES) return true;
    links.writer.awaitFree(SESSIONS, link);
    this.#blocked.add(session);
    return false;
  }

  #onLink(input: LinkInput, wasUp: boolean): void {
    const { peer } = input;
    const session = this.#sessions.get(peer);
    if (input.type === "linkFree") {
      for (const blocked of this.#blocked) this.#wake(blocked);
      return this.#blocked.clear();
    }
    if (input.type === "linkUp") this.#routes.linkUp(peer);
    else if (session?.isLegacy === true) this.#end(session, "linkDown");
    else this.#routes.linkDown(peer, wasUp ? undefined : input.reason);
    if (session !== undefined) this.#wake(session);
    if (input.type === "linkDown" && wasUp) this.#forwarder.linkEnded(peer);
    else this.#forwarder.linkDecided(peer);
  }

  #onDeath(peer: PeerId): void {
    const session = this.#sessions.get(peer);
    if (session !== undefined) this.#end(session, "dead");
    if (session?.isLegacy === true) this.#of9fb040c.reset(peer);
    this.#forwarder.forget(peer);
    if (this.#sessions.has(peer)) return;
    this.#pool.forget(peer);
    this.#routes.linkDown(peer);
  }

  /** Closes idle links, and ends the sessions of peers that are no members and have gone. */
  #sweep(): void {
    const { links, call } = this.#parts;
    this.#sweepAt = NEVER;
    this.#pool.closeIdle();
    for (const session of this.#sessions.values()) {
      const { peer, usedAt } = session;
      const isGone = !links.isUp(peer) && later(usedAt, IDLE_MS) <= call.now;
      if (isGone && !this.#members.has(peer)) this.#end(session, "dead");
    }
  }

  #announceClose(peer: PeerId): void {
    const session = this.#sessions.get(peer);
    if (session === undefined || session.otherId === 0) return;
    session.isClosedOnPurpose = true;
    this.#sender.send(session, peer, wire.REST);
  }
}
