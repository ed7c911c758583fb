/**
 * A key-value store for strings and bytes, with a time to live. Every instance holds a full
 * replica. Each adapter has its own `SharedStore`, and the adapters with the same name on one node
 * share the rows.
 *
 *     set, delete ──▶ await the initial sync ──▶ write locally ──▶ replicate to all ──▶ resolve
 *     get         ──▶ await the initial sync ──▶ read locally
 *
 * The pieces of a large value reach all instances before its first row does, so readers see either
 * the old value or the new value.
 * @module
 */
import { randomInt } from "node:crypto";
import { HearsayError } from "hearsay";
import type { HearsayNode, ReadyOptions } from "hearsay";
import { CONVERGENCE_MS, isBytes, optionError } from "hearsay/internal";
import { pause } from "../node/calls.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { readyWithin } from "../node/ready-wait.ts";
import { inBatches } from "./batches.ts";
import {
  encodeRows,
  firstPartBytes,
  isSameWrite,
  partOf,
  pieceKeysOf,
  rowKeyOf,
  weightOfValue,
} from "./rows.ts";
import type { Header, Row } from "./rows.ts";
import { StoreRows } from "./store-rows.ts";
import type { StoreChange, StoreSettings } from "./store-rows.ts";
import { ofNode } from "./store-watchers.ts";

export interface StoredFacts {
  readonly bytes: number;
  /** The time of the write, in milliseconds since 1970. */
  readonly writtenAt: number;
  /** The remaining time to live, or `Infinity`. */
  readonly ttlMs: number;
}

/**
 * The number of characters in a store key, including its namespace. Longer keys are rejected with
 * `ERR_OPTION`. In UTF-16, the longest key fills about half of a row.
 */
const MAX_STORE_KEY_LENGTH = 16_384;
/**
 * The size of a value in a store, in bytes, regardless of the store's `maxBytes`. Larger values are
 * rejected with `ERR_MESSAGE_TOO_LARGE`, because every instance holds a copy of each value.
 */
const MAX_STORE_VALUE_BYTES: number = 64 << 20;
/** Keeps about 1 MiB of pieces in flight. */
const PIECES_AT_ONCE = 16;
/**
 * How long the writes of a closing store wait for the initial sync. The value is the default
 * timeout of a map write.
 */
const CLOSING_WAIT_MS = 2 * CONVERGENCE_MS;

/** Returns the rows of each open store of a node, indexed by the store's name. */
export function openRowsOf(node: HearsayNode): Map<string, StoreRows> {
  return ofNode<StoreRows>(node, "rows");
}

export class SharedStore {
  readonly #name: string;
  readonly #program: ProgramNode;
  readonly #rows: StoreRows;
  readonly #writer = randomInt(2 ** 32);
  readonly #writes = new Set<Promise<unknown>>();
  /** Resolves after the initial sync, or rejects if this adapter closes first. */
  readonly #ready: Promise<void>;
  #rejectReady!: (error: Error) => void;

