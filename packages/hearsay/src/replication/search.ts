/**
 * Whether a node still looks for the contents of a map, and who else has shown in a comparison that it does.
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
  met(holder: string): boolean {
    const known = this.#others.size;
    this.#others.add(holder);
    return this.#others.size > known;
  }

  /** Somebody has more than this node had: those that searched may have it by now, too. */
  gained(): void {
    this.#others.clear();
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
