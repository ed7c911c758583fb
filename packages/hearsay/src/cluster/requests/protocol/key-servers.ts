/**
 * Finds the member that serves a key: the first member in its line that has the handler. The line
 * of a key (its preference list) is its owner, and then the members that would own it next.
 *
 *     line of the key    agent ──▶ serf ──▶ bob ──▶ ann
 *     has the handler    no        no       yes     yes      bob serves it
 *
 * The caller chooses by what it remembers, and may be wrong. The receiver decides: it serves a key
 * of another member only if all before it have reported that they cannot. So two members do not go
 * on serving one key, even if callers have stale caches.
 *
 * A node asks a member whether it has a handler when a key needs the answer, and the member then
 * reports changes by itself. An answer holds until the next one arrives, so a member that hangs or
 * has crashed blocks no key that it did not serve.
 * @see docs/internals/messaging.md#finding-a-handler
 * @module
 */
import {
  CONVERGENCE_MS,
  LazyMap,
  LazySet,
  NEVER,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../../core/kernel/index.ts";
import type {
  Instant,
  LivingMembers,
  PeerId,
  Peers,
  SessionEnd,
} from "../../../core/kernel/index.ts";
import type { KeyLine } from "./events.ts";
import type { Effects, Partners } from "./partners.ts";
import { REQUESTS_CHANNEL } from "./wire.ts";
import type { PresenceMessage, RequestMessage } from "./wire.ts";

/** Whether a member has a handler. */
type HandlerPresence = "unknown" | "present" | "absent";

/** What this node knows about one handler of one member. */
interface CachedPresence {
  presence: HandlerPresence;
  /** When the latest question was sent, and when an answer came; `NEVER` before the first. */
  askedAt: Instant;
  answeredAt: Instant;
  /** Whether a question is unanswered. */
  isAsking: boolean;
  /** Whether the member has promised to report changes. */
  isWatched: boolean;
}

/** Where a request goes; or why it must wait; or why it fails. */
export type ServerChoice =
  | { readonly type: "member"; readonly name: string }
  | { readonly type: "wait" | "nobody"; readonly reason: string };

/**
 * Age at which a cached answer is checked again, although its member reports changes: after a
 * restart, that member no longer knows whom to tell.
 */
const RECHECK_WATCHED_MS = CONVERGENCE_MS;
/**
 * Age at which a cached answer is checked again if its member does not report changes, or if the
 * answer seems wrong.
 */
const RECHECK_DOUBTED_MS = RESPONSE_MS;
/**
 * If no member seems to have the handler, a request waits so long for them to confirm that. A hung
 * member delays the error only briefly.
 */
const CONFIRM_MS = 2 * ROUND_TRIP_MS;
/**
 * A search that has reached rank r asks the members up to this multiple of r. Few rounds, and few
 * needless questions.
 */
const SEARCH_GROWTH = 4;

/**
 * Handler names for which a node remembers whether a given member has the handler. Beyond the
 * limit, the oldest name is forgotten (`tooManyRemembered`).
 */
const MAX_REMEMBERED_HANDLERS = 1024;
/**
 * Handler names whose changes a node reports to one member. The member learns about further names
 * only when it asks (`tooManyWatched`). The limit equals `MAX_REMEMBERED_HANDLERS`.
 */
const MAX_WATCHED_HANDLERS = 1024;

/** Asks whether a member has a handler. The answer names the handler, so the id is unused. */
const QUESTION: Omit<RequestMessage, "handler"> = {
  type: "request",
  id: 0,
  key: undefined,
  payload: undefined,
  isJson: false,
  isStream: false,
  isRetry: false,
  isQuestion: true,
};

export class KeyServers {
  readonly #name: string;
  readonly #peers: Peers;
  readonly #members: LivingMembers;
  readonly #partners: Partners;
  /** The names of this node's handlers. */
  private readonly handlers = new LazySet<string>();
  /** The names that each member has asked for. It gets their changes until its session ends. */
  private readonly watched = new LazyMap<PeerId, Set<string>>();
  /** By member and handler. */
  private readonly cache = new LazyMap<PeerId, Map<string, CachedPresence>>();

  constructor(name: string, peers: Peers, members: LivingMembers, partners: Partners) {
    this.#name = name;
    this.#peers = peers;
    this.#members = members;
    this.#partners = partners;
  }

  /** Whether a line may end at this member, because no request would pass it. The owner has rank 0. */
  endsLine(handler: string, member: string, rank: number): boolean {
    const presence = this.#presenceOf(handler, member);
    // An owner gets the request without a question before it: most owners have the handler.
    return rank === 0 ? presence !== "absent" : presence === "present";
  }

  /** Chooses for a request of this node, and asks the members that it must know more of. */
  choose(
    handler: string,
    { members, isWhole }: KeyLine,
    beganAt: number,
    now: Instant,
    effects: Effects,
  ): ServerChoice {
    const rank = members.findIndex((member) => this.#presenceOf(handler, member) !== "absent");
    const name = members[rank];
    if (name === undefined) {
      if (isWhole) return this.#confirmNobody(handler, members, beganAt, now, effects);
      return { type: "wait", reason: "the members with the handler have changed" };
    }
    if (this.endsLine(handler, name, rank)) return { type: "member", name };
    for (const member of members.slice(rank, SEARCH_GROWTH * rank)) {
      if (this.#presenceOf(handler, member) !== "unknown") continue;
      this.#ask(handler, member, now - RECHECK_DOUBTED_MS, now, effects);
    }
    return { type: "wait", reason: noAnswerFrom(name, handler) };
  }

  /**
   * The receiver has refused a request that skipped these members, so their cached answers may be
   * stale.
   */
  recheck(handler: string, { members }: KeyLine, now: Instant, effects: Effects): void {
    for (const member of members)
      this.#ask(handler, member, now - RECHECK_DOUBTED_MS, now, effects);
  }

  /** Why this node must not serve a key; `undefined` if it may. `before` has the members ahead of it in the key's line. */
  whyNotServe(
    handler: string,
    before: readonly string[],
    now: Instant,
    effects: Effects,
  ): string | undefined {
    let reason: string | undefined;
    for (const member of before) {
      const presence = this.#presenceOf(handler, member);
      const isSkipped = presence === "absent";
      if (!isSkipped) {
        reason ??=
          presence === "unknown"
            ? noAnswerFrom(member, handler)
            : `${member} has the handler, and is before ${this.#name} in line for the key`;
      }
      const peer = this.#peerToAsk(member);
      if (peer === undefined) continue;
      const isTrusted = isSkipped && this.cache.get(peer)?.get(handler)?.isWatched === true;
      const since = now - (isTrusted ? RECHECK_WATCHED_MS : RECHECK_DOUBTED_MS);
      this.#askPeer(peer, handler, since, now, effects);
    }
    return reason;
  }

  /** The application has added or removed a handler. */
  setHandler(handler: string, isPresent: boolean, effects: Effects): void {
    if (isPresent) this.handlers.add(handler);
    else this.handlers.delete(handler);
    for (const [peer, names] of this.watched) {
      if (names.has(handler)) effects.post(peer, { type: "presence", handler, isPresent });
    }
  }

  onQuestion(peer: PeerId, handler: string, effects: Effects): void {
    const names = this.watched.get(peer) ?? new Set<string>();
    this.watched.set(peer, names);
    if (names.size < MAX_WATCHED_HANDLERS) names.add(handler);
    else if (!names.has(handler)) effects.drop("tooManyWatched");
    effects.post(peer, { type: "presence", handler, isPresent: this.handlers.has(handler) });
  }

  /**
   * A request has failed because the member cannot serve the handler. The question subscribes to
   * changes.
   */
  onMissing(peer: PeerId, handler: string, now: Instant, effects: Effects): void {
    const entry = this.#entryOf(peer, handler, effects);
    entry.presence = "absent";
    entry.answeredAt = now;
    if (entry.askedAt === NEVER) this.#askPeer(peer, handler, now, now, effects);
  }

  onPresence(peer: PeerId, message: PresenceMessage, now: Instant, effects: Effects): void {
    const entry = this.cache.get(peer)?.get(message.handler);
    if (entry === undefined) return;
    entry.presence = message.isPresent ? "present" : "absent";
    entry.answeredAt = now;
    entry.isWatched = true;
    this.#close(peer, entry, effects);
  }

  /** Call it after `Partners.forget`, which has ended the count of the open questions. */
  onSessionDown(peer: PeerId, reason: SessionEnd): void {
    this.watched.delete(peer);
    for (const entry of this.cache.get(peer)?.values() ?? []) {
      entry.isAsking = entry.isWatched = false;
    }
    if (reason === "replaced") this.cache.delete(peer);
  }

  onPeerDown(peer: PeerId, effects: Effects): void {
    for (const entry of this.cache.get(peer)?.values() ?? []) this.#close(peer, entry, effects);
    this.cache.delete(peer);
  }

  /** A request never fails on cached answers alone: a handler may just have been added. */
  #confirmNobody(
    handler: string,
    line: readonly string[],
    beganAt: number,
    now: Instant,
    effects: Effects,
  ): ServerChoice {
    let silent: string | undefined;
    for (const [rank, member] of line.entries()) {
      const peer = this.#peerToAsk(member);
      // Only the owner is asked for each request, or a loop of them would keep all members busy.
      const since = rank === 0 ? beganAt : beganAt - RECHECK_DOUBTED_MS;
      const answeredAt =
        peer === undefined ? now : (this.cache.get(peer)?.get(handler)?.answeredAt ?? NEVER);
      if (answeredAt !== NEVER && answeredAt >= since) continue;
      silent ??= member;
      this.#ask(handler, member, since, now, effects);
    }
    if (silent !== undefined && now < beganAt + CONFIRM_MS) {
      return { type: "wait", reason: noAnswerFrom(silent, handler) };
    }
    const name = JSON.stringify(handler);
    const reason = `no member of the ring has a handler for ${name}: call node.handle(${name}, …) on at least one`;
    return { type: "nobody", reason };
  }

  #presenceOf(handler: string, member: string): HandlerPresence {
    if (member === this.#name) return this.handlers.has(handler) ? "present" : "absent";
    const peer = this.#members.get(member);
    if (peer === undefined) return "unknown";
    if (!this.#peers.understands(peer, REQUESTS_CHANNEL)) return "absent";
    return this.cache.get(peer)?.get(handler)?.presence ?? "unknown";
  }

  #ask(handler: string, member: string, since: number, now: Instant, effects: Effects): void {
    const peer = this.#peerToAsk(member);
    if (peer !== undefined) this.#askPeer(peer, handler, since, now, effects);
  }

  #peerToAsk(member: string): PeerId | undefined {
    const peer = member === this.#name ? undefined : this.#members.get(member);
    return peer !== undefined && this.#peers.understands(peer, REQUESTS_CHANNEL) ? peer : undefined;
  }

  /** Asks a member, unless a question is open or was sent at `since` or later. */
  #askPeer(peer: PeerId, handler: string, since: number, now: Instant, effects: Effects): void {
    const entry = this.#entryOf(peer, handler, effects);
    if (entry.isAsking || (entry.askedAt !== NEVER && entry.askedAt >= since)) return;
    entry.askedAt = now;
    entry.isAsking = true;
    this.#partners.count(peer, "asked", 1, effects);
    effects.post(peer, { ...QUESTION, handler });
  }

  #entryOf(peer: PeerId, handler: string, effects: Effects): CachedPresence {
    const entries = this.cache.get(peer) ?? new Map<string, CachedPresence>();
    const known = entries.get(handler);
    if (known !== undefined) return known;
    for (const [name, oldest] of entries) {
      if (entries.size < MAX_REMEMBERED_HANDLERS) break;
      entries.delete(name);
      this.#close(peer, oldest, effects);
      effects.drop("tooManyRemembered");
    }
    const entry: CachedPresence = {
      presence: "unknown",
      askedAt: NEVER,
      answeredAt: NEVER,
      isAsking: false,
      isWatched: false,
    };
    this.cache.set(peer, entries.set(handler, entry));
    return entry;
  }

  #close(peer: PeerId, entry: CachedPresence, effects: Effects): void {
    if (!entry.isAsking) return;
    entry.isAsking = false;
    this.#partners.count(peer, "asked", -1, effects);
  }
}

function noAnswerFrom(member: string, handler: string): string {
  return `${member} has not said yet whether it has a handler for ${JSON.stringify(handler)}`;
}
