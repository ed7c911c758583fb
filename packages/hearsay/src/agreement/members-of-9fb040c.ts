/**
 * The living members of 9fb040c and before. They read no messages of agreement, so their sessions
 * end as `incapable`.
 *
 * No election waits for them. The coordinator lists them in the ledger as `elders`, because they
 * may act by rules of their own, and polls them, to notice an upgrade.
 * @module
 */
import type { Ledger } from "./ledger.ts";

export class NonVotersOf9fb040c {
  readonly #names = new Set<string>();
  readonly #isLiving: (name: string) => boolean;

  constructor(isLiving: (name: string) => boolean) {
    this.#isLiving = isLiving;
  }

  get names(): string[] {
    return [...this.#names];
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Adds those that live: a member whose session ended as `incapable`, or a ledger's list. */
  add(names: readonly string[]): void {
    for (const name of names) if (this.#isLiving(name)) this.#names.add(name);
  }

  /** The member has come, gone, or sent a message of agreement. */
  delete(name: string): void {
    this.#names.delete(name);
  }

  areListedIn({ elders }: Ledger): boolean {
    return this.names.join("\n") === elders.join("\n");
  }
}
