/**
 * Whether a node still looks for the contents of a map, and which other nodes do.
 *
 *     dan ── ranges, asks ──▶ cee    searches too: what cee lacks may be at ann
 *     dan ── ranges, asks ──▶ ann    has the map: dan has everything of ann, and is ready
 *
 * Nodes that start together would otherwise find each other equal, and empty, while a third one has the map.
 * @module
 */

/** @internal */
export interface SavedSearch {
  readonly isOn: boolean;
  readonly others: readonly string[];
}

export class Search {
  /** Whether the application waits for the contents at all. */
  readonly isWanted: boolean;
  #isOn: boolean;
  /** Nodes that search too, and had nothing more than this one. */
  #others = new Set<string>();

  constructor(isWanted: boolean) {
    this.isWanted = isWanted;
    this.#isOn = isWanted;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** How many nodes search too, and had nothing more than this one since it last gained something. */
  get others(): number {
    return this.#others.size;
  }

  /** Another node searches too. Returns whether that is news. */
  met(node: string): boolean {
    const known = this.#others.size;
    this.#others.add(node);
    return this.#others.size > known;
  }

  /** This node has got new rows. The other searching nodes may have got some too, so their answers no longer count. */
  gained(): void {
    if (this.#others.size > 0) this.#others.clear();
  }

  end(): void {
    this.#isOn = false;
    this.#others.clear();
  }

  save(): SavedSearch {
    return { isOn: this.#isOn, others: [...this.#others] };
  }

  restore({ isOn, others }: SavedSearch): void {
    this.#isOn = isOn;
    this.#others = new Set(others);
  }
}
