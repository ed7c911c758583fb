/**
 * The map behind a store on one instance: its rows, their memory use, and their eviction.
 * @module
 */
import type { ReadyOptions, ReplicatedMap, TopicEncoding } from "hearsay";
import { DAY_MS } from "hearsay/internal";
import { expiryNowMs } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { Eviction } from "./eviction.ts";
import { decodeRow, rowPrefixesOf, weightOf } from "./rows.ts";
import type { EncodedRow, Row } from "./rows.ts";
import { WriteOrder } from "./write-order.ts";
import type { Weighed } from "./write-order.ts";

/** A change of a key: the key was set, or it was deleted, has expired or was evicted. */
export interface StoreChange {
  readonly type: "set" | "delete";
  readonly key: string;
  /** Whether this instance has made the change. */
  readonly isLocal: boolean;
}

export interface StoreSettings {
  /** The size above which the store evicts; `Infinity` for a durable store. */
  readonly maxBytes: number;
  readonly durable: boolean;
  /** Rejects if a durable store must not start without values. */
  readonly checkEmpty?: () => Promise<void>;
}

/**
 * An encoding that does not copy rows on each read, which is safe because no row leaves the store.
 */
const AS_THEY_ARE: TopicEncoding<Uint8Array> = {
  encode: (row) => row,
  decode: (row) => row,
  takesViews: true,
};
const EVERYWHERE = { copies: "all" } as const;
/**
 * The maximum time to live that a map accepts. A value with a longer time to live is hidden once it
 * expires, and is eventually evicted.
 */
const YEAR_MS = 365 * DAY_MS;

export class StoreRows {
  /** Resolves when this instance has synchronized with the other instances. */
  readonly ready: Promise<void>;
  /**
   * For each key, the write whose pieces are in flight. Later writes of the key must wait for it,
   * or it would overwrite them.
   */
  readonly largeWrites: Map<string, Promise<void>> = new Map();
  readonly settings: StoreSettings;
  /** The number of adapters that share the rows. */
  users = 0;
  /** The greatest stamp that this instance has seen. */
  latestStamp = 0;
  /** The clock for stamps and expiry times. */
  readonly nowMs: () => number;
  readonly #map: ReplicatedMap<Uint8Array>;
  readonly #order = new WriteOrder();
  readonly #eviction: Eviction;
  readonly #onChange: (change: StoreChange) => void;
  readonly #unsent: (error: unknown) => void;
  /**
   * Whether the initial sync has finished. Until then, eviction is disabled because the oldest rows
   * may be missing, and arriving rows are not reported as changes.
   */
  #isReady = false;

  constructor(
    program: ProgramNode,
    name: string,
    settings: StoreSettings,
    onChange: (change: StoreChange) => void,
  ) {
    const { node, platform } = program;
    const { maxBytes, durable } = settings;
    const map = node.map(name, { encoding: AS_THEY_ARE, durable });
    this.nowMs = () => expiryNowMs(program, durable);
    this.settings = settings;
    this.#map = map;
    this.#onChange = onChange;
    this.#unsent = unsentReporter(program, name);
    this.#eviction = new Eviction(this.#order, maxBytes, {
      platform,
      rank: () => map.view().holders.filter((replica) => replica < node.name).length,
      evict: ({ rowKey }) => {
        this.#note(rowKey, undefined, true);
        this.discard(rowKey);
      },
    });
    // A node with `holdAll` may already hold rows of this map.
    for (const [rowKey, bytes] of map) this.#note(rowKey, bytes, false);
    map.watch(({ key, value, isLocal }) => this.#note(key, value, isLocal));
    this.ready = map.ready().then(async () => {
      if (!durable) map.useAsCache(maxBytes);
      else if (map.size === 0) await settings.checkEmpty?.();
      this.#isReady = true;
      this.#eviction.grown();
    });
    // Each call to the store receives this error, so it is not an unhandled rejection.
    this.ready.catch(() => {});
  }

  /** Like `ready`, but accepts the options of a map's `ready`. */
  async readyWith(options?: ReadyOptions): Promise<void> {
    await this.#map.ready(options);
    await this.ready;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  get(rowKey: string): Row | undefined {
    const bytes = this.#map.get(rowKey);
    return bytes && decodeRow(rowKey, bytes);
  }

  /** The first rows of the values whose keys begin with a prefix. */
  withPrefix(prefix: string): (Weighed & { readonly key: string })[] {
    const rowKeys = rowPrefixesOf(prefix).flatMap((start) =>
      Array.from(this.#map.keys({ prefix: start })),
    );
    const rows = rowKeys.map((rowKey) => this.#order.get(rowKey));
    return rows.filter((row): row is Weighed & { key: string } => {
      return row?.key?.startsWith(prefix) === true;
    });
  }

  /** Resolves when the other instances have the row. */
  set([rowKey, bytes]: EncodedRow, ttlMs: number): Promise<unknown> {
    const options = ttlMs > YEAR_MS ? EVERYWHERE : { copies: EVERYWHERE.copies, ttlMs };
    const isEverywhere = this.#map.set(rowKey, bytes, options);
    this.#eviction.written();
    return isEverywhere;
  }

  delete(rowKey: string): Promise<unknown> {
    return this.#map.delete(rowKey, EVERYWHERE);
  }

  /** Deletes a row in the background. */
  discard(rowKey: string): void {
    this.#map.delete(rowKey).catch((error: { readonly code?: string }) => {
      // `ERR_STATE` means that this node has closed, and the other instances will evict the row.
      if (error.code !== "ERR_STATE") this.#unsent(error);
    });
  }

  close(): Promise<void> {
    this.#eviction.close();
    return this.#map.close({ keepSnapshot: true });
  }

  #note(rowKey: string, bytes: Uint8Array | undefined, isLocal: boolean): void {
    let key = this.#order.get(rowKey)?.key;
    if (bytes === undefined) this.#order.delete(rowKey);
    else {
      // A row that no store has written uses memory too. It gets stamp 0, so it is evicted first.
      const row = decodeRow(rowKey, bytes);
      const { stamp = 0, writer = 0, expiresAt = Infinity } = row ?? {};
      key = row?.key;
      const weight = weightOf(rowKey.length, bytes.length, expiresAt !== Infinity);
      this.#order.add({ rowKey, key, stamp, writer, weight });
      this.latestStamp = Math.max(this.latestStamp, stamp);
      if (this.#isReady) this.#eviction.grown();
    }
    if (key === undefined || !this.#isReady) return;
    this.#onChange({ type: bytes === undefined ? "delete" : "set", key, isLocal });
  }
}
