/**
 * Tracks which members work on the keys of a ring without tags: those that have opened the ring, or
 * have a handler with its name.
 *
 * A node declares such rings in the directory. A node that sees any declared ring also declares
 * `DECLARES_RINGS`, and from then on owns only keys of the rings that it has declared. Until then,
 * it owns keys of every ring, as a member of 0.8 does.
 * @see docs/internals/rings.md#who-owns-keys
 * @module
 */
import type { DirectoryCommand } from "../../../cluster/directory/index.ts";
import { channelBit, HAS_DIRECTORY, LazySet } from "../../../core/kernel/index.ts";
import { channelsIn } from "../../../gossip/swim/index.ts";
import type { MemberView } from "../../../gossip/swim/index.ts";
import type { AskingContext } from "./ring-context.ts";

/** No ring has the empty name. */
const DECLARES_RINGS = "";

export class KeyWorkers {
  readonly #rings: Pick<AskingContext, "self" | "host" | "requests">;
  readonly #opened = new LazySet<string>();
  readonly #declared = new LazySet<string>();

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
    let isAnyOpen = false;
    for (const ring of rings.filter((name) => name !== DECLARES_RINGS)) {
      // A handler counts only for a ring that exists, so requests alone start no directory.
      const isOpened = this.#opened.has(ring);
      const exists = isOpened || directory.membersWith("ring", ring).length > 0;
      const isHandled = this.#rings.requests()?.handlers.has(ring) === true;
      this.#declare(ring, isOpened || (exists && isHandled));
      isAnyOpen ||= exists;
    }
    if (isAnyOpen) this.#declare(DECLARES_RINGS, true);
  }

  /** Returns the members that work on a ring's keys, or all members if none has declared it. */
  among(members: readonly MemberView[], ring: string): readonly MemberView[] {
    const { self, host } = this.#rings;
    const { directory } = host.need();
    const workers = new Set(directory.membersWith("ring", ring));
    if (workers.size === 0 && !this.#declared.has(ring)) return members;
    const declaring = new Set(directory.membersWith("ring", DECLARES_RINGS));
    return members.filter(({ name, meta }) => {
      if (name === self) return this.#declared.has(ring);
      const peer = directory.member(name);
      // A Serf agent has no directory.
      if (peer === undefined) return (channelsIn(meta) & channelBit(HAS_DIRECTORY)) !== 0;
      return workers.has(peer) || !declaring.has(peer);
    });
  }

  #declare(ring: string, isOpen: boolean): void {
    if (isOpen === this.#declared.has(ring)) return;
    if (isOpen) this.#declared.add(ring);
    else this.#declared.delete(ring);
    const { driver, directory } = this.#rings.host.need();
    const command: DirectoryCommand = { type: "declareRing", name: ring, isOpen };
    driver.command(directory.name, command);
  }
}
