/**
 * Whether a node still looks for the contents of a map, and which other nodes do.
 *
 *     dan ── ranges, asks ──▶ cee    searches too: what cee lacks may be at ann
 *     dan ── ranges, asks ──▶ ann    has the map: dan has everything of ann, and is ready
 *
 * Nodes that start together would otherwise find each other equal, and empty, while a third one has the map.
 * @module
 */

import type { SearchGap } from "../../anti-entropy/index.ts";

export class Search {
  /** Whether the application waits for the contents at all. */
  readonly isWanted: boolean;
  isOn: boolean;
  /** Why the first copy may be incomplete. */
  gap: SearchGap | undefined = undefined;
  /** See `StoreSearch.hasInherited`. */
  hasInherited = false;
  /** Nodes that search too, and had nothing more than this one. */
  private readonly searching = new Set<string>();

  constructor(isWanted: boolean) {
    this.isWanted = isWanted;
    this.isOn = isWanted;
  }

  /** How many nodes search too, and had nothing more than this one since it last gained something. */
  get others(): number {
    return this.searching.size;
  }

  /** Another node searches too. Returns whether that is news. */
  met(node: string): boolean {
    const known = this.searching.size;
    this.searching.add(node);
    return this.searching.size > known;
  }

  /** This node has got new rows. The other searching nodes may have got some too, so their answers no longer count. */
  gained(): void {
    if (this.searching.size > 0) this.searching.clear();
  }

  end(): void {
    this.isOn = false;
    this.searching.clear();
  }
}
