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
 * @see docs/decisions/0032-receivers-ask-who-has-a-handler.md
 * @module
 */
import { NEVER } from "../kernel/index.ts";
import type { Instant, LivingMembers, PeerId, Peers } from "../kernel/index.ts";
import type { KeyLine } from "./events.ts";
import type { HandlerDirectory, HandlerPresence } from "./handler-directory.ts";
import type { OwnHandlers } from "./own-handlers.ts";
import type { Effects } from "./partners.ts";
import { REQUESTS_CHANNEL } from "./wire.ts";
import { upgradeMessage } from "./peers-of-9fb040c.ts";

export interface KeyServersParts {
  readonly name: string;
  readonly peers: Peers;
  readonly members: LivingMembers;
  readonly directory: HandlerDirectory;
  readonly handlers: OwnHandlers;
}

/** Where a request goes; or why it must wait; or why it fails. */
export type ServerChoice =
  | { readonly type: "member"; readonly name: string }
  | { readonly type: "wait" | "nobody"; readonly reason: string };

/**
 * Age at which a cached answer is checked again, although its member reports changes: after a
 * restart, that member no longer knows whom to tell. Little traffic, and a short stale time.
 */
const RECHECK_WATCHED_MS = 5000;
/**
 * Age at which a cached answer is checked again if its member does not report changes, or if the
 * answer seems wrong. One question a second.
 */
const RECHECK_DOUBTED_MS = 1000;
/**
 * If no member seems to have the handler, a request waits so long for them to confirm that. A hung
 * member delays the error only briefly.
 */
const CONFIRM_MS = 500;
/**
 * A search that has reached rank r asks the members up to this multiple of r. Few rounds, and few
 * needless questions.
 */
const SEARCH_GROWTH = 4;

export class KeyServers {
  readonly #parts: KeyServersParts;

  constructor(parts: KeyServersParts) {
    this.#parts = parts;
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
    const rank = members.findIndex((member, at) => !this.#isSkipped(handler, member, at));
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
    for (const [rank, member] of before.entries()) {
      const isSkipped = this.#isSkipped(handler, member, rank);
      if (!isSkipped) {
        reason ??=
          this.#presenceOf(handler, member) === "unknown"
            ? noAnswerFrom(member, handler)
            : `${member} has the handler, and is before ${this.#parts.name} in line for the key`;
      }
      const peer = this.#peerToAsk(member);
      if (peer === undefined) continue;
      const isTrusted = isSkipped && this.#parts.directory.get(peer, handler)?.isWatched === true;
      const since = now - (isTrusted ? RECHECK_WATCHED_MS : RECHECK_DOUBTED_MS);
      this.#parts.directory.ask(peer, handler, since, now, effects);
    }
    return reason;
  }

  /** A request never fails on cached answers alone: a handler may just have been added. */
  #confirmNobody(
    handler: string,
    line: readonly string[],
    beganAt: number,
    now: Instant,
    effects: Effects,
  ): ServerChoice {
    const { directory } = this.#parts;
    let silent: string | undefined;
    for (const [rank, member] of line.entries()) {
      const peer = this.#peerToAsk(member);
      // Only the owner is asked for each request, or a loop of them would keep all members busy.
      const since = rank === 0 ? beganAt : beganAt - RECHECK_DOUBTED_MS;
      const answeredAt =
        peer === undefined ? now : (directory.get(peer, handler)?.answeredAt ?? NEVER);
      if (answeredAt !== NEVER && answeredAt >= since) continue;
      silent ??= member;
      this.#ask(handler, member, since, now, effects);
    }
    if (silent !== undefined && now < beganAt + CONFIRM_MS) {
      return { type: "wait", reason: noAnswerFrom(silent, handler) };
    }
    const name = JSON.stringify(handler);
    const olderMember = line.find((member) => this.#presenceOf(handler, member) === "ownKeysOnly");
    const reason =
      olderMember === undefined
        ? `no member of the ring has a handler for ${name}: call node.handle(${name}, …) on at least one`
        : upgradeMessage(line[0], olderMember, name);
    return { type: "nobody", reason };
  }

  #isSkipped(handler: string, member: string, rank: number): boolean {
    const presence = this.#presenceOf(handler, member);
    return presence === "absent" || (presence === "ownKeysOnly" && rank > 0);
  }

  #presenceOf(handler: string, member: string): HandlerPresence {
    const { name, peers, members, directory, handlers } = this.#parts;
    if (member === name) return handlers.has(handler) ? "present" : "absent";
    const peer = members.get(member);
    if (peer === undefined) return "unknown";
    if (!peers.understands(peer, REQUESTS_CHANNEL)) return "absent";
    return directory.get(peer, handler)?.presence ?? "unknown";
  }

  #ask(handler: string, member: string, since: number, now: Instant, effects: Effects): void {
    const peer = this.#peerToAsk(member);
    if (peer !== undefined) this.#parts.directory.ask(peer, handler, since, now, effects);
  }

  #peerToAsk(member: string): PeerId | undefined {
    const { name, peers, members } = this.#parts;
    const peer = member === name ? undefined : members.get(member);
    return peer !== undefined && peers.understands(peer, REQUESTS_CHANNEL) ? peer : undefined;
  }
}

function noAnswerFrom(member: string, handler: string): string {
  return `${member} has not said yet whether it has a handler for ${JSON.stringify(handler)}`;
}
