/**
 * Saves maps. A large map is saved by appending its changed keys to the snapshot's log, and any
 * other map by rewriting the snapshot.
 *
 * The first save of a process always rewrites the snapshot. A log therefore never continues after a
 * damaged or interrupted segment, and the writer need not know how the loaded file differs from the
 * map.
 * @see docs/protocols/maps.md#the-log
 * @module
 */
import type { Crc32 } from "../../../core/codec/index.ts";
import { writeMapSegment, writeMapSnapshot } from "../../../gossip/maps/protocol/index.ts";
import type { MapStore } from "../../../gossip/maps/protocol/index.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";

/**
 * A map that uses less memory than this has no log, because rewriting it costs little more than the
 * `fsync`.
 */
const LOG_FROM_BYTES = 1 << 19;
/**
 * The snapshot is rewritten when its log reaches this fraction of the size of the base snapshot, or
 * when one save would contain more than this fraction of the keys.
 */
const LOG_SHARE = 1 / 4;
/** Up to this many changed keys are appended, whatever fraction of the map they are. */
const FEW_KEYS = 64;

/** What this process knows about a snapshot that it has written. */
interface Log {
  baseBytes: number;
  bytes: number;
  /**
   * The keys that have changed since the last save began, or `undefined` if there were too many.
   */
  changed: Set<string> | undefined;
}

export class SnapshotWriter {
  readonly #snapshots: SnapshotStore;
  readonly #crc32: Crc32 | undefined;
  readonly #logs = new WeakMap<MapStore, Log>();

  constructor(snapshots: SnapshotStore, crc32: Crc32 | undefined) {
    this.#snapshots = snapshots;
    this.#crc32 = crc32;
  }

  /**
   * Saves at least the changes from before the call. Calls for one map must not overlap. Rejects
   * with the error of the store.
   */
  write(store: MapStore, writtenAtMs: number): Promise<void> {
    const log = this.#logs.get(store);
    if (log?.changed === undefined || log.bytes - log.baseBytes >= LOG_SHARE * log.baseBytes) {
      return this.#rewrite(store, writtenAtMs);
    }
    return this.#append(store, log, log.changed, writtenAtMs);
  }

  async #append(store: MapStore, log: Log, keys: Set<string>, writtenAtMs: number): Promise<void> {
    watch(store, log);
    const size = { bytes: 0 };
    const pieces = counted(writeMapSegment(store, keys, this.#crc32), size);
    let isAppended: boolean | undefined;
    try {
      isAppended = await this.#snapshots.appendSegment?.(store.name, log.bytes, pieces);
    } catch (error) {
      for (const key of log.changed ?? []) keys.add(key);
      log.changed &&= keys;
      throw error;
    }
    if (isAppended === true) log.bytes += size.bytes;
    else await this.#rewrite(store, writtenAtMs);
  }

  #rewrite(store: MapStore, writtenAtMs: number): Promise<void> {
    const snapshots = this.#snapshots;
    this.#logs.delete(store);
    store.watchKeys(undefined);
    const pieces = writeMapSnapshot(store, writtenAtMs, this.#crc32);
    const canAppend = snapshots.isExclusive === true && snapshots.appendSegment !== undefined;
    const isWorthLog = store.compaction === undefined && store.budget.bytes >= LOG_FROM_BYTES;
    return canAppend && isWorthLog
      ? this.#beginLog(store, pieces)
      : snapshots.write(store.name, pieces);
  }

  async #beginLog(store: MapStore, base: Iterable<Uint8Array>): Promise<void> {
    const log: Log = { baseBytes: 0, bytes: 0, changed: undefined };
    watch(store, log);
    await this.#snapshots.write(store.name, counted(base, log));
    log.baseBytes = log.bytes;
    this.#logs.set(store, log);
  }
}

/** Collects the keys that change from now on. */
function watch(store: MapStore, log: Log): void {
  const max = Math.max(FEW_KEYS, LOG_SHARE * store.size);
  log.changed = new Set();
  store.watchKeys((key) => {
    if (log.changed !== undefined && log.changed.add(key).size <= max) return;
    log.changed = undefined;
    store.watchKeys(undefined);
  });
}

function* counted(pieces: Iterable<Uint8Array>, size: { bytes: number }): Iterable<Uint8Array> {
  for (const piece of pieces) {
    size.bytes += piece.length;
    yield piece;
  }
}
