/**
 * Chooses the tree for a publication.
 *
 *     it publishes now and then     on the tree of another node that has published lately: nothing floods
 *     it publishes often            on its own: the shortest ways, after a first publication that floods
 *
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";

/**
 * Publications on others' trees before a node grows its own. An own tree costs one flood, and
 * shortens all later paths (decision 0019).
 */
const BORROWED_PUBLICATIONS = 8;
/**
 * A tree can be borrowed for so long after its owner's last publication. Only publications repair a
 * tree, so a quiet one decays.
 */
const BORROW_WITHIN_MS = 10_000;

export interface SavedTreeChoice {
  readonly left: number;
  readonly lender: string;
  readonly until: Instant;
}

export class TreeChoice {
  /** Publications that may still travel on others' trees. */
  #left = BORROWED_PUBLICATIONS;
  #lender = "";
  #until: Instant = 0 as Instant;

  /** The owner of a tree has published on it. */
  onPublished(owner: string, now: Instant): void {
    this.#lender = owner;
    this.#until = later(now, BORROW_WITHIN_MS);
  }

  /** The owner of the tree for the next publication; `self` from the first on that needs a tree of its own. */
  next(self: string, now: Instant): string {
    if (this.#left === 0 || this.#lender === "" || now >= this.#until) {
      this.#left = 0;
      return self;
    }
    this.#left--;
    return this.#lender;
  }

  save(): SavedTreeChoice {
    return { left: this.#left, lender: this.#lender, until: this.#until };
  }

  restore({ left, lender, until }: SavedTreeChoice): void {
    this.#left = left;
    this.#lender = lender;
    this.#until = until;
  }
}
