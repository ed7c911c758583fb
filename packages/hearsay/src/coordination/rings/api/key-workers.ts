/**
 * Tracks which members work on the keys of a ring without tags: those that have opened the ring, or
 * have a handler with its name.
 *
 * A node declares such rings in the directory, and owns no keys until its declaration arrives. A
 * late declaration therefore gives a key two owners, but never none.
 * @see docs/protocols/rings.md#who-owns-keys
 * @module
 */
import type { DirectoryCommand } from "../../../cluster/directory/index.ts";
import { LazySet } from "../../../core/kernel/index.ts";
import type { MemberView } from "../../../gossip/swim/index.ts";
import type { AskingContext } from "./ring-context.ts";

export class KeyWorkers {
  readonly #rings: Pick<AskingContext, "self" | "host" | "requests">;
  readonly #opened = new LazySet<string>();
  readonly #declared = new LazySet<string>();
  /** The rings that this node declared without knowing another worker, until that settles. */
  readonly #unanswered = new LazySet<string>();

  constructor(rings: Pick<AskingContext, "self" | "host" | "requests">) {
    this.#rings = rings;
  }

  start(): void {
    this.review([...this.#opened]);
  }

  setOpen(ring: string, isOpen: boolean): void {
    if (isOpen) this.#opened.add(ring);
    else if (!this.#opened.delete(ring)) return;
    this.review([ring]);
  }

  /** Updates this node's declarations, after its own or another member's use of these names. */
  review(rings: readonly string[]): void {
    const directory = this.#rings.host.running?.directory;
    if (directory === undefined) return;
    for (const ring of rings) {
      // A handler counts only for a ring that exists, so requests alone start no directory.
      const isOpened = this.#opened.has(ring);
      const exists = isOpened || directory.membersWith("ring", ring).length > 0;
      const isHandled = this.#rings.requests()?.handlers.has(ring) === true;
      this.#declare(ring, isOpened || (exists && isHandled));
    }
  }

  /** Returns the members that work on a ring's keys, or all members if none has declared it. */
  among(members: readonly MemberView[], ring: string): readonly MemberView[] {
    const { self, host } = this.#rings;
    const { directory } = host.need();
    const workers = new Set(directory.membersWith("ring", ring));
    if (workers.size === 0 && !this.#declared.has(ring)) return members;
    if (directory.isSettled("ring", ring)) this.#unanswered.delete(ring);
    // Without this guess, every starting instance would own all keys for a round trip.
    const assumesWorkers = this.#unanswered.has(ring);
    return members.filter(({ name }) => {
      if (name === self) return this.#declared.has(ring);
      const peer = directory.member(name);
      return peer !== undefined && (assumesWorkers || workers.has(peer));
    });
  }

  #declare(ring: string, isOpen: boolean): void {
    if (isOpen === this.#declared.has(ring)) return;
    if (isOpen) this.#declared.add(ring);
    else this.#declared.delete(ring);
    const { driver, directory } = this.#rings.host.need();
    if (isOpen && directory.membersWith("ring", ring).length === 0) this.#unanswered.add(ring);
    else this.#unanswered.delete(ring);
    const command: DirectoryCommand = { type: "declareRing", name: ring, isOpen };
    driver.command(directory.name, command);
  }
}
