/**
 * What a node knows of its seeds, or of a list that may be incomplete. Such a node cannot know all
 * instances, so three rules keep it from bootstrapping a ring that is already running:
 *
 *     call    a few voters of each ring contact the seeds, which may have restarted
 *     wait    a node bootstraps no ring until such a call has had time to arrive
 *     count   the members that have answered must outnumber the silent seeds
 *
 * `recovery/seed-check.ts` applies the rules to a ring.
 * @see docs/protocols/recovery.md#seeds-and-incomplete-lists
 * @module
 */
import { later, LazySet, NEVER, SECOND_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";

const CALL_MS = 2 * SECOND_MS;
/** Longer than two intervals between calls, so one call may be lost. */
export const SEED_WAIT_MS: number = 5 * SECOND_MS;
/** Older members that a starting node remembers. The answer of any one of them is enough. */
const OLDER_MEMBERS = 16;

export class SeedList {
  /** `NEVER` while the node has no member and is not the first. A node without seeds never waits. */
  waitEndsAt: Instant = -Infinity as Instant;
  /** Members that this node met during its wait, and that are old enough to run a ring. */
  readonly olderMembers: Set<string> = new LazySet();
  private addresses: Set<Address> = new LazySet();
  /** Seeds at which no member is known, but whose latest connection was answered or refused. */
  private readonly responsive = new LazySet<Address>();
  /** The rings for which this node calls the seeds. */
  private readonly calling = new LazySet<string>();
  private calledAt = -Infinity as Instant;

  /** Whether this node has seeds, even if their names do not resolve at present. */
  get isUsed(): boolean {
    return this.waitEndsAt !== -Infinity;
  }

  /** When the next call is due. */
  get deadline(): Instant {
    return this.calling.size === 0 ? NEVER : later(this.calledAt, CALL_MS);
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

  /** The node has met its first member, or has found that it is the only seed. */
  startWait(since: Instant): void {
    if (this.waitEndsAt === NEVER) this.waitEndsAt = later(since, SEED_WAIT_MS);
  }

  onJoin(address: Address, now: Instant): void {
    this.responsive.delete(address);
    this.startWait(now);
  }

  /** @param seniorityMs how long before this node the member has started, in whole seconds */
  onMemberInWait(name: string, seniorityMs: number): void {
    if (seniorityMs >= SEED_WAIT_MS - SECOND_MS && this.olderMembers.size < OLDER_MEMBERS)
      this.olderMembers.add(name);
  }

  /** Returns whether a seed has ceased to be silent. */
  onDialEnded(address: Address, isSilent: boolean): boolean {
    if (isSilent) this.responsive.delete(address);
    if (isSilent || !this.has(address) || this.responsive.has(address)) return false;
    this.responsive.add(address);
    return true;
  }

  /**
   * The seeds that have neither answered nor refused. A host name can have an address of each IP
   * family, so only the family of this node counts, if any seed has it.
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
    if (this.calling.size === 0 && later(this.calledAt, CALL_MS) < now)
      this.calledAt = later(now, -CALL_MS);
    this.calling.add(ring);
  }

  /** Returns whether a call is due, and then schedules the next call. */
  takeCall(now: Instant): boolean {
    if (now < this.deadline) return false;
    this.calledAt = now;
    return true;
  }
}
