/**
 * A map with a version for each key. It needs no clock, and supports conditional writes.
 *
 *     get("a")            ──▶ { value, version: 4, by: "ann" }
 *     set("a", value, 4)  ──▶ version 5, or `ERR_STATE`
 *
 * The greater version wins, and the greater replica name breaks ties. The version check is local:
 * if two replicas pass it concurrently, one write is lost when they merge.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { Delta, RefusalReason, Row } from "./delta-crdt.ts";
import { MAX_LEAP } from "./limits.ts";
import { OrderedStore } from "./ordered-store.ts";
import { ValueGuard } from "./values.ts";
import type { ValueOptions } from "./values.ts";

/** A value with its version. */
export interface Versioned<V> {
  readonly value: V;
  readonly version: number;
  /** The replica that wrote the value. */
  readonly by: string;
}

export class VersionedMap<V> extends OrderedStore<V> {
  readonly #guard: ValueGuard<V>;

  constructor(options: ValueOptions<V>) {
    super(options);
    this.#guard = new ValueGuard(options.value, this.limits.maxValueBytes);
  }

  /** The number of keys that have a value. */
  get size(): number {
    return this.entryCount - this.tombstones;
  }

  /** Returns the value of a key with its version, or `undefined` if the key has no value. */
  get(key: string): Versioned<V> | undefined {
    const row = this.row(key);
    if (row?.value === undefined) return undefined;
    return { value: row.value, version: row.order, by: row.replica };
  }

  /**
   * The version of a key. It is 0 if the key was never written. A deleted key has the version of
   * its deletion, as long as the tombstone is kept.
   */
  version(key: string): number {
    return this.row(key)?.order ?? 0;
  }

  /** Returns an iterator over all keys with their values and versions. */
  *entries(): IterableIterator<[key: string, entry: Versioned<V>]> {
    for (const { key, value, order, replica } of this.rows()) {
      if (value !== undefined) yield [key, { value, version: order, by: replica }];
    }
  }

  /**
   * Writes a value with a higher version. After a deletion, the version can increase by more than
   * one. With `expected`, the write happens only if the key has that version on this replica.
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`; `ERR_STATE` if
   * the key's version differs from `expected`
   */
  set(key: string, value: V, expected?: number): Delta<V> {
    this.checkKey("key", key);
    this.#guard.check(value);
    return this.write(key, this.#next(key, expected), value);
  }

  /** @throws HearsayError as `set` does */
  delete(key: string, expected?: number): Delta<V> {
    this.checkKey("key", key);
    return this.write(key, this.#next(key, expected), undefined);
  }

  /**
   * Refuses a version that jumps too far ahead, which an honest replica never writes. A version
   * that no replica could exceed would make the key unwritable.
   */
  protected override refusal({ key, order }: Row<V>): RefusalReason | undefined {
    return order > Math.max(this.version(key), this.floor) + MAX_LEAP ? "leap" : undefined;
  }

  protected override floorRefusal(floor: number): RefusalReason | undefined {
    return floor > this.floor + MAX_LEAP ? "leap" : undefined;
  }

  #next(key: string, expected: number | undefined): number {
    const version = this.version(key);
    if (expected !== undefined && expected !== version) {
      throw new HearsayError(
        "ERR_STATE",
        `expected: ${JSON.stringify(key)} has version ${version}, not ${expected}`,
        { option: "expected", expected: String(version), received: expected },
      );
    }
    return Math.max(version, this.floor) + 1;
  }
}
