/**
 * The stores of a node by name, and the order in which they are compared.
 *
 * This class implements its own `save` and `restore` for `saveState`, because only the user's
 * `make` can recreate a store.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import {
  HearsayError,
  LazyMap,
  LazySet,
  optionError,
  restoreState,
  saveState,
} from "../../core/kernel/index.ts";
import type { Saved } from "../../core/kernel/index.ts";
import type { Comparison, HostedStore, Store, StoreMaker, StoreSpec } from "./store.ts";
import { StoreChecksum } from "./store-checksum.ts";
import { MAX_STORE_NAME } from "./wire.ts";

export class StoreRow implements HostedStore {
  readonly spec: StoreSpec;
  readonly store: Store;
  readonly checksum: StoreChecksum;
  readonly #comparison: Comparison;

  constructor(spec: StoreSpec, { store, comparison }: HostedStore) {
    this.spec = spec;
    this.store = store;
    this.checksum = new StoreChecksum(spec.store, comparison.summary);
    this.#comparison = comparison;
  }

  get comparison(): Comparison {
    return this.#comparison;
  }
}

export class HostedStores {
  readonly #make: StoreMaker;
  readonly #maxStores: number;
  /** The stores, in the order in which they were opened. */
  private readonly rows = new LazyMap<string, StoreRow>();
  /** The index of the store that is compared first in the next round. */
  private next = 0;
  #names: readonly string[] | undefined;
  /** The stores whose checksum may be outdated. After a restore, these are all stores. */
  readonly #used = new LazySet<StoreRow>();
  #closedCount = 0;

  constructor(make: StoreMaker, maxStores: number) {
    this.#make = make;
    this.#maxStores = maxStores;
  }

  get names(): readonly string[] {
    return (this.#names ??= [...this.rows.keys()]);
  }

  get all(): Iterable<StoreRow> {
    return this.rows.values();
  }

  get size(): number {
    return this.rows.size;
  }

  /** A number that changes whenever a store closes. */
  get closedCount(): number {
    return this.#closedCount;
  }

  get(store: string): StoreRow | undefined {
    return this.rows.get(store);
  }

  /** Returns an open store. @throws HearsayError `ERR_OPTION` if no store has this name */
  find(store: string): StoreRow {
    const row = this.rows.get(store);
    if (row === undefined) throw optionError("store", "the name of an open store", store);
    return row;
  }

  /**
   * Creates the store, unless a store with this name is open.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, and any error of `make`
   */
  open({ store, kind, options }: StoreSpec): void {
    if (this.rows.has(store)) return;
    if (typeof store !== "string" || store === "" || utf8Size(store) > MAX_STORE_NAME) {
      throw optionError("store", `a name of 1..${MAX_STORE_NAME} bytes`, store);
    }
    if (this.rows.size >= this.#maxStores) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `maxStores: ${this.#maxStores} stores are already open. Raise maxStores, or use fewer stores`,
      );
    }
    const spec: StoreSpec = { store, kind, options };
    this.rows.set(store, new StoreRow(spec, this.#make(spec)));
    this.markUsed(store);
    this.#names = undefined;
  }

  close(store: string): void {
    const row = this.rows.get(store);
    if (row === undefined) return;
    row.store.close?.();
    this.rows.delete(store);
    this.#used.delete(row);
    this.#closedCount++;
    this.#names = undefined;
  }

  /** Records that the contents or the replicas of a store may change. */
  markUsed(store: string): void {
    const row = this.rows.get(store);
    if (row !== undefined) this.#used.add(row);
  }

  /** Returns the stores that were marked as used since the previous call. */
  takeUsed(): StoreRow[] {
    const used = [...this.#used];
    this.#used.clear();
    return used;
  }

  /** Returns the next stores to compare in rotation, at most `count` of them. */
  takeTurns(count: number): string[] {
    const { names } = this;
    const turns = Math.min(count, names.length);
    const first = this.next;
    this.next = (first + turns) % Math.max(1, names.length);
    return Array.from({ length: turns }, (_, i) => names[(first + i) % names.length] as string);
  }

  save(): Saved {
    return [Array.from(this.rows.values(), ({ spec }) => spec), saveState(this)];
  }

  restore(saved: Saved): void {
    const [specs, state] = saved as [StoreSpec[], Saved];
    for (const spec of specs) this.open(spec);
    restoreState(this, state);
  }
}

/**
 * Whether a spare has pulled the complete copy of a closing replica. Its search has nothing left to
 * find, and would double the cost of the hand-over.
 */
export function isInheritedSpare({ store, comparison }: StoreRow): boolean {
  return store.isSpare === true && comparison.search?.hasInherited() === true;
}
