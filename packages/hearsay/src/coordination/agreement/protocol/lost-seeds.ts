/**
 * The seeds that were declared dead, each with the members that the cluster had at that time: its
 * *electorate*. While such a seed is silent, it may be on the other side of a partition. Both sides
 * have recorded the same electorate, so only the side with its quorum may bootstrap a ring,
 * however long the partition lasts and whichever instances start meanwhile.
 * @see docs/protocols/recovery.md#lost-seeds
 * @module
 */
import { LazyMap, SECOND_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { keepRecent } from "./recent-entries.ts";

interface Electorate {
  /** All members, in the order of their names. */
  readonly members: readonly string[];
  /** The members that may have joined during the partition, which count only for the other side. */
  readonly recent: readonly string[];
}

export class LostSeeds {
  readonly electorates: Map<string, Electorate> = new LazyMap();
  private readonly joinedAt = new LazyMap<string, Instant>();

  onJoin(name: string, now: Instant): void {
    this.electorates.delete(name);
    keepRecent(this.joinedAt, name, now);
  }

  /** Returns the time when this node last met a member, or `-Infinity` if that is not known. */
  metAt(name: string): number {
    return this.joinedAt.get(name) ?? -Infinity;
  }

  /**
   * Records the electorate of a seed that was declared dead. Members that this node met together
   * with the seed have joined before the partition.
   * @param members the members that are alive, or have failed recently
   * @param healthyAt a time before the partition
   */
  onLoss(seed: string, members: readonly string[], healthyAt: number): void {
    const cutoff = Math.max(healthyAt, this.metAt(seed) + SECOND_MS);
    const recent = members.filter((name) => this.metAt(name) > cutoff);
    keepRecent(this.electorates, seed, { members: members.toSorted(), recent });
  }
}
