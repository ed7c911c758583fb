/**
 * The memory budget of a map, alone and together with the other maps of its node. The diagram shows
 * what a map accepts at each level of memory use.
 *
 *     0 ───────────────────── limit ───────────────────── twice the limit
 *       writes of this node     │   writes of other nodes,  │  only deletions,
 *                               │   snapshots               │  and values that are not larger
 *
 * Writes from other nodes have a higher limit because they are already acknowledged, so two nodes
 * that fill a map concurrently still converge. Tombstones never block writes below the limit: they
 * are garbage-collected early instead. For each map beyond `freeMaps`, the map's fixed overhead
 * counts like a value, so the budget also limits the number of maps. The records of seen writes get
 * a further eighth of `maxBytes`.
 * @module
 */
import { MERGE_ROOM } from "../../crdt/index.ts";
import type { Row } from "../../crdt/index.ts";
import { HearsayError } from "../../../core/kernel/index.ts";
import type { KindLabel, SharedCrdt } from "./kinds/map-kind.ts";
import { plainWeight, ROW_WEIGHTS, rowWeight } from "./row-weights.ts";
import type { RowWeights } from "./row-weights.ts";
import { adviceFor } from "./shortage.ts";
import type { Shortage } from "./shortage.ts";

/** Memory limits of maps, in bytes. */
export interface ByteLimits {
  /** The limit for all maps of the node together. @default no limit */
  readonly maxBytes?: number | undefined;
  /** The limit for each map. @default no limit */
  readonly maxMapBytes?: number | undefined;
  /**
   * The number of maps whose fixed overhead does not count against `maxBytes`.
   * @default 8
   */
  readonly freeMaps?: number | undefined;
}

/**
 * The fixed overhead of a map, without its rows. `node/platform/map-memory.slow.test.ts` measures
 * it.
 */
const MAP_BYTES = 20 << 10;
/**
 * The overhead of this many maps counts as part of the node, so that a small limit still leaves
 * capacity for rows.
 */
const FREE_MAPS = 8;

/**
 * The maximum number of maps, sets and counters that are open on a `createNode`. Opening more is
 * refused with `ERR_QUEUE_FULL`. Their fixed overhead takes 320 MiB.
 */
export const MAX_MAPS = 16_384;

/** The overhead in bytes that this number of maps counts against `maxBytes`. */
export function bytesOfMaps(count: number, freeMaps: number = FREE_MAPS): number {
  return MAP_BYTES * Math.max(0, count - freeMaps);
}

/** The number of empty maps that fit into `maxBytes`. */
export function mapsWithin({ maxBytes = Infinity, freeMaps = FREE_MAPS }: ByteLimits): number {
  return freeMaps + Math.floor(maxBytes / MAP_BYTES);
}

/** The memory that one map, or all maps of a node, use in bytes. */
export class MapMemory {
  values = 0;
  deletions = 0;
  /** The bytes of snapshots that are loaded but not yet merged. */
  loaded = 0;
  /**
   * The bytes of the tombstones that expiring rows have left behind, or will leave behind when they
   * expire.
   * @internal
   */
  keptExpiries = 0;
  /** The number of writers in the records of seen writes. @internal */
  writers = 0;
  /** The bytes that other nodes on the same heap use of the same limit. @internal */
  otherNodes = 0;
  /** The number of open maps. */
  maps = 0;
  /** See `ByteLimits`. @internal */
  freeMaps: number | undefined = undefined;
  #spares: MapMemory | undefined;

