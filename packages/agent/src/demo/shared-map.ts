/**
 * Tracks the demo's map: the acknowledged writes, and each agent's replica.
 * @module
 */
import type { MapChangeJson } from "../answers/maps.ts";

/** The map that the agents of the demo share. */
export const DEMO_MAP = "demo";

export class SharedMap {
  #count = 0;
  /** Writes that a second agent has confirmed. They must not be lost. */
  readonly #acknowledged = new Map<string, number>();
  readonly #copies = new Map<string, Map<string, unknown>>();

  /** The next value for a write. */
  next(): number {
    return ++this.#count;
  }

  get isEmpty(): boolean {
    return this.#acknowledged.size === 0;
  }

  acknowledge(key: string, value: number): void {
    if ((this.#acknowledged.get(key) ?? 0) < value) this.#acknowledged.set(key, value);
  }

  isAcknowledged(key: string, value: number): boolean {
    return (this.#acknowledged.get(key) ?? 0) >= value;
  }

  receive(observer: string, change: MapChangeJson): void {
    const copy = this.#copies.get(observer) ?? new Map<string, unknown>();
    this.#copies.set(observer, copy);
    switch (change.type) {
      case "open":
        copy.clear();
        for (const { key, value } of change.entries) copy.set(key, value);
        return;
      case "set":
        copy.set(change.key, change.value);
        return;
      case "delete":
        copy.delete(change.key);
        return;
      case "missed":
        return;
    }
  }

  /** Returns the observers whose replica lacks an acknowledged write or has an older value. */
  behind(observers: readonly string[]): string[] {
    return observers.filter((observer) => {
      const copy = this.#copies.get(observer);
      return [...this.#acknowledged].some(([key, value]) => Number(copy?.get(key) ?? 0) < value);
    });
  }

  /** The acknowledged writes, formatted as `n1=1 n4=2`. */
  get description(): string {
    return [...this.#acknowledged].map(([key, value]) => `${key}=${value}`).join(" ");
  }
}

/** Formats a line such as `map demo: n1=1 n4=2, the same at all 4`. */
export function mapText(map: SharedMap, observers: readonly string[]): string {
  const behind = map.behind(observers);
  const where =
    behind.length === 0 ? `the same at all ${observers.length}` : `not yet at ${behind.join(", ")}`;
  return `map ${DEMO_MAP}: ${map.description}, ${where}`;
}
