/**
 * The random choices of one seed.
 * @module
 */
import { Sfc32 } from "hearsay/kernel";

export class Dice {
  readonly #rng: Sfc32;

  constructor(seed: number) {
    this.#rng = new Sfc32(seed);
  }

  below(count: number): number {
    return this.#rng.below(count);
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  pick<const Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item;
  }

  /** Between one and `most` of the items, in their order. */
  some<Item>(items: readonly Item[], most: number): Item[] {
    const chosen = [...items];
    const count = 1 + this.below(Math.max(1, most));
    while (chosen.length > count) chosen.splice(this.below(chosen.length), 1);
    return chosen;
  }
}
