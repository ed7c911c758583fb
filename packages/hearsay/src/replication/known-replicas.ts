/**
 * The other nodes that hold a map, as this node learns them from their messages.
 * @module
 */
import type { Instant } from "../kernel/index.ts";

/**
 * Remembered other replicas of a map. Beyond it, the one silent for longest is removed. Four times
 * a cluster of 1,000.
 */
const MAX_KNOWN_REPLICAS = 4096;

export type SavedKnownReplicas = readonly (readonly [node: string, at: Instant])[];

export class KnownReplicas {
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

  /** A replica has sent a message. */
  heard(node: string, now: Instant): void {
    this.#latest = now;
    this.#heardAt.delete(node);
    this.#heardAt.set(node, now);
    const [oldest] = this.#heardAt.keys();
    if (this.#heardAt.size > MAX_KNOWN_REPLICAS && oldest !== undefined)
      this.#heardAt.delete(oldest);
  }

  /** Forgets replicas that were silent for longer than `timeoutMs`. */
  forget(now: Instant, timeoutMs: number): void {
    for (const [node, at] of this.#heardAt) {
      if (now - at <= timeoutMs) return;
      this.#heardAt.delete(node);
    }
  }

  save(): SavedKnownReplicas {
    return [...this.#heardAt];
  }

  restore(saved: SavedKnownReplicas): void {
    for (const [node, at] of saved) this.heard(node, at);
  }
}
