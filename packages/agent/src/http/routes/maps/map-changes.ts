/**
 * The changes of a map as frames of an event stream. The stream does not open the map: it begins
 * with the present entries, and if there is no map, waits until a member writes to it.
 * @module
 */
import { HearsayError } from "hearsay";
import type { MapChange, ReplicatedMap } from "hearsay";
import { Waiters } from "hearsay/kernel";
import type { EntryJson, MapChangeJson } from "../../../answers/maps.ts";
import { frame, longFrame } from "../../server/event-stream.ts";
import { Listing } from "../../server/json-pieces.ts";
import type { LongText } from "../../server/json-pieces.ts";
import { entriesOf, severalOf } from "./map-json.ts";
import type { OpenedNode } from "./opened-maps.ts";
import { deadlineIn } from "../../../timeouts.ts";
import { isTurnOver, nextTurn } from "../../../turns.ts";

/** Changes that wait for a slow reader of one stream. As `EVENT_RING`. */
const CHANGE_BUFFER = 1024;
/** Interval of polling for a map that is not open yet. Quick for people, and little load. */
const POLL_MS = 250;

type Item = MapChange<unknown> | { type: "missed"; count: number };

export class MapChanges implements AsyncIterator<LongText, void> {
  readonly #node: OpenedNode;
  readonly #name: string;
  readonly #prefix: string;
  readonly #find: () => ReplicatedMap | undefined;
  /** The entries of the first frame, until it is made. */
  #first: Listing<EntryJson> | undefined;
  /** The entries of a map that was opened later. They go out as changes. */
  #found: Iterator<EntryJson | undefined> | undefined;
  #changes: AsyncIterator<Item, void> | undefined;
  #hasEnded = false;
  readonly #returned = new Waiters();

  /**
   * @param find returns the map if it is open
   * @throws what `find` throws, now; later that ends the stream
   */
  constructor(
    node: OpenedNode,
    name: string,
    prefix: string,
    find: () => ReplicatedMap | undefined,
  ) {
    this.#node = node;
    this.#name = name;
    this.#prefix = prefix;
    this.#find = find;
    this.#first = this.#attach() ?? new Listing([]);
  }

  async next(): Promise<IteratorResult<LongText, void>> {
    const [map, entries] = [this.#name, this.#first];
    this.#first = undefined;
    if (entries !== undefined)
      return { done: false, value: longFrame({ type: "open", map, entries }) };
    while (this.#changes === undefined && !this.#hasEnded) {
      await this.#returned.wait({ deadline: deadlineIn(POLL_MS, () => {}) });
      if (isTurnOver()) await nextTurn();
      if (!this.#hasEnded) this.#poll();
    }
    const change = (await this.#nextFound()) ?? (await this.#nextChange());
    if (change === undefined) return { done: true, value: undefined };
    // One change wakes all streams of its map.
    if (isTurnOver()) await nextTurn();
    return { done: false, value: frame(change) };
  }

  async return(): Promise<IteratorResult<LongText, void>> {
    this.#hasEnded = true;
    this.#returned.resolve();
    this.#found?.return?.();
    await this.#changes?.return?.();
    return { done: true, value: undefined };
  }

  async #nextFound(): Promise<MapChangeJson | undefined> {
    while (this.#found !== undefined) {
      if (isTurnOver()) await nextTurn();
      const { done, value: entry } = this.#found.next();
      if (done === true) this.#found = undefined;
      else if (entry !== undefined) {
        const at = new Date().toISOString();
        return { type: "set", at, map: this.#name, ...entry, local: false };
      }
    }
    return undefined;
  }

  async #nextChange(): Promise<MapChangeJson | undefined> {
    for (;;) {
      const result = await this.#changes?.next();
      if (result === undefined || result.done === true) return undefined;
      const item = result.value;
      if (item.type === "missed" || item.key.startsWith(this.#prefix)) return changeJson(item);
      if (isTurnOver()) await nextTurn();
    }
  }

  #poll(): void {
    try {
      this.#found = this.#attach()?.items[Symbol.iterator]();
    } catch {
      // The name is open now, and is no map that can be watched.
      this.#hasEnded = true;
    }
  }

  /** Follows the map from now on, and returns its entries. An entry that changes while they are sent also comes as a change. */
  #attach(): Listing<EntryJson> | undefined {
    const map = this.#find();
    if (map === undefined) return undefined;
    if (map.isPartial) {
      const message = `${JSON.stringify(map.name)} cannot be watched, because only the database has its sessions: list it instead`;
      throw new HearsayError("ERR_OPTION", message);
    }
    this.#changes = map.changes({ maxEvents: CHANGE_BUFFER });
    return entriesOf(this.#node, map, { prefix: this.#prefix }).items;
  }
}

function changeJson(item: Item): MapChangeJson {
  if (item.type === "missed") return item;
  const { type, map, key, isLocal: local } = item;
  const at = new Date().toISOString();
  if (type !== "set") return { type, at, map, key, local };
  return { type, at, map, key, value: item.value, ...severalOf(item.values), local };
}
