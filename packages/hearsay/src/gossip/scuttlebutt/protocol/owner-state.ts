/**
 * The keys of one owner, in the order of their versions. This is the data that Scuttlebutt
 * reconciles.
 *
 *     version   1     2     3     4     5     6     7        version = 7, the newest
 *               ·    zone   ·     ·   ✝ip    ·    load       · overwritten; ✝ tombstone
 *                                 floor                      tombstones up to here were collected
 *
 * Each write takes the next version, and each key has the version of its last write. A node that
 * has the state up to version v therefore lacks exactly the keys with greater versions, and a
 * truncated delta omits only the newest keys. That is the invariant of Scuttlebutt.
 *
 * A deletion is stored as a tombstone. The floor is the version of the last tombstone that was
 * garbage-collected. A node whose version is below the floor may still hold keys that were deleted,
 * so it gets the whole state.
 * @see van Renesse, Dumitriu, Gough, Thomas 2008, Efficient reconciliation and flow control for
 * anti-entropy protocols
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { later, NEVER, stateClass } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { StateConfig } from "./config.ts";
import { EntryList } from "./entry-list.ts";
import { toBytes, toStored } from "./stored-value.ts";
import type { StoredValue } from "./stored-value.ts";
import type { DeltaEntry, OwnerDelta } from "./wire.ts";

/** An owner's key with its value. It is immutable: a write creates a new entry. */
export interface StateEntry {
  readonly key: string;
  readonly version: number;
  /** The value, or `undefined` for a tombstone. */
  readonly value: StoredValue | undefined;
  /** The time at which the key expires, on this node's clock. */
  readonly expiresAt: Instant;
  /** The time at which the entry was last updated, on this node's clock. */
  readonly since: Instant;
}

/** A key before and after a delta or a write. */
export interface KeyChange {
  readonly before: StateEntry | undefined;
  readonly after: StateEntry | undefined;
}

/** Why a delta was refused. It is reported as a drop reason. */
export type DeltaRefusal = "staleDelta" | "gapInDelta" | "disorderedDelta" | "ownerTooLarge";

/**
 * The overhead of an entry in addition to its key and value. It is a round figure for the version
 * and the timestamps.
 */
const ENTRY_BYTES = 32;
const NONE_DELETED = { keys: 0, bytes: 0 } as const;

export class OwnerState {
  static {
    stateClass("OwnerState", this);
  }

  readonly owner: string;
  readonly hash: number;
  generation: number;
  version = 0;
  /** Tombstones up to this version were garbage-collected. */
  floor = 0;
  bytes = 0;
  /** The number of tombstones, and the bytes that they use. */
  deleted: { readonly keys: number; readonly bytes: number } = NONE_DELETED;
  /** All entries, including tombstones. */
  entries: EntryList<StateEntry> = new EntryList();

  constructor(owner: string, generation: number) {
    this.owner = owner;
    this.hash = hashOf(owner);
    this.generation = generation;
  }

  /** The entries with a version greater than `version`, oldest first. */
  after(version: number): StateEntry[] {
    const newer: StateEntry[] = [];
    if (version >= this.version) return newer;
    for (const entry of this.entries.values()) if (entry.version > version) newer.push(entry);
    return newer;
  }

  /** Whether a node at `version` may still hold deleted keys whose tombstones were removed. */
  needsWholeState(version: number): boolean {
    return version > 0 && version < this.floor;
  }

  /**
   * Starts a generation after this version. A node with an earlier version has keys of another
   * generation, and receives the whole state.
   */
  beginAfter(version: number): void {
    this.version = version;
    this.floor = version;
  }

  /** Applies a write by the owner. A value of `undefined` deletes the key. */
  write(key: string, value: Uint8Array | undefined, expiresAt: Instant, now: Instant): KeyChange {
    const before = this.entries.get(key);
    const after = { key, version: ++this.version, value: toStored(value), expiresAt, since: now };
    this.put(after);
    return { before, after };
  }

  /**
   * Removes the owner's tombstones that are older than `graceMs`. Returns false if there are none.
   */
  collect(graceMs: number, now: Instant): boolean {
    return this.forgetWhile(({ since }) => now >= later(since, graceMs));
  }

  /**
   * Removes the older half of the owner's tombstones to free capacity. Returns false if there are
   * no tombstones.
   */
  forgetHalf(): boolean {
    let left = Math.ceil(this.deleted.keys / 2);
    return this.forgetWhile(() => left-- > 0);
  }

  private forgetWhile(isDue: (entry: StateEntry) => boolean): boolean {
    let floor = 0;
    for (const entry of this.entries.values()) {
      if (entry.value !== undefined) continue;
      if (!isDue(entry)) break;
      floor = entry.version;
      this.remove(entry.key);
    }
    if (floor === 0) return false;
    this.floor = floor;
    // Increment the version, so that other nodes notice the new floor.
    this.version++;
    return true;
  }

  /** Starts a new generation of the owner with its current keys. */
  moveTo(generation: number, now: Instant): void {
    const all = [...this.entries.values()];
    this.generation = generation;
    this.version = 0;
    this.floor = 0;
    this.clear();
    for (const { key, value, expiresAt } of all) {
      if (value !== undefined) this.write(key, toBytes(value), expiresAt, now);
    }
    // Increment the version, so that other nodes notice the new generation even if it has no keys.
    this.version++;
  }