  /** The memory of the node's spare replicas, which takes no room from its program. @internal */
  get spares(): MapMemory {
    return (this.#spares ??= new MapMemory());
  }

  /** The bytes that count against the limit for local writes. @internal */
  get live(): number {
    return this.own + this.otherNodes;
  }

  /** The part of `live` that belongs to this node. @internal */
  get own(): number {
    return this.values + bytesOfMaps(this.maps, this.freeMaps);
  }

  get total(): number {
    return this.live + this.deletions + this.loaded;
  }
}

interface Account extends Omit<Shortage, "used"> {
  readonly memory: MapMemory;
}

interface Sifted {
  readonly fitting: readonly Row<unknown>[];
  /**
   * The limit that the last refused row would exceed. `lacked` is the number of bytes that row
   * needs.
   */
  readonly shortage?: Shortage;
  readonly lacked: number;
}

/**
 * Tombstones are garbage-collected early when they use this fraction of a limit, so that most of
 * the capacity is left for values.
 */
const DELETIONS_KEPT = 1 / 4;
/**
 * Deletions of keys that this node does not have may use this fraction of a limit, however full the
 * map is. It is twice `DELETIONS_KEPT`, because all rows of other nodes get twice the limit.
 */
const DELETIONS_TAKEN = 1 / 2;
/**
 * The fraction of a limit that the tombstones of expired keys may use. It is so small that these
 * tombstones alone never cause early garbage collection. Further keys are dropped a minute after
 * their expiry.
 */
const EXPIRIES_KEPT = DELETIONS_KEPT / 2;

/** The fraction of `maxBytes` that the records of seen writes may use in addition to the rows. */
const WRITERS_KEPT = 1 / 8;
/** The size of one writer in a record of seen writes. */
const WRITER_BYTES = 320;
/**
 * A map remembers at least this many of its last writers, however many maps share `maxBytes`. A
 * deleted key of a forgotten writer can return with a replica that was away for `forgetAfterMs`.
 */
export const MIN_WRITERS = 16;

const PARTS = ["values", "deletions", "loaded", "keptExpiries", "writers", "maps"] as const;

export class MapBudget {
  /** The bytes that the last refused row of another node needed, or 0 if there is no such row. */
  lacked = 0;
  /**
   * @internal The size of a cache. It limits only the tombstones, because the cache evicts values
   * itself.
   */
  cacheBytes: number | undefined = undefined;
  /** @internal */
  isSpare = false;
  /** The number of writers that the map remembers. @internal */
  writers = 0;
  readonly #weights: RowWeights;
  readonly #own = new MapMemory();
  readonly #program: Account;
  #node: MapMemory;
  readonly #accounts: [node: Account, own: Account];
  #keptExpiryCount = 0;

  constructor(kind: KindLabel, limits: ByteLimits, node: MapMemory) {
    const { maxBytes = Infinity, maxMapBytes = Infinity } = limits;
    this.#weights = ROW_WEIGHTS[kind];
    this.#node = node;
    node.freeMaps = limits.freeMaps;
    this.#accounts = [
      { option: "maps.maxBytes", limit: maxBytes, memory: node },
      { option: "maps.maxMapBytes", limit: maxMapBytes, memory: this.#own },
    ];
    this.#program = this.#accounts[0];
    for (const { memory } of this.#accounts) memory.maps++;
  }

  /**
   * Moves the map to or from the account of spare replicas. Spares have only rows of other nodes,
   * which get twice the limit, so together they can use `maxBytes`.
   * @internal
   */
  setSpare(isSpare: boolean): void {
    const { option, limit, memory } = this.#program;
    const account = isSpare
      ? { option, limit: limit / MERGE_ROOM, memory: memory.spares }
      : this.#program;
    account.memory.freeMaps = memory.freeMaps;
    for (const part of PARTS) {
      this.#node[part] -= this.#own[part];
      account.memory[part] += this.#own[part];
    }
    this.#accounts[0] = account;
    this.#node = account.memory;
    this.isSpare = isSpare;
  }

  /** Whether the spares would use at most this share of their memory with this map. @internal */
  fitsAsSpare(share: number): boolean {
    const { limit, memory } = this.#program;
    return memory.spares.total + this.bytes <= share * limit;
  }

  /** @internal */
  get nodeMemory(): MapMemory {
    return this.#program.memory;
  }

  /** @internal */
  setOtherNodes(bytes: number, spareBytes: number): void {
    this.nodeMemory.otherNodes = bytes;
    this.nodeMemory.spares.otherNodes = spareBytes;
  }

  /** The bytes that the values and tombstones use. */
  get bytes(): number {
    return this.#own.values + this.#own.deletions;
  }

  /** The limit that caused a remote row to be refused, if the row would still exceed that limit. */
  get shortage(): Shortage | undefined {
    return this.lacked === 0 ? undefined : this.shortageFor(this.lacked);
  }

  /**
   * Whether the map has too many tombstones, or the node has too many and this map holds its share
   * of them.
   */
  get hasTooManyDeletions(): boolean {
    if (this.#own.deletions > DELETIONS_KEPT * (this.cacheBytes ?? Infinity)) return true;
    return this.#accounts.some(({ limit, memory: { deletions, maps } }) => {
      return deletions > DELETIONS_KEPT * limit && this.#own.deletions * maps >= deletions;
    });
  }

