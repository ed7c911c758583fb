/**
 * The seeds that were declared dead, each with the members that the cluster had at that time: its
 * *electorate*. While such a seed is silent, it may be on the other side of a partition. Both sides
 * have recorded the same electorate, so only the side with its quorum may bootstrap a ring,
 * however long the partition lasts and whichever instances start meanwhile.
 * @see docs/protocols/recovery.md#lost-seeds
 * @module
 */
import { CONVERGENCE_MS, LazyMap, SECOND_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { keepRecent } from "./recent-entries.ts";

export class LostSeeds {
  /** The electorate of each lost seed, in the order of the members' names. */
  readonly electorates: Map<string, readonly string[]> = new LazyMap();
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
   * Records the electorate of a seed that was declared dead. That verdict takes some seconds, so
   * the newest members may have joined during the partition, unless this node met them together
   * with the seed.
   * @param members the members that are alive, or have failed recently
   */
  onLoss(seed: string, members: readonly string[], now: Instant): void {
    const cutoff = Math.max(now - CONVERGENCE_MS, this.metAt(seed) + SECOND_MS);
    const known = members.filter((name) => this.metAt(name) <= cutoff);
    keepRecent(this.electorates, seed, known.toSorted());
  }
}
