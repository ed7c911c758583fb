/**
 * A node's knowledge of its seeds, or of a list that may be incomplete. Such a node cannot know all
 * instances, so three rules keep it from bootstrapping a ring that is already running:
 *
 *     call    a few voters of each ring contact the seeds, which may have restarted
 *     wait    a node bootstraps no ring until such a call has had time to arrive
 *     count   the members that have answered must outnumber the silent seeds
 *
 * `recovery/seed-check.ts` applies the rules to a ring. Maps share the calls and the first half of
 * the wait, so that a restarted seed does not take a map for new.
 * @see docs/protocols/recovery.md#seeds-and-incomplete-lists
 * @module
 */
import {
  later,
  LazySet,
  MAP_CALL_MS,
  MAP_WAIT_MS,
  NEVER,
  SECOND_MS,
  SEED_CALL_MS,
} from "../../../core/kernel/index.ts";
import type { Address, Instant, ReadableSet } from "../../../core/kernel/index.ts";

/**
 * The wait before a bootstrap. It exceeds two intervals between calls, so it tolerates one lost
 * call.
 */
export const SEED_WAIT_MS: number = 5 * SECOND_MS;
/**
 * The number of older members that a starting node remembers. An answer from any one of them is
 * enough.
 */
const OLDER_MEMBERS = 16;

export class SeedList {
  /**
   * The end of the wait before a bootstrap. It is `NEVER` until the node has met a member or has
   * found that it is the only seed. A node on port 0 without seeds never waits.
   */
  waitEndsAt: Instant = -Infinity as Instant;
  /**
   * The members that this node met during its wait, and that have been up long enough to run a
   * ring.
   */
  readonly olderMembers: LazySet<string> = new LazySet();
  private addresses: ReadableSet<Address> = new LazySet();
  /**
   * The seeds at which no member is known, but whose latest connection attempt was answered or
   * refused.
   */
  private readonly responsive = new LazySet<Address>();
  /** The rings for which this node calls the seeds. */
  private readonly calling = new LazySet<string>();
  private isCallingForMaps = false;
  private calledAt = -Infinity as Instant;

  /** Whether this node has seeds, even if their names do not resolve at present. */
  get isUsed(): boolean {
    return this.waitEndsAt !== -Infinity;
  }

  /** Whether this node knows the addresses of other seeds, but has met no member. */
  get isAlone(): boolean {
    return this.waitEndsAt === NEVER && this.addresses.size > 0;
  }

  /** Whether this node has met no member, and its seeds or its discovery have given no address. */
  get isUnresolved(): boolean {
    return this.waitEndsAt === NEVER && this.addresses.size === 0;
  }

  /** The time when the next call is due. */
  get deadline(): Instant {
    if (this.isCallingForMaps) return later(this.calledAt, MAP_CALL_MS);
    return this.calling.size === 0 ? NEVER : later(this.calledAt, SEED_CALL_MS);
  }

  get hasAddresses(): boolean {
    return this.addresses.size > 0;
  }

  /**
   * Whether the maps of a seed must still wait for calls. Joining an older member ends the wait,
   * because that provides the member list of a running cluster. A call reveals only the caller.
   */
  mapsAwaitCall(hasJoined: boolean, now: Instant): boolean {
    if (hasJoined && this.olderMembers.size > 0) return false;
    return now < this.waitEndsAt - SEED_WAIT_MS + MAP_WAIT_MS;
  }

  has(address: Address | undefined): boolean {
    return address !== undefined && this.addresses.has(address);
  }

  /** Returns whether the addresses have changed. */
  update(addresses: readonly Address[]): boolean {
    if (!this.isUsed) this.waitEndsAt = NEVER;
    if (addresses.length === this.addresses.size && addresses.every((one) => this.has(one)))
      return false;
    this.addresses = new Set(addresses);
    for (const address of this.responsive) if (!this.has(address)) this.responsive.delete(address);
    return true;
  }

  /**
   * Starts the wait. Called when the node has met its first member, or has found that it is the
   * only seed.
   */
  startWait(since: Instant): void {
    if (this.waitEndsAt === NEVER) this.waitEndsAt = later(since, SEED_WAIT_MS);
  }

  onJoin(address: Address, now: Instant): void {
    this.responsive.delete(address);
    this.startWait(now);
  }

  /**
   * @param seniorityMs how much earlier than this node the member started, with a resolution of one
   * second
   */
  onMemberInWait(name: string, seniorityMs: number): void {
    if (seniorityMs >= SEED_WAIT_MS - SECOND_MS && this.olderMembers.size < OLDER_MEMBERS)
      this.olderMembers.add(name);
  }

  /**
   * Records the result of a connection attempt. Returns whether a silent seed has become
   * responsive.
   */
  onDialEnded(address: Address, isSilent: boolean): boolean {
    if (isSilent) this.responsive.delete(address);
    if (isSilent || !this.has(address) || this.responsive.has(address)) return false;
    this.responsive.add(address);
    return true;
  }

  /**
   * Returns the seeds that have neither answered nor refused a connection. A host name can have an
   * address in each IP family, so only this node's family counts, provided that any seed is in that
   * family.
   */
  unresponsive(self: Address | undefined): Address[] {
    const all = [...this.addresses];
    const alike = all.filter((address) => address.startsWith("[") === self?.startsWith("["));
    return (alike.length > 0 ? alike : all).filter(
      (address) => address !== self && !this.responsive.has(address),
    );
  }

  setCalling(ring: string, isCalling: boolean, now: Instant): void {
    if (!isCalling) return void this.calling.delete(ring);
    if (this.calling.size === 0 && later(this.calledAt, SEED_CALL_MS) < now)
      this.calledAt = later(now, -SEED_CALL_MS);
    this.calling.add(ring);
  }

  setCallingForMaps(isCalling: boolean, now: Instant): void {
    this.isCallingForMaps = isCalling;
    if (this.deadline < now) this.calledAt = later(now, -MAP_CALL_MS);
  }

  /** Returns whether a call is due, and then schedules the next call. */
  takeCall(now: Instant): boolean {
    if (now < this.deadline) return false;
    this.calledAt = now;
    return true;
  }
}