  /**
   * Whether one more row can keep its tombstone after its expiry. If busy maps have used up
   * `EXPIRIES_KEPT` of a limit, each map still gets half of an equal share. More than
   * `maxEntries` tombstones would also cause early garbage collection, so these get half of them.
   * @internal
   */
  canKeepExpiry(maxEntries: number): boolean {
    const hasCapacity = ({ limit, memory }: Account): boolean =>
      memory.keptExpiries < EXPIRIES_KEPT * limit ||
      2 * memory.maps * this.#own.keptExpiries < EXPIRIES_KEPT * limit;
    return (
      2 * this.#keptExpiryCount < maxEntries &&
      this.#own.keptExpiries < EXPIRIES_KEPT * (this.cacheBytes ?? Infinity) &&
      this.#accounts.every(hasCapacity)
    );
  }

  /**
   * Returns how many of `count` writers the map may remember, and accounts for them. A map gets
   * whatever the other maps leave, and at least an equal share.
   * @internal
   */
  keepWriters(count: number): number {
    const { limit, memory } = this.#accounts[0];
    const all = (WRITERS_KEPT * limit) / WRITER_BYTES;
    const left = all - (memory.writers - this.#own.writers);
    this.holdWriters(Math.min(count, Math.floor(Math.max(MIN_WRITERS, left, all / memory.maps))));
    return this.writers;
  }

  /** Sets the number of writers that the map remembers. @internal */
  holdWriters(count: number): void {
    this.#node.writers += count - this.#own.writers;
    this.#own.writers = count;
    this.writers = count;
  }

  /**
   * Returns the limit that `bytes` more from peers or a snapshot would exceed, assuming that other
   * maps grow by `elsewhere` bytes.
   */
  shortageFor(bytes: number, elsewhere = 0): Shortage | undefined {
    for (const { option, limit, memory } of this.#accounts) {
      const used = memory.total + (memory === this.#node ? elsewhere : 0);
      if (used + bytes > MERGE_ROOM * limit) return { option, limit, used };
    }
    return undefined;
  }

  weightOf(row: Row<unknown>): number {
    return rowWeight(this.#weights, row);
  }

  /** The size of a row's encoded value, or `undefined` for a tombstone. @internal */
  lengthOf(row: Row<unknown>): number | undefined {
    return this.#weights.lengthOf(row);
  }

  /** Accounts for a row that was added to the map (`sign` is 1) or removed from it (-1). */
  count(row: Row<unknown>, sign: 1 | -1): void {
    const bytes = sign * this.weightOf(row);
    if (this.#weights.lengthOf(row) === undefined) {
      this.#own.deletions += bytes;
      this.#node.deletions += bytes;
    } else {
      this.#own.values += bytes;
      this.#node.values += bytes;
    }
    if (row.expires === undefined || row.isDisposable === true) return;
    const tombstoneBytes = sign * plainWeight(this.#weights, row.key, undefined, true);
    this.#keptExpiryCount += sign;
    this.#own.keptExpiries += tombstoneBytes;
    this.#node.keptExpiries += tombstoneBytes;
  }

  /** Sets the bytes used by snapshot rows that are waiting to be merged. */
  hold(bytes: number): void {
    this.#node.loaded += bytes - this.#own.loaded;
    this.#own.loaded = bytes;
  }

  /** Releases the memory budget of a closed map to the node's other maps. */
  close(): void {
    for (const part of PARTS) {
      this.#node[part] -= this.#own[part];
      this.#own[part] = 0;
    }
  }

  /**
   * Checks that a local write that replaces the rows `replaced` fits within the limits. `length` is
   * the size of its value, or `undefined` for a deletion.
   * @throws HearsayError `ERR_QUEUE_FULL`
   */
  checkWrite(
    key: string,
    length: number | undefined,
    expires: boolean,
    replaced: readonly Row<unknown>[],
  ): void {
    if (this.#isNoLarger(length, replaced)) return;
    let bytes = plainWeight(this.#weights, key, length, expires);
    for (const row of replaced) {
      if (this.#weights.lengthOf(row) !== undefined) bytes -= this.weightOf(row);
    }
    const shortage =
      length === undefined
        ? this.#deletionShortage(bytes)
        : (this.#ownShortage(bytes) ?? this.shortageFor(bytes));
    if (shortage !== undefined) throw noCapacityError(shortage, bytes, "this write");
  }

  /**
   * Checks that all of these rows fit, because they must be merged atomically.
   * @throws HearsayError `ERR_QUEUE_FULL`
   */
  checkAll(rows: readonly Row<unknown>[], map: SharedCrdt): void {
    const { shortage, lacked } = this.#sift(rows, map);
    if (shortage !== undefined) throw noCapacityError(shortage, lacked, "an agreed update");
  }

  /** Returns the remote rows that fit within the limits. */
  admit(rows: readonly Row<unknown>[], map: SharedCrdt): readonly Row<unknown>[] {
    const { fitting, lacked } = this.#sift(rows, map);
    if (fitting.length < rows.length) this.lacked = lacked;
    return fitting;
  }

  #sift(rows: readonly Row<unknown>[], map: SharedCrdt): Sifted {
    let max = 0;
    for (const row of rows) max += this.weightOf(row);
    if (this.shortageFor(max) === undefined) return { fitting: rows, lacked: 0 };
    // First count the rows that are always accepted, because they free capacity for the other rows.
    const growing = new Map<Row<unknown>, number>();
    let taken = 0;
    for (const row of rows) {
      if (map.covers(row)) continue;
      const replaced = map.replacedBy(row);
      const bytes = replaced.reduce((left, old) => left - this.weightOf(old), this.weightOf(row));
      if (this.#isNoLarger(this.#weights.lengthOf(row), replaced)) taken += bytes;
      else growing.set(row, bytes);
    }
    let refusal: Omit<Sifted, "fitting"> = { lacked: 0 };
    for (const [row, bytes] of growing) {
      const isDeletion = this.#weights.lengthOf(row) === undefined;
      const shortage = isDeletion
        ? this.#deletionShortage(taken + bytes)
        : this.shortageFor(taken + bytes);
      if (shortage === undefined) {
        taken += bytes;
        growing.delete(row);
      } else refusal = { shortage, lacked: Math.max(1, bytes) };
    }
    return { fitting: rows.filter((row) => !growing.has(row)), ...refusal };
  }

  /** Whether a new value or tombstone is no larger than the rows that it replaces. */
  #isNoLarger(length: number | undefined, replaced: readonly Row<unknown>[]): boolean {
    if (length === undefined) return replaced.length > 0;
    let known: number | undefined;
    for (const row of replaced) {
      const old = this.#weights.lengthOf(row);
      if (old !== undefined) known = (known ?? 0) + old;
    }
    return known !== undefined && length <= known;
  }

  #ownShortage(bytes: number): Shortage | undefined {
    for (const { option, limit, memory } of this.#accounts) {
      if (memory.live + bytes > limit) return { option, limit, used: memory.live };
    }
    return undefined;
  }

  #deletionShortage(bytes: number): Shortage | undefined {
    for (const { option, limit, memory } of this.#accounts) {
      const isFull = memory.total + bytes > MERGE_ROOM * limit;
      if (isFull && memory.deletions + bytes > DELETIONS_TAKEN * limit) {
        return { option, limit, used: memory.total };
      }
    }
    return undefined;
  }
}

function noCapacityError(shortage: Shortage, bytes: number, what: string): HearsayError {
  const { option, limit, used } = shortage;
  const where = option === "maps.maxBytes" ? "the maps of this node" : "this map";
  const message = `${option}: expected at most ${limit} bytes in ${where}, got ${used} and ${bytes} more for ${what}. ${adviceFor(shortage)}`;
  return new HearsayError("ERR_QUEUE_FULL", message, { option, received: used + bytes });
}
