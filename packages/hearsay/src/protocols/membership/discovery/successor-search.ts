/**
 * Decides how long a closing node waits for instances that have just started. Its present members are no substitute, because they may be
 * closing too. A member that is still forming is no successor yet: it has opened no ring, and has begun no search for a map.
 * @see docs/protocols/bootstrap.md#the-search-for-a-successor
 * @module
 */
import { earlier, later, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import type { KnownMember } from "./candidates.ts";

/** The node leaves its rings only after the search, and PM2 kills a process 1.6 s after the signal. */
const SEARCH_MS = RESPONSE_MS + ROUND_TRIP_MS;
/** Membership reports no event when a member has formed. */
const CHECK_MS = 50;

/** What a search still waits for: addresses, or a list from the provider. */
export type AwaitedSuccessors = readonly (Address | "list")[];

export class SuccessorSearch {
  deadline: Instant;
  readonly #endsAt: Instant;
  readonly #formedBefore: ReadonlySet<Address>;
  readonly #former: ReadonlySet<Address>;
  #missingLists: number;
  #listedAt: Instant = NEVER;

  /**
   * @param former the addresses of departed members, and of instances that are older than this node
   * @param isAsking whether a lookup is in flight, whose list may be older than a new instance
   */
  constructor(
    members: readonly KnownMember[],
    former: readonly Address[],
    isAsking: boolean,
    now: Instant,
  ) {
    this.deadline = this.#endsAt = later(now, SEARCH_MS);
    this.#formedBefore = new Set(members.flatMap((one) => (one.isForming ? [] : one.address)));
    this.#former = new Set([...former, ...this.#formedBefore]);
    this.#missingLists = isAsking ? 2 : 1;
  }

  /** A lookup has ended. Returns when the search needs the next one. */
  onLookup(hasFailed: boolean, now: Instant): Instant {
    if (hasFailed) {
      this.#missingLists = Math.min(this.#missingLists, 1);
      return this.#missingLists > 0 ? later(now, ROUND_TRIP_MS) : NEVER;
    }
    if (--this.#missingLists === 0) this.#listedAt = now;
    return this.#missingLists > 0 ? now : NEVER;
  }

  /**
   * Returns `undefined` while the search continues, and at its end what it has waited for in vain.
   * @param joining the listed addresses whose first join is in flight
   */
  outcome(
    members: readonly KnownMember[],
    joining: readonly Address[],
    now: Instant,
  ): AwaitedSuccessors | undefined {
    this.deadline = earlier(this.#endsAt, later(now, CHECK_MS));
    const newcomers = members.filter(({ address }) => !this.#formedBefore.has(address));
    if (newcomers.some(({ isForming }) => !isForming)) return [];
    const awaited: AwaitedSuccessors = [
      ...(this.#missingLists > 0 ? (["list"] as const) : []),
      ...newcomers.map(({ address }) => address),
      ...joining.filter((address) => !this.#former.has(address)),
    ];
    // Providers still list exited instances for a while, but a new process may also have taken the port.
    const isQuiet = joining.length === 0 || now >= this.#listedAt + ROUND_TRIP_MS;
    return now >= this.#endsAt || (awaited.length === 0 && isQuiet) ? awaited : undefined;
  }
}
