/**
 * Decides how long a closing node waits for instances that have just started. Its present members are no substitute, because they may be
 * closing too. A member that is still forming is no successor yet: it has opened no ring, and has begun no search for a map.
 * @see docs/decisions/0094-a-closing-node-looks-for-a-successor.md
 * @module
 */
import { earlier, later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import type { KnownMember } from "./candidates.ts";

const SEARCH_MS = 2 * RESPONSE_MS;
/** Membership reports no event when a member has formed. */
const CHECK_MS = 50;

export class SuccessorSearch {
  deadline: Instant;
  readonly #endsAt: Instant;
  readonly #formedBefore: ReadonlySet<Address>;
  #missingLookups: number;

  /** @param isAsking whether a lookup is in flight, whose list may be older than a new instance */
  constructor(members: readonly KnownMember[], isAsking: boolean, now: Instant) {
    this.deadline = this.#endsAt = later(now, SEARCH_MS);
    this.#formedBefore = new Set(members.flatMap((one) => (one.isForming ? [] : one.address)));
    this.#missingLookups = isAsking ? 2 : 1;
  }

  /** Returns whether another lookup must follow at once. */
  onLookupEnded(): boolean {
    return --this.#missingLookups > 0;
  }

  /** @param isJoining whether the first join of a listed address is in flight */
  isOver(members: readonly KnownMember[], isJoining: boolean, now: Instant): boolean {
    this.deadline = earlier(this.#endsAt, later(now, CHECK_MS));
    const newcomers = members.filter(({ address }) => !this.#formedBefore.has(address));
    if (now >= this.#endsAt || newcomers.some(({ isForming }) => !isForming)) return true;
    return this.#missingLookups <= 0 && !isJoining && newcomers.length === 0;
  }
}
