/**
 * Records which keys are present in which room, and which member tracks each entry. Each member is
 * the only writer of its entries, so there are no conflicts.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import { KeyEntries } from "./key-entries.ts";
import { itemsAfter, withItem, withoutItem } from "./sorted-chunks.ts";
import type { Chunks } from "./sorted-chunks.ts";

/** One appearance of a key in a room, such as one tab of a user. */
export interface PresenceEntry {
  readonly member: string;
  /** The entry's id, which is unique among all entries that the member has tracked. */
  readonly ref: number;
  readonly room: string;
  readonly key: string;
  /** The metadata as JSON, or an empty string if there is none. */
  readonly meta: string;
}

/** The entries of a key before and after some changes. */
export interface PresenceChange {
  readonly key: string;
  readonly before: KeyEntries;
  readonly after: KeyEntries;
}

type Room = Map<string, KeyEntries>;

interface MemberEntries {
  readonly entries: Map<number, PresenceEntry>;
  bytes: number;
}

/** The estimated memory of an entry, excluding its strings. */
const ENTRY_BYTES = 300;

const NO_ENTRIES = new KeyEntries();

export class PresenceTable {
  readonly #isWatched: (room: string) => boolean;
  readonly #members = new LazyMap<string, MemberEntries>();
  /** The entries, keyed by room and then by key. */
  readonly #rooms = new LazyMap<string, Room>();
  /** The keys of each room, in ascending order. */
  readonly #sorted = new LazyMap<string, Chunks<string>>();
  /**
   * For each watched room, the keys that have changed since the last `takeChanges`, with their
   * entries at that time.
   */
  readonly #before = new LazyMap<string, Room>();

  constructor(isWatched: (room: string) => boolean) {
    this.#isWatched = isWatched;
  }

  entry(member: string, ref: number): PresenceEntry | undefined {
    return this.#members.get(member)?.entries.get(ref);
  }

  refsOf(member: string): number[] {
    return [...(this.#members.get(member)?.entries.keys() ?? [])];
  }

  /** Returns the memory that a member's entries would use after `put(entry)`. */
  bytesWith(entry: PresenceEntry): number {
    const replaced = this.entry(entry.member, entry.ref);
    const bytes = this.bytesOf(entry.member);
    return bytes + memoryOf(entry) - (replaced === undefined ? 0 : memoryOf(replaced));
  }

  bytesOf(member: string): number {
    return this.#members.get(member)?.bytes ?? 0;
  }

  /** Yields the keys that are present now in ascending order, starting behind `after`. */
  keys(room: string, after: string | undefined): Iterable<string> {
    return itemsAfter(this.#sorted.get(room) ?? [], (key) => after !== undefined && key <= after);
  }

  /** Returns the entries of a key, in the same order on all nodes. */
  entries(room: string, key: string): KeyEntries {
    return this.#rooms.get(room)?.get(key) ?? NO_ENTRIES;
  }

  /** Adds an entry, or replaces the entry that has the same `member` and `ref`. */
  put(entry: PresenceEntry): void {
    this.remove(entry.member, entry.ref);
    this.#touch(entry);
    const owned = valueOf(this.#members, entry.member, () => ({ entries: new Map(), bytes: 0 }));
    owned.entries.set(entry.ref, entry);
    owned.bytes += memoryOf(entry);
    const keys = valueOf(this.#rooms, entry.room, (): Room => new Map());
    if (!keys.has(entry.key)) this.#editKeys(entry, withItem);
    keys.set(entry.key, (keys.get(entry.key) ?? NO_ENTRIES).with(entry));
  }

  remove(member: string, ref: number): void {
    const owned = this.#members.get(member);
    const entry = owned?.entries.get(ref);
    if (owned === undefined || entry === undefined) return;
    this.#touch(entry);
    owned.entries.delete(ref);
    owned.bytes -= memoryOf(entry);
    if (owned.entries.size === 0) this.#members.delete(member);
    const keys = this.#rooms.get(entry.room) as Room;
    const entries = (keys.get(entry.key) as KeyEntries).without(entry);
    if (entries.size > 0) return void keys.set(entry.key, entries);
    keys.delete(entry.key);
    this.#editKeys(entry, withoutItem);
    if (keys.size === 0) this.#rooms.delete(entry.room);
  }

  /**
   * Returns, for each watched room, the keys whose `meta` values have changed since the last call.
   */
  takeChanges(): Map<string, PresenceChange[]> {
    const changes = new Map<string, PresenceChange[]>();
    for (const [room, keys] of this.#before) {
      for (const [key, before] of keys) {
        const after = this.entries(room, key);
        if (!before.hasSameMetas(after))
          valueOf(changes, room, (): PresenceChange[] => []).push({ key, before, after });
      }
    }
    this.#before.clear();
    return changes;
  }

  clear(): void {
    for (const map of [this.#members, this.#rooms, this.#sorted, this.#before]) map.clear();
  }

  #editKeys({ room, key }: PresenceEntry, edit: typeof withItem<string>): void {
    const keys = edit(this.#sorted.get(room) ?? [], key, (a, b) => a < b);
    if (keys.length === 0) this.#sorted.delete(room);
    else this.#sorted.set(room, keys);
  }

  #touch({ room, key }: PresenceEntry): void {
    if (!this.#isWatched(room)) return;
    const keys = valueOf(this.#before, room, (): Room => new Map());
    if (!keys.has(key)) keys.set(key, this.entries(room, key));
  }
}

export function memoryOf({ room, key, meta }: PresenceEntry): number {
  return ENTRY_BYTES + 2 * (room.length + key.length + meta.length);
}

function valueOf<Value>(map: Map<string, Value>, key: string, make: () => Value): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}
