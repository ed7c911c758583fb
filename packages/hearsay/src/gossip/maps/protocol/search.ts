/**
 * Tracks the initial sync ("search") of a map: whether this node is still looking for the map's
 * contents, and which peers are also still looking.
 *
 *     dan ── ranges, asks ──▶ cee    is also searching, and may lack rows: dan keeps searching
 *     dan ── ranges, asks ──▶ ann    has the map: dan copies all of ann's rows, and is ready
 *
 * Without this state, two nodes that start together would find their empty replicas equal and
 * become ready, although a third node has the contents.
 * @module
 */

import type { IncompleteReason } from "../../anti-entropy/index.ts";

export class Search {
  /** Whether the application waits for the contents at all. */
  readonly isWanted: boolean;
  isActive: boolean;
  /** The reason why the initial copy may be incomplete. */
  gap: IncompleteReason | undefined = undefined;
  /** See `StoreSearch.hasInherited`. */
  hasInherited = false;
  /** The peers that are also searching, and had no rows that this node lacked. */
  private readonly searching = new Set<string>();
  /** The members that were live when the search ended with a `gap`, and could not fill it. */
  private lacking: readonly string[] | undefined = undefined;

  constructor(isWanted: boolean) {
    this.isWanted = isWanted;
    this.isActive = isWanted;
  }

  /**
   * The number of peers that are also searching and had no additional rows, since this node last
   * received rows.
   */
  get others(): number {
    return this.searching.size;
  }

  /** Whether the store does not have a complete copy yet, and still expects one. @internal */
  get isFirstCopy(): boolean {
    return this.isActive && !this.hasInherited;
  }

  get hasEndedWithoutGap(): boolean {
    return this.isWanted && !this.isActive && this.gap === undefined;
  }

  /** Records that a peer is also searching. Returns whether that is new information. */
  met(node: string): boolean {
    const known = this.searching.size;
    this.searching.add(node);
    return this.searching.size > known;
  }

  /**
   * Called when this node has received new rows. The other searching nodes may have received rows
   * too, so their earlier answers no longer count.
   */
  gained(): void {
    if (this.searching.size > 0) this.searching.clear();
  }

  setGap(gap: IncompleteReason | undefined, members: readonly string[] | undefined): void {
    this.gap = gap;
    // Only free capacity ends the reason `full`, so no replica can clear it.
    this.lacking = gap === "full" ? undefined : members;
  }

  /**
   * Called when this node has all rows of a ready replica. The copy becomes complete if that
   * replica was not among the members that the search could reach.
   */
  caughtUpWith(replica: string): void {
    if (this.lacking?.includes(replica) === false) this.setGap(undefined, undefined);
  }

  end(): void {
    this.isActive = false;
    this.searching.clear();
  }
}
