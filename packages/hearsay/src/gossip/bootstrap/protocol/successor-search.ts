/**
 * Decides how long a closing node waits for instances that have just started. The current members
 * cannot replace those instances, because they may be closing too. A member that is still forming
 * is not a successor yet: it has not opened any ring or started to sync any map.
 * @see docs/protocols/bootstrap.md#the-search-for-a-successor
 * @module
 */
import { later, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import type { Candidates, KnownMember } from "./candidates.ts";

/**
 * How long the search waits for a list. Without a list or a new member by then, nothing suggests
 * that there is a successor.
 */
const LIST_MS = RESPONSE_MS + ROUND_TRIP_MS;
/** The polling interval. The membership protocol emits no event when a member finishes forming. */
const CHECK_MS = 50;

/** What a search is still waiting for: addresses, or a list from the provider. */
export type AwaitedSuccessors = readonly (Address | "list")[];

export class SuccessorSearch {
  deadline: Instant;
  readonly #listDueAt: Instant;
  /** The new addresses that this search has tried to join. */
  readonly #tried = new Set<Address>();
  #isExpired = false;
  readonly #formedBefore: ReadonlySet<Address>;
  readonly #former: ReadonlySet<Address>;
  #missingLists: number;
  #listedAt: Instant = NEVER;

  /**
   * @param former The addresses of departed members, and of instances that are older than this
   * node.
   * @param isAsking Whether a lookup is in flight. Its list may predate a new instance.
   */
  constructor(
    members: readonly KnownMember[],
    former: readonly Address[],
    isAsking: boolean,
    now: Instant,
  ) {
    this.deadline = this.#listDueAt = later(now, LIST_MS);
    this.#formedBefore = new Set(members.flatMap((one) => (one.isForming ? [] : one.address)));
    this.#former = new Set([...former, ...this.#formedBefore]);
    this.#missingLists = isAsking ? 2 : 1;
  }

  /** Called when a lookup has ended. Returns the time at which the search needs the next lookup. */
  onLookup(hasFailed: boolean, now: Instant): Instant {
    if (hasFailed) {
      this.#missingLists = Math.min(this.#missingLists, 1);
      return this.#missingLists > 0 ? later(now, ROUND_TRIP_MS) : NEVER;
    }
    if (--this.#missingLists === 0) this.#listedAt = now;
    return this.#missingLists > 0 ? now : NEVER;
  }

  /** Ends the search, because it has timed out or is no longer needed. */
  expire(): void {
    this.#isExpired = true;
  }

  /**
   * Returns `undefined` while the search continues. When the search ends, returns what it was still
   * waiting for.
   */
  outcome(
    members: readonly KnownMember[],
    candidates: Pick<Candidates, "joining" | "isRetrying" | "outcomeOf">,
    now: Instant,
  ): AwaitedSuccessors | undefined {
    const { joining } = candidates;
    this.deadline = later(now, CHECK_MS);
    const newcomers = members.filter(({ address }) => !this.#formedBefore.has(address));
    if (newcomers.some(({ isForming }) => !isForming)) return [];
    for (const address of joining) if (!this.#former.has(address)) this.#tried.add(address);
    const starting = [
      ...newcomers.map(({ address }) => address),
      // A process can be blocked for longer than a join's timeout, so keep waiting for silent
      // addresses.
      ...[...this.#tried].filter(
        (address) => joining.includes(address) || candidates.outcomeOf(address) === "silent",
      ),
    ];
    const awaited: AwaitedSuccessors = this.#missingLists > 0 ? ["list", ...starting] : starting;
    // Providers keep listing exited instances for a while, but a new process may have taken over
    // the port, so wait briefly for the joins in flight.
    const isIdle = joining.length === 0 && !candidates.isRetrying;
    const isQuiet = isIdle || now >= this.#listedAt + ROUND_TRIP_MS;
    const isFinished = now >= this.#listDueAt || (this.#missingLists === 0 && isQuiet);
    return this.#isExpired || (starting.length === 0 && isFinished) ? awaited : undefined;
  }
}
