/**
 * The writer names of the stores that a node has closed. The next store of the same map continues
 * under that name, because a new writer for each opening would soon fill every replica's record of
 * seen writes.
 * @see docs/protocols/maps.md#forgotten-writers
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { Dot } from "../../crdt/index.ts";
import { MAX_MAPS } from "./map-budget.ts";
import type { MapStore } from "./map-store.ts";

export class PastWriters {
  /** The last write of each closed store, oldest first. */
  readonly #lastWrites = new LazyMap<string, Dot>();

  /** Call this only when the store can no longer write, or a sequence number could repeat. */
  closed({ name, lastWrite }: MapStore): void {
    if (lastWrite === undefined) return;
    this.#lastWrites.set(name, lastWrite);
    const [oldest = name] = this.#lastWrites.keys();
    if (this.#lastWrites.size > MAX_MAPS) this.#lastWrites.delete(oldest);
  }

  /** Returns a map's last write only once, so that two stores never share a writer name. */
  take(store: string): Dot | undefined {
    const lastWrite = this.#lastWrites.get(store);
    this.#lastWrites.delete(store);
    return lastWrite;
  }
}
