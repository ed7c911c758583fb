/**
 * Finds the member that serves a key: the first member in its line that has the handler.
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
 * A cached answer in use is checked again at this age, because a member that restarts forgets its
 * subscribers. Our choice: little traffic, and a short stale time.
 */
const WATCHED_MS = 5000;
/**
 * The same if the member reports no changes, or the answer seems wrong. Our choice: one question a
 * second.
 */
const DOUBTED_MS = 1000;
/**
 * If no member seems to have the handler, a request waits so long for them to confirm that. Our
 * choice: a hung member delays the error only briefly.
 */
const CONFIRM_MS = 500;
/**
 * Each round of a search asks so many times as far down the line. Our choice: few rounds, and few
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
    const rank = members.findIndex((member, at) => !this.#isPassed(handler, member, at));
    const name = members[rank];
    if (name === undefined) {
      if (isWhole) return this.#confirmNobody(handler, members, beganAt, now, effects);
      return { type: "wait", reason: "the members with the handler have changed" };
    }
    if (this.endsLine(handler, name, rank)) return { type: "member", name };
    for (const member of members.slice(rank, SEARCH_GROWTH * rank)) {
      if (this.#presenceOf(handler, member) !== "unknown") continue;
      this.#ask(handler, member, now - DOUBTED_MS, now, effects);
    }
    return { type: "wait", reason: noAnswerFrom(name, handler) };
  }

  /**
   * The receiver has refused a request that skipped these members, so their cached answers may be
   * stale.
   */
  recheck(handler: string, { members }: KeyLine, now: Instant, effects: Effects): void {
    for (const member of members) this.#ask(handler, member, now - DOUBTED_MS, now, effects);
  }

  /** Why this node must not serve a key for which these members are before it; `undefined` if it may. */
  whyNotServe(
    handler: string,
    before: readonly string[],
    now: Instant,
    effects: Effects,
  ): string | undefined {
    let reason: string | undefined;
    for (const [rank, member] of before.entries()) {
      const isPassed = this.#isPassed(handler, member, rank);
      if (!isPassed) {
        reason ??=
          this.#presenceOf(handler, member) === "unknown"
            ? noAnswerFrom(member, handler)
            : `${member} has the handler, and is before ${this.#parts.name} in line for the key`;
      }
      const peer = this.#askable(member);
      if (peer === undefined) continue;
      const isTrusted = isPassed && this.#parts.directory.get(peer, handler)?.isWatched === true;
      const since = now - (isTrusted ? WATCHED_MS : DOUBTED_MS);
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
      const peer = this.#askable(member);
      // Only the owner is asked for each request, or a loop of them would keep all members busy.
      const since = rank === 0 ? beganAt : beganAt - DOUBTED_MS;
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
    const old = line.find((member) => this.#presenceOf(handler, member) === "ownKeysOnly");
    const reason =
      old === undefined
        ? `no member of the ring has a handler for ${name}: call node.handle(${name}, …) on at least one`
        : upgradeMessage(line[0], old, name);
    return { type: "nobody", reason };
  }

  #isPassed(handler: string, member: string, rank: number): boolean {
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
    const peer = this.#askable(member);
    if (peer !== undefined) this.#parts.directory.ask(peer, handler, since, now, effects);
  }

  #askable(member: string): PeerId | undefined {
    const { name, peers, members } = this.#parts;
    const peer = member === name ? undefined : members.get(member);
    return peer !== undefined && peers.understands(peer, REQUESTS_CHANNEL) ? peer : undefined;
  }
}

function noAnswerFrom(member: string, handler: string): string {
  return `${member} has not said yet whether it has a handler for ${JSON.stringify(handler)}`;
}
