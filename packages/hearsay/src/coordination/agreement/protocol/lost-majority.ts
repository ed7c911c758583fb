/**
 * The members that failed together although they were the majority of the cluster. While they are
 * silent, they may be on the other side of a partition, and may bootstrap a ring. The electorate
 * of a lost seed does not cover this case if all running seeds are on this side.
 * @see docs/protocols/recovery.md#a-lost-majority
 * @module
 */
import { LazySet } from "../../../core/kernel/index.ts";
import type { Fate } from "./fates.ts";
import { isQuorum } from "./quorums.ts";

export class LostMajority {
  /** The members that the cluster had before the loss, in the order of their names. */
  private electorate: readonly string[] = [];
  /** The members of the electorate that have failed, and have not returned. */
  private readonly failed = new LazySet<string>();

  /** Whether enough members have failed for `names` to return any. It takes constant time. */
  get isPossible(): boolean {
    return this.failed.size > 0 && 2 * this.failed.size >= this.electorate.length;
  }

  /** Returns the silent members, if they are still a majority of the electorate. */
  names(fateOf: (name: string) => Fate): string[] {
    if (!this.isPossible) return [];
    const counted = this.electorate.filter(
      (name) => !this.failed.has(name) || fateOf(name) !== "dismissed",
    );
    const isAway = counted.map((name) => this.failed.has(name) && fateOf(name) === "silent");
    return isQuorum("majority", isAway) ? counted.filter((_, i) => isAway[i]) : [];
  }

  begin(electorate: readonly string[], failed: readonly string[]): void {
    this.electorate = electorate.toSorted();
    this.failed.clear();
    for (const name of failed) this.failed.add(name);
  }

  forget(): void {
    this.electorate = [];
    this.failed.clear();
  }

  /** Adds a member that was declared dead after the rest of the majority. */
  onLoss(name: string): void {
    if (this.electorate.includes(name)) this.failed.add(name);
  }

  onJoin(name: string): void {
    this.failed.delete(name);
  }
}
