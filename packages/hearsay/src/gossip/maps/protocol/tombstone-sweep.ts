/**
 * Removes the old tombstones of a map in steps, so that many tombstones do not block the event loop. A step examines the first keys of
 * the map's queue, and moves them to its end.
 * @module
 */
import type { Saved } from "../../../core/kernel/index.ts";
import type { DeletedKeys } from "../../crdt/index.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";

/** A step takes a few ms. */
const STEP_KEYS = 1024;

export class TombstoneSweep {
  readonly #map: SharedCrdt;
  /** The keys that the sweep has not examined yet. */
  #left = 0;

  constructor(map: SharedCrdt) {
    this.#map = map;
  }

  get isOn(): boolean {
    return this.#left > 0;
  }

  begin(): void {
    this.#left = Math.max(1, this.#map.tombstoneKeys?.size ?? 0);
  }

  step(beforeMs: number, nowMs: number): void {
    const queue = this.#map.tombstoneKeys;
    if (queue === undefined || queue.size <= STEP_KEYS) {
      this.#left = 0;
      return void this.#map.forget(beforeMs, nowMs);
    }
    const keys: string[] = [];
    for (const key of queue) if (keys.push(key) === STEP_KEYS) break;
    this.#left = Math.max(0, this.#left - STEP_KEYS);
    this.#map.forget(beforeMs, nowMs, keys);
    moveToEnd(queue, keys);
  }

  /** The order of the queue decides what each step removes. */
  save(): Saved {
    return [this.#left, [...(this.#map.tombstoneKeys ?? [])]];
  }

  /** Call this after the map has its rows. */
  restore(saved: Saved): void {
    const [left, keys] = saved as [number, string[]];
    this.#left = left;
    moveToEnd(this.#map.tombstoneKeys ?? new Set(), keys);
  }
}

function moveToEnd(queue: DeletedKeys, keys: readonly string[]): void {
  for (const key of keys) if (queue.delete(key)) queue.add(key);
}
