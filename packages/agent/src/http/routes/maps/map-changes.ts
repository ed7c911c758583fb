/**
 * The changes of a map as frames of an event stream. The stream begins with the current entries. It
 * does not open the map: if the map does not exist, the stream waits until a member writes to it.
 * @module
 */
import { HearsayError } from "hearsay";
import type { MapChange, ReplicatedMap } from "hearsay";
import { Waiters } from "hearsay/internal";
import type { EntryJson, MapChangeJson } from "../../../answers/maps.ts";
import { frame, longFrame } from "../../server/event-stream.ts";
import { Listing } from "../../server/json-pieces.ts";
import type { LongText } from "../../server/json-pieces.ts";
import { entriesOf, severalOf } from "./map-json.ts";
import type { OpenedNode } from "./opened-maps.ts";
import { deadlineIn } from "../../../timeouts.ts";
import { isTurnOver, nextTurn } from "../../../turns.ts";

/**
 * The number of changes buffered for a slow reader of one stream. The value matches `EVENT_RING`.
 */
const CHANGE_BUFFER = 1024;
/**
 * The polling interval for a map that is not open yet. It feels immediate to a person, and causes
 * little load.
 */
const POLL_MS = 250;

type Item = MapChange<unknown> | { type: "missed"; count: number };

export class MapChanges implements AsyncIterator<LongText, void> {
  readonly #node: OpenedNode;
  readonly #name: string;
  readonly #prefix: string;
  readonly #find: () => ReplicatedMap | undefined;
  /** The entries for the first frame, held until that frame is created. */
  #first: Listing<EntryJson> | undefined;
  /** The entries of a map that was opened after the stream began. They are sent as changes. */
  #found: Iterator<EntryJson | undefined> | undefined;
  #changes: AsyncIterator<Item, void> | undefined;
  #hasEnded = false;
  readonly #returned = new Waiters();

  /**
   * @param find returns the map if it is open
   * @throws the error of the first call to `find`; an error in a later call ends the stream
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
    // One change wakes all streams of its map, so they may need more than one event-loop iteration.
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
      // The name has been opened in the meantime, but not as a map that can be watched.
      this.#hasEnded = true;
    }
  }

  /**
   * Subscribes to the map's changes, and returns its current entries. An entry that changes while
   * the entries are being sent is also reported as a change.
   */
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
