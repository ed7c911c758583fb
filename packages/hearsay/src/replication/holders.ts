/**
 * The other nodes that hold a map, as this node learns them from their messages.
 * @module
 */
import type { Instant } from "../kernel/index.ts";

/** Remembered other holders of a map. Beyond it, the one silent for longest is removed. */
const MAX_HOLDERS = 4096;

export type SavedHolders = readonly (readonly [holder: string, at: Instant])[];

export class Holders {
  /** The one that has sent a message last is the last. */
  readonly #heardAt = new Map<string, Instant>();
  #latest: Instant = 0 as Instant;

  get names(): readonly string[] {
    return [...this.#heardAt.keys()];
  }

  get size(): number {
    return this.#heardAt.size;
  }

  /** When the last message came; 0 if there was none. */
  get heardAt(): Instant {
    return this.#latest;
  }

  /** A holder has sent a message. */
  heard(holder: string, now: Instant): void {
    this.#latest = now;
    this.#heardAt.delete(holder);
    this.#heardAt.set(holder, now);
    const [oldest] = this.#heardAt.keys();
    if (this.#heardAt.size > MAX_HOLDERS && oldest !== undefined) this.#heardAt.delete(oldest);
  }

  /** Forgets holders that were silent for longer than `patienceMs`. */
  forget(now: Instant, patienceMs: number): void {
    for (const [holder, at] of this.#heardAt) {
      if (now - at <= patienceMs) return;
      this.#heardAt.delete(holder);
    }
  }

  save(): SavedHolders {
    return [...this.#heardAt];
  }

  restore(saved: SavedHolders): void {
    for (const [holder, at] of saved) this.heard(holder, at);
  }
}
