/**
 * Finds the member that serves a key, which is the first member in the key's preference list that
 * has the handler. The preference list (`line` in the code) consists of the key's owner, followed
 * by the members that would own the key next.
 *
 *     preference list    agent ──▶ serf ──▶ bob ──▶ ann
 *     has the handler    no        no       yes     yes      bob serves the key
 *
 * The caller chooses a member from its cache, and may be wrong. The receiver has the final say: it
 * serves another member's key only if all members before it have reported that they lack the
 * handler. Two members therefore do not keep serving the same key, even if callers have stale
 * caches.
 *
 * A node asks a member whether it has a handler only when a request needs to know. From then on,
 * the member reports changes without being asked. An answer stays valid until the next answer
 * arrives, so a member that hangs or has crashed does not block keys that it was not serving.
 * @see docs/protocols/requests.md#finding-a-handler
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
import type { KeyPreference } from "./events.ts";
import type { Effects, Partners } from "./partners.ts";
import { GREETING, REQUESTS_CHANNEL } from "./wire.ts";
import type { PresenceMessage, RequestMessage } from "./wire.ts";

type HandlerPresence = "unknown" | "present" | "absent";

/** What this node knows about one handler of one member. */
interface CachedPresence {
  presence: HandlerPresence;
  /**
   * The times at which the latest question was sent and the latest answer arrived. Both are
   * initially `NEVER`.
   */
  askedAt: Instant;
  answeredAt: Instant;
  /** Whether a question is unanswered. */
  isAsking: boolean;
  /** Whether the member has promised to report changes. */
  isWatched: boolean;
}

/** The member to which a request goes, or the reason why the request must wait or fails. */
export type ServerChoice =
  | { readonly type: "member"; readonly name: string }
  | { readonly type: "wait" | "nobody"; readonly reason: string };

/**
 * The age at which a cached answer is checked again even though its member reports changes. The
 * check is needed because a member that has restarted no longer knows whom to notify.
 */
const RECHECK_WATCHED_MS = CONVERGENCE_MS;
/**
 * The age at which a cached answer is checked again if its member does not report changes, or if
 * the answer seems wrong.
 */
const RECHECK_DOUBTED_MS = RESPONSE_MS;
/**
 * If no member seems to have the handler, a request waits this long for the members to confirm
 * that. A hung member therefore delays the error only briefly.
 */
const CONFIRM_MS = 2 * ROUND_TRIP_MS;
/**
 * A search that has reached rank r asks all members up to this multiple of r. The factor keeps both
 * the number of rounds and the number of needless questions low.
 */
const SEARCH_GROWTH = 4;

/**
 * The number of handler names for which a node remembers whether a given member has the handler.
 * Beyond the limit, the oldest name is forgotten (`tooManyRemembered`).
 */
const MAX_REMEMBERED_HANDLERS = 1024;
/**
 * The number of handler names whose changes a node reports to one member. The member learns about
 * further names only when it asks (`tooManyWatched`). The limit equals `MAX_REMEMBERED_HANDLERS`.
 */
const MAX_WATCHED_HANDLERS = 1024;

/** Asks whether a member has a handler. The answer names the handler, so the id is unused. */
const QUESTION: RequestMessage = { ...GREETING, isQuestion: true };

export class KeyServers {
  readonly #name: string;
  readonly #peers: Peers;
  readonly #members: LivingMembers;
  readonly #partners: Partners;
  /** The names of this node's handlers. */
  private readonly handlers = new LazySet<string>();
  /**
   * For each member, the handler names that it has asked about. The member is notified of changes
   * to these handlers until its session ends.
   */
  private readonly watched = new LazyMap<PeerId, Set<string>>();
  /** The cached answers, keyed by member and then by handler name. */
  private readonly cache = new LazyMap<PeerId, Map<string, CachedPresence>>();

  constructor(name: string, peers: Peers, members: LivingMembers, partners: Partners) {
    this.#name = name;
    this.#peers = peers;
    this.#members = members;
    this.#partners = partners;
  }

  /**
   * Whether a preference list may be cut off after this member, because no request would skip it.
   * The owner has rank 0.
   */
  endsLine(handler: string, member: string, rank: number): boolean {
    const presence = this.#presenceOf(handler, member);
    // The owner gets the request without being asked first, because most owners have the handler.
    return rank === 0 ? presence !== "absent" : presence === "present";
  }

  /**
   * Chooses the member for one of this node's requests, and queries the members whose answers are
   * still needed for the choice.
   */
  choose(
    handler: string,
    { members, isWhole }: KeyPreference,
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
   * Queries these members again. The receiver has refused a request that skipped them, so their
   * cached answers may be stale.
   */
  recheck(handler: string, { members }: KeyPreference, now: Instant, effects: Effects): void {
    for (const member of members)
      this.#ask(handler, member, now - RECHECK_DOUBTED_MS, now, effects);
  }

  /**
   * Returns the reason why this node must not serve a key, or `undefined` if it may. `before` lists
   * the members that precede this node in the key's preference list.
   */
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

  /**
   * Records that the application has added or removed a handler, and notifies the members that
   * watch it.
   */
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
   * Called when a request has failed because the member lacks the handler. This node still asks the
   * member, because the question subscribes to changes.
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

  /**
   * Call this after `Partners.forget`, which has already discarded the count of pending questions.
   */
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

  /**
   * Asks the members to confirm that they lack the handler. A request never fails because of cached
   * answers alone, since a handler may just have been added.
   */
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
      // Only the owner is asked again for every request. Otherwise, a loop of failing requests
      // would keep all members busy.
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

  /**
   * Asks a member whether it has a handler, unless a question is pending or was sent at `since` or
   * later.
   */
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
