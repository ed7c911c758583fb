/**
 * The changes of a map as frames of an event stream. The stream does not open the map: it begins
 * with the present entries, and if there is no map, waits until a member writes to it.
 * @module
 */
import type { MapChange, ReplicatedMap } from "hearsay";
import { frame } from "./event-stream.ts";
import { entriesOf, severalOf } from "./map-json.ts";
import type { EntryJson, MapChangeJson } from "./map-json.ts";

/** Changes that wait for a slow reader of one stream. */
const CHANGE_BUFFER = 1024;
/** Between two looks for a map that is not open. */
const LOOK_MS = 250;

type Item = MapChange<unknown> | { type: "missed"; count: number };

export class MapChanges implements AsyncIterator<string, void> {
  readonly #name: string;
  readonly #find: () => ReplicatedMap | undefined;
  readonly #waiting: MapChangeJson[] = [];
  #changes: AsyncIterator<Item, void> | undefined;
  #hasEnded = false;
  #wake: () => void = () => {};

  /**
   * @param find returns the map if it is open
   * @throws what `find` throws, now; later that ends the stream
   */
  constructor(name: string, find: () => ReplicatedMap | undefined) {
    this.#name = name;
    this.#find = find;
    this.#waiting.push({ type: "open", map: name, entries: this.#attach() });
  }

  async next(): Promise<IteratorResult<string, void>> {
    while (this.#waiting.length === 0 && this.#changes === undefined && !this.#hasEnded) {
      await this.#pause();
      if (!this.#hasEnded) this.#look();
    }
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) return { done: false, value: frame(waiting) };
    const result = await this.#changes?.next();
    if (result === undefined || result.done === true) return { done: true, value: undefined };
    return { done: false, value: frame(changeJson(result.value)) };
  }

  async return(): Promise<IteratorResult<string, void>> {
    this.#hasEnded = true;
    this.#wake();
    await this.#changes?.return?.();
    return { done: true, value: undefined };
  }

  #look(): void {
    try {
      const at = new Date().toISOString();
      for (const entry of this.#attach()) {
        this.#waiting.push({ type: "set", at, map: this.#name, ...entry, local: false });
      }
    } catch {
      // The name is open now, and is no map.
      this.#hasEnded = true;
    }
  }

  /** Follows the map from now on, and returns its entries. */
  #attach(): EntryJson[] {
    const map = this.#find();
    if (map === undefined) return [];
    this.#changes = map.changes({ maxEvents: CHANGE_BUFFER });
    return entriesOf(map);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, LOOK_MS);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

function changeJson(item: Item): MapChangeJson {
  if (item.type === "missed") return item;
  const { type, map, key, isLocal: local } = item;
  const at = new Date().toISOString();
  if (type !== "set") return { type, at, map, key, local };
  return { type, at, map, key, value: item.value, ...severalOf(item.values), local };
}