  /** Merges a received delta. Returns the changed keys, or the reason why the delta was refused. */
  apply(delta: OwnerDelta, limits: StateConfig, now: Instant): KeyChange[] | DeltaRefusal {
    const isNewGeneration = delta.generation > this.generation;
    const known = isNewGeneration ? 0 : this.version;
    if (delta.generation < this.generation || delta.upTo <= known) return "staleDelta";
    if (delta.from > known) return "gapInDelta";
    if (!isOrdered(delta)) return "disorderedDelta";
    // A delta for a node without any state lists all current keys, so it replaces the local keys.
    // Keys that arrived from other nodes in the meantime may have been deleted, and their
    // tombstones removed.
    const isOutrun = delta.from === 0 && known < delta.floor;
    const replaces = isNewGeneration || delta.whole || isOutrun;
    const received = replaces
      ? delta.entries
      : delta.entries.filter((entry) => entry.version > known);
    if (!this.hasCapacity(received, replaces, delta.floor, limits)) return "ownerTooLarge";
    const old = replaces ? this.clear() : undefined;
    const changes: KeyChange[] = [];
    for (const { key, version, value, ttlMs } of received) {
      const before = old === undefined ? this.entries.get(key) : old.get(key);
      if (!isNewGeneration && before?.version === version) {
        this.put(before);
        continue;
      }
      const expiresAt = ttlMs === 0 ? NEVER : later(now, ttlMs);
      const after = { key, version, value: toStored(value), expiresAt, since: now };
      this.put(after);
      changes.push({ before, after });
    }
    for (const before of old?.values() ?? []) {
      if (this.entries.get(before.key) === undefined) changes.push({ before, after: undefined });
    }
    if (isNewGeneration) this.floor = 0;
    this.generation = delta.generation;
    this.version = delta.upTo;
    this.raiseFloor(delta.floor);
    return changes;
  }

  /** Removes all entries and returns them, so that the caller can replace them. */
  private clear(): EntryList<StateEntry> {
    const old = this.entries;
    this.entries = new EntryList();
    this.bytes = 0;
    this.deleted = NONE_DELETED;
    return old;
  }

  /**
   * Raises the floor and drops the tombstones up to it. A node that has all versions up to the
   * floor does not need these tombstones.
   */
  private raiseFloor(floor: number): void {
    if (floor <= this.floor || floor > this.version) return;
    this.floor = floor;
    for (const { key, version, value } of this.entries.values()) {
      if (version > floor) break;
      if (value === undefined) this.remove(key);
    }
  }

  private hasCapacity(
    entries: readonly DeltaEntry[],
    replaces: boolean,
    floor: number,
    limits: StateConfig,
  ): boolean {
    let bytes = replaces ? 0 : this.bytes;
    let count = replaces ? 0 : this.entries.size;
    for (const entry of replaces ? [] : this.entries.values()) {
      // These tombstones do not count, because applying the delta removes them.
      if (entry.version > floor) break;
      if (entry.value !== undefined) continue;
      count--;
      bytes -= entryBytes(entry);
    }
    for (const { key, value } of entries) {
      const known = replaces ? undefined : this.entries.get(key);
      const isForgotten = known?.value === undefined && (known?.version ?? 0) <= floor;
      const before = isForgotten ? undefined : known;
      if (before === undefined) count++;
      else bytes -= entryBytes(before);
      bytes += entryBytes({ key, value });
    }
    return bytes <= limits.maxOwnerBytes && count <= limits.maxKeys;
  }

  private put(entry: StateEntry): void {
    this.remove(entry.key);
    this.entries.add(entry);
    this.count(entry, 1);
  }

  private remove(key: string): void {
    const entry = this.entries.get(key);
    if (entry === undefined) return;
    this.entries.delete(entry);
    this.count(entry, -1);
  }

  private count(entry: StateEntry, sign: 1 | -1): void {
    const bytes = sign * entryBytes(entry);
    this.bytes += bytes;
    if (entry.value !== undefined) return;
    this.deleted = { keys: this.deleted.keys + sign, bytes: this.deleted.bytes + bytes };
  }
}

/** The bytes that a key counts towards its owner's limit. */
export function entryBytes({ key, value }: Pick<StateEntry, "key" | "value">): number {
  return ENTRY_BYTES + utf8Size(key) + (value?.length ?? 0);
}

/**
 * Whether the versions increase, no key occurs twice, and all versions are within the delta's
 * range.
 */
function isOrdered({ from, upTo, entries, whole }: OwnerDelta): boolean {
  let last = whole ? 0 : from;
  const keys = new Set<string>();
  for (const { key, version } of entries) {
    if (version <= last || version > upTo || keys.has(key)) return false;
    last = version;
    keys.add(key);
  }
  return true;
}

/**
 * Hashes a name with FNV-1a over its UTF-16 code units, and mixes the result so that owners are
 * spread over all 32 bits.
 */
export function hashOf(name: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  return mixed(hash);
}

/** The finalizer of MurmurHash3: each input bit affects about half of the output bits. */
export function mixed(number: number): number {
  let hash = number ^ (number >>> 16);
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