  /** `settings` and `onChange` are ignored if another adapter already has the rows open. */
  constructor(
    program: ProgramNode,
    name: string,
    settings: StoreSettings,
    onChange: (change: StoreChange) => void,
  ) {
    const open = openRowsOf(program.node);
    const rows = open.get(name) ?? new StoreRows(program, name, settings, onChange);
    open.set(name, rows);
    rows.users++;
    this.#name = name;
    this.#program = program;
    this.#rows = rows;
    this.#ready = new Promise((resolve, reject) => {
      this.#rejectReady = reject;
      rows.ready.then(resolve, reject);
    });
    // Each call to the store receives this error, so it is not an unhandled rejection.
    this.#ready.catch(() => {});
  }

  async ready(options?: ReadyOptions): Promise<void> {
    await Promise.all([this.#rows.readyWith(options), this.#ready]);
  }

  /**
   * Resolves with a string if a string was stored, and otherwise with a copy of the bytes.
   * @param withTtl transforms a string that has an expiry, given its remaining time to live
   */
  async get(
    key: string,
    withTtl?: (text: string, ttlMs: number) => string,
  ): Promise<string | Buffer | undefined> {
    await this.#admit();
    const rows = this.#rowsOf(key);
    if (rows === undefined) return undefined;
    const { isText, expiresAt } = rows[0];
    const bytes = isText && rows.length === 1 ? partOf(rows[0]) : Buffer.concat(rows.map(partOf));
    if (!isText) return bytes;
    if (withTtl === undefined || expiresAt === Infinity) return bytes.toString();
    return withTtl(bytes.toString(), expiresAt - this.#rows.nowMs());
  }

  async facts(key: string): Promise<StoredFacts | undefined> {
    await this.#admit();
    const rows = this.#rowsOf(key);
    if (rows === undefined) return undefined;
    const [{ stamp, expiresAt }] = rows;
    const bytes = rows.reduce((sum, row) => sum + partOf(row).length, 0);
    return { bytes, writtenAt: stamp / 1000, ttlMs: expiresAt - this.#rows.nowMs() };
  }

  async has(key: string): Promise<boolean> {
    await this.#admit();
    return this.#rowsOf(key) !== undefined;
  }

  async keys(prefix: string): Promise<string[]> {
    await this.#admit();
    const keys = this.#rows.withPrefix(prefix).map(({ key }) => key);
    return keys.filter((key) => this.#rowsOf(key) !== undefined);
  }

  /**
   * Sets a value. A time to live of 0 or less deletes the key.
   * @throws HearsayError `ERR_OPTION` and `ERR_MESSAGE_TOO_LARGE` before anything is written; the
   * errors of a map's `set`
   */
  async set(key: string, value: unknown, ttlMs: number = Infinity): Promise<void> {
    checkKey(key);
    if (typeof ttlMs !== "number" || Number.isNaN(ttlMs)) {
      throw optionError("ttl", "a number", ttlMs);
    }
    if (ttlMs <= 0) return void (await this.delete(key));
    const isText = typeof value === "string";
    if (!isText && !isBytes(value)) {
      throw optionError("value", "a string or bytes (serialize the value first)", typeof value);
    }
    // Copy the bytes, because the caller may modify them while the write is waiting.
    const bytes = typeof value === "string" ? Buffer.from(value) : new Uint8Array(value);
    const wholeMs = Math.ceil(ttlMs);
    if (this.#rows.settings.durable) this.#checkOneRow(key, bytes);
    else this.#checkSize(key, bytes, wholeMs);
    await this.#inOrder(key, () => this.#write(key, bytes, isText, wholeMs));
  }

  /**
   * Resolves with whether the key had a value on this instance. The deletion is replicated either
   * way, because a value may be in flight.
   */
  async delete(key: string): Promise<boolean> {
    let had = false;
    await this.#inOrder(key, () => {
      had = this.#rowsOf(key) !== undefined;
      return this.#delete(rowKeyOf(key));
    });
    return had;
  }

  /**
   * Deletes the values with this prefix that this instance currently holds, except those that are
   * overwritten before their batch is processed.
   */
  async clear(prefix: string): Promise<void> {
    const clear = async (): Promise<void> => {
      await this.#admit();
      const arriving = [...this.#rows.largeWrites.keys()].filter((key) => key.startsWith(prefix));
      const present = inBatches(this.#rows.withPrefix(prefix), async (row) => {
        if (isSameWrite(row, this.#rows.get(row.rowKey))) await this.#delete(row.rowKey);
      });
      await Promise.all([present, ...arriving.map((key) => this.delete(key))]);
    };
    await this.#counted(clear());
  }

  get isWriting(): boolean {
    return this.#writes.size > 0;
  }

  /**
   * Resolves when the pending calls have settled. Calls that are still waiting for the initial sync
   * are rejected.
   */
  async endCalls(): Promise<void> {
    const { node, platform } = this.#program;
    if (this.isWriting) await readyWithin(() => this.#ready, CLOSING_WAIT_MS, platform);
    if (!this.#rows.isReady) {
      const message = `the store "${this.#name}" was closed before it had loaded its values, so this call had no effect: await ready() first`;
      this.#rejectReady(new HearsayError("ERR_STATE", message));
    }
    // Also await `pause`, because pending reads may be waiting for it.
    await Promise.allSettled([...this.#writes, pause(node)]);
  }

  async close(): Promise<void> {
    if (--this.#rows.users > 0) return;
    openRowsOf(this.#program.node).delete(this.#name);
    await this.#rows.close();
  }

  /**
   * Resolves when a call may start, in the order of the calls. Any pause for the event loop comes
   * before the read: with a pause after the read, a cache would keep a value that was invalidated
   * during the pause.
   */
  #admit(): Promise<void> {
    return (this.#rows.isReady ? pause(this.#program.node) : undefined) ?? this.#ready;
  }

  /**
   * Returns all rows of a value if the value is complete and has not expired. The expiry is checked
   * here because a blocked event loop delays the expiry in the map.
   */
  #rowsOf(key: string): [Row, ...Row[]] | undefined {
    const first = this.#rows.get(rowKeyOf(key));
    if (first === undefined || first.expiresAt <= this.#rows.nowMs()) return undefined;
    if (first.pieces === 0) return [first];
    const pieces = pieceKeysOf(first).flatMap((rowKey) => this.#rows.get(rowKey) ?? []);
    return pieces.length === first.pieces ? [first, ...pieces] : undefined;
  }

  /**
   * Requires a durable value to fit into one row. Several rows would not commit atomically, and no
   * eviction would remove the pieces of a failed write.
   */
  #checkOneRow(key: string, { length }: Uint8Array): void {
    const limit = firstPartBytes(key);
    if (length <= limit) return;
    const message = `the durable store "${this.#name}" takes a value of at most ${limit} bytes, but this value has ${length}: keep it in a table of your own`;
    throw new HearsayError("ERR_MESSAGE_TOO_LARGE", message, {
      expected: `at most ${limit} bytes`,
      received: length,
    });
  }

  #checkSize(key: string, value: Uint8Array, ttlMs: number): void {
    const weight = weightOfValue(key, value.length, ttlMs !== Infinity);
    const { maxBytes } = this.#rows.settings;
    if (weight <= maxBytes && value.length <= MAX_STORE_VALUE_BYTES) return;
    const isAbsolute = value.length > MAX_STORE_VALUE_BYTES;
    const expected = isAbsolute ? MAX_STORE_VALUE_BYTES : maxBytes;
    const received = isAbsolute ? value.length : weight;
    const advice = isAbsolute ? "keep it elsewhere" : "raise maxBytes, or keep it elsewhere";
    const message = `the store "${this.#name}" takes a value of at most ${expected} bytes, but this value needs ${received}: ${advice}`;
    throw new HearsayError("ERR_MESSAGE_TOO_LARGE", message, {
      option: "maxBytes",
      expected: `at most ${expected} bytes`,
      received,
    });
  }

  /** Writes of one key begin in the order of their calls. */
  #inOrder<T>(key: string, write: () => Promise<T>): Promise<T> {
    const inOrder = async (): Promise<T> => {
      await this.#admit();
      while (this.#rows.largeWrites.has(key)) await this.#rows.largeWrites.get(key);
      return await write();
    };
    return this.#counted(inOrder());
  }

  #counted<T>(write: Promise<T>): Promise<T> {
    const forget = (): boolean => this.#writes.delete(write);
    this.#writes.add(write);
    write.then(forget, forget);
    return write;
  }

  async #write(key: string, value: Uint8Array, isText: boolean, ttlMs: number): Promise<void> {
    const rows = this.#rows;
    const now = this.#rows.nowMs();
    const stamp = (rows.latestStamp = Math.max(Math.floor(now * 1000), rows.latestStamp + 1));
    const write = { stamp, writer: this.#writer, isText, expiresAt: now + ttlMs };
    const { header, first, pieces } = encodeRows(key, value, write);
    const [rowKey] = first;
    let replaced: Header | undefined;
    try {
      if (pieces.length > 0) {
        const sent = inBatches(pieces, (piece) => rows.set(piece, ttlMs), PIECES_AT_ONCE);
        // Queued writes of this key resume only after this write does, because they await a promise
        // that is derived from `sent`.
        const forget = (): void => void this.#rows.largeWrites.delete(key);
        this.#rows.largeWrites.set(key, sent.then(forget, forget));
        await sent;
      }
      replaced = rows.get(rowKey);
      await rows.set(first, ttlMs);
    } finally {
      this.#discardPieces(rowKey, replaced);
      this.#discardPieces(rowKey, header);
    }
  }

  async #delete(rowKey: string): Promise<void> {
    const deleted = this.#rows.get(rowKey);
    try {
      await this.#rows.delete(rowKey);
    } finally {
      this.#discardPieces(rowKey, deleted);
    }
  }

  /**
   * Deletes the pieces of a write, unless it is still the current write of the key. Pieces that no
   * instance discards, for example after a crash, are eventually evicted.
   */
  #discardPieces(rowKey: string, write: Header | undefined): void {
    if (write === undefined || write.pieces === 0) return;
    if (isSameWrite(write, this.#rows.get(rowKey))) return;
    for (const pieceKey of pieceKeysOf(write)) {
      if (this.#rows.get(pieceKey) !== undefined) this.#rows.discard(pieceKey);
    }
  }
}

function checkKey(key: string): void {
  if (key.length <= MAX_STORE_KEY_LENGTH) return;
  throw optionError("key", `at most ${MAX_STORE_KEY_LENGTH} characters`, key.length);
}
