/**
 * The latest list from a discovery provider that lists every instance, and the times at which
 * addresses were dropped from the list.
 * @module
 */
import { LazyMap, LazySet, OUTAGE_MS, SECOND_MS } from "../../../core/kernel/index.ts";
import type { Address, InstanceListing, Instant, ReadableSet } from "../../../core/kernel/index.ts";
import { keepRecent } from "./recent-entries.ts";

/** Under `"listed-majority"`, a member counts as stopped when it has been unlisted for this long. */
export const UNLISTED_MS: number = 20 * SECOND_MS;
/**
 * A list that names this node shows for this long that no member counts this node as unlisted. The
 * rest of `UNLISTED_MS` covers the drift of clocks, and the 5 s by which lists may differ.
 */
export const LIST_LIFE_MS: number = 11 * SECOND_MS;

export class InstanceList {
  /** Whether this node has such a provider. Seeds and fixed lists name only some instances. */
  isExpected = false;
  latest: InstanceListing | undefined = undefined;
  /** The time when the first list was requested. */
  since: Instant = Infinity as Instant;
  /** The time when the latest list that included this node was requested. */
  listedAt: Instant = -Infinity as Instant;
  /** Whether the provider can drop an instance that is still running. */
  private mayDrop = false;
  private readonly droppedAt = new LazyMap<Address, Instant>();
  /** The join time of each member whose address has not been listed since it joined. */
  private readonly joinedAt = new LazyMap<Address, Instant>();
  /**
   * The addresses in the latest list that included this node. A list without this node does not
   * prove that any instance is absent.
   */
  private trusted: ReadableSet<Address> = new LazySet();

  /**
   * Stores a new list. Returns whether its content, ignoring timestamps, differs from the previous
   * list.
   */
  update(listing: InstanceListing | undefined, mayDrop = true): boolean {
    const before = this.latest;
    this.mayDrop = mayDrop;
    this.isExpected = true;
    if (listing === undefined) return false;
    this.latest = listing;
    this.since = Math.min(this.since, listing.askedAt) as Instant;
    if (listing.hasSelf) {
      const listed = new Set(listing.addresses);
      for (const address of this.trusted)
        if (!listed.has(address)) keepRecent(this.droppedAt, address, listing.askedAt);
      for (const address of listed) {
        this.droppedAt.delete(address);
        this.joinedAt.delete(address);
      }
      this.trusted = listed;
      this.listedAt = listing.askedAt;
    }
    return before === undefined || contentOf(before) !== contentOf(listing);
  }

  /** The time for which discovery may have dropped this node without its knowledge. */
  ageAt(now: Instant): number {
    return this.mayDrop ? now - this.listedAt : 0;
  }

  onJoin(address: Address, now: Instant): void {
    if (this.isExpected && !this.trusted.has(address)) keepRecent(this.joinedAt, address, now);
  }

  /**
   * Whether an exact list has dropped a member. A member that was never listed has either exited
   * between two lists or, if it stayed alive for a long time, belongs to another list.
   * @param aliveAt the time when the member last counted as alive
   */
  hasLost(address: Address, aliveAt: number): boolean {
    const { isExact, hasSelf, asOf = -Infinity, overdue = [] } = this.latest ?? {};
    if (!isExact || !hasSelf || this.trusted.has(address) || overdue.includes(address))
      return false;
    const joinedAt = this.joinedAt.get(address);
    if (joinedAt === undefined) return this.droppedAt.has(address);
    return joinedAt < asOf && aliveAt - joinedAt < OUTAGE_MS;
  }

  /** Whether a list that included this node names no instance at an address. */
  lacks(address: Address): boolean {
    const isOverdue = this.latest?.overdue.includes(address) === true;
    return this.listedAt > -Infinity && !this.trusted.has(address) && !isOverdue;
  }

  has(address: Address): boolean {
    return this.trusted.has(address);
  }

  /**
   * Returns the time when an address was dropped from the list, or `undefined` if it is still
   * listed or was never listed.
   */
  unlistedSince(address: Address): Instant | undefined {
    return this.droppedAt.get(address);
  }

  /**
   * Returns the latest time at which an address that is not in `except` was dropped from the list.
   */
  lastDroppedAt(except: { has(address: Address): boolean }): Instant {
    const drops = [...this.droppedAt].filter(([address]) => !except.has(address));
    return Math.max(...drops.map(([, at]) => at)) as Instant;
  }
}

function contentOf({ hasSelf, addresses, refusing, overdue }: InstanceListing): string {
  return [hasSelf, addresses.toSorted(), refusing.toSorted(), overdue.toSorted()].join(" ");
}
