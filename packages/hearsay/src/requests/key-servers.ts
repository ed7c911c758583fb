/**
 * Who serves a key: the first member in its line that has the handler.
 *
 *     line of the key    agent ──▶ serf ──▶ bob ──▶ ann
 *     has the handler    no        no       yes     yes      bob serves it
 *
 * The caller chooses by what it remembers, and may be wrong. The receiver decides: it serves a key of another member only if all
 * before it have told it that they cannot. So two members do not go on serving one key, whatever callers believe.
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
  | { readonly type: "wait" | "nobody"; readonly words: string };

/** The age at which an answer is checked while requests rely on it: a member that restarts forgets whom it has promised news. */
const WATCHED_MS = 5000;
/** The same without such a promise, or with a reason for doubt. */
const DOUBTED_MS = 1000;
/** How long a request that nobody seems to serve waits for members to confirm that. */
const CONFIRM_MS = 500;
/** Each round of a search asks so many times as far down the line. */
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
      return { type: "wait", words: "the members with the handler have changed" };
    }
    if (this.endsLine(handler, name, rank)) return { type: "member", name };
    for (const member of members.slice(rank, SEARCH_GROWTH * rank)) {
      if (this.#presenceOf(handler, member) !== "unknown") continue;
      this.#ask(handler, member, now - DOUBTED_MS, now, effects);
    }
    return { type: "wait", words: silenceOf(name, handler) };
  }

  /** A receiver has refused a request that had passed the others of this line. It may know better. */
  doubt(handler: string, { members }: KeyLine, now: Instant, effects: Effects): void {
    for (const member of members) this.#ask(handler, member, now - DOUBTED_MS, now, effects);
  }

  /** Why this node must not serve a key for which these members are before it; `undefined` if it may. */
  objection(
    handler: string,
    before: readonly string[],
    now: Instant,
    effects: Effects,
  ): string | undefined {
    let words: string | undefined;
    for (const [rank, member] of before.entries()) {
      const isPassed = this.#isPassed(handler, member, rank);
      if (!isPassed) {
        words ??=
          this.#presenceOf(handler, member) === "unknown"
            ? silenceOf(member, handler)
            : `${member} has the handler, and is before ${this.#parts.name} in line for the key`;
      }
      const peer = this.#askable(member);
      if (peer === undefined) continue;
      const isTrusted = isPassed && this.#parts.directory.get(peer, handler)?.isWatched === true;
      const since = now - (isTrusted ? WATCHED_MS : DOUBTED_MS);
      this.#parts.directory.ask(peer, handler, since, now, effects);
    }
    return words;
  }

  /** No request fails by memory alone: a handler may just have been added. */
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
      const heardAt = peer === undefined ? now : (directory.get(peer, handler)?.heardAt ?? NEVER);
      if (heardAt !== NEVER && heardAt >= since) continue;
      silent ??= member;
      this.#ask(handler, member, since, now, effects);
    }
    if (silent !== undefined && now < beganAt + CONFIRM_MS) {
      return { type: "wait", words: silenceOf(silent, handler) };
    }
    const name = JSON.stringify(handler);
    const old = line.find((member) => this.#presenceOf(handler, member) === "ownKeysOnly");
    const words =
      old === undefined
        ? `no member of the ring has a handler for ${name}: call node.handle(${name}, …) on at least one`
        : upgradeMessage(line[0], old, name);
    return { type: "nobody", words };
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

function silenceOf(member: string, handler: string): string {
  return `${member} has not said yet whether it has a handler for ${JSON.stringify(handler)}`;
}
