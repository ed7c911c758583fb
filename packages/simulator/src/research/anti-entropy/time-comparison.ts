/**
 * Compares two stores by time, starting with the newest entries, for as long as the checksums of
 * the whole stores differ.
 *
 *     recent     entries younger than recentMs, checksum ──▶
 *                ◀── the peer's entries of that age, checksum
 *                if the checksums still differ, a full comparison follows
 *
 *     peelBack   the newest 16 entries, checksum ──▶
 *                ◀── the peer's entries of that age, checksum
 *                the next 32 entries, checksum ──▶ …    until the checksums agree
 *
 * If little has changed since two nodes last agreed, both strategies find the changes immediately.
 * `recentMs` must exceed the time that an update needs to reach all nodes, or full comparisons
 * become too frequent. Peel back needs no such parameter.
 * @see Demers et al. 1987, section 1.3
 * @module
 */
import { bool, int, record, uint32 } from "../../../../hearsay/src/core/codec/index.ts";
import type { Field } from "../../../../hearsay/src/core/codec/index.ts";
import { assertNever } from "../../../../hearsay/src/core/kernel/index.ts";
import { TICKS_PER_MS, versionOf } from "./entry.ts";
import {
  clusterMsOf,
  readField,
  sameFingerprint,
  versionKey,
  writeTagged,
} from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import type { StoreTurn, WordCounts } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import type { Entry } from "./entry.ts";
import type { KeyedStore } from "./keyed-store.ts";

export type TimeStrategy = "recent" | "peelBack";

/** The kinds of message in this comparison. */
const KINDS = ["recent", "recentReply", "batch", "next"] as const;

interface TimeMessage<V> {
  readonly kind: number;
  readonly gives: boolean;
  readonly wants: boolean;
  /** The time interval that the message covers, from `floor` (inclusive) to `below` (exclusive). */
  readonly below: number;
  readonly floor: number;
  /** The approximate number of entries in the next batch. */
  readonly size: number;
  /** The checksum of the sender's whole store, split into `high` and `low`. */
  readonly high: number;
  readonly low: number;
  readonly entries: readonly Entry<V>[];
}

type Flags = Pick<TimeMessage<unknown>, "gives" | "wants">;

export const TIME_TAG = 2;
const END_OF_TIME = Number.MAX_SAFE_INTEGER;
/**
 * The number of entries in the first batch. Each further batch is twice as large, up to the limit
 * of a message.
 */
const FIRST_BATCH = 16;
const LARGEST_BATCH = 1 << 20;
/** The size of a message without its entries, rounded up. */
const OVERHEAD_BYTES = 64;

export class TimeComparison<V> {
  readonly #store: KeyedStore<V>;
  readonly #recentMs: number;
  readonly #beginFull: (flags: Flags, turn: StoreTurn) => Uint8Array;
  readonly #field: Field<TimeMessage<V>>;

  /** `beginFull` creates the message that starts a full comparison. */
  constructor(
    store: KeyedStore<V>,
    recentMs: number,
    beginFull: (flags: Flags, turn: StoreTurn) => Uint8Array,
  ) {
    this.#store = store;
    this.#recentMs = recentMs;
    this.#beginFull = beginFull;
    const time = int(0, END_OF_TIME);
    this.#field = record<TimeMessage<V>>({
      kind: int(0, KINDS.length - 1),
      gives: bool(),
      wants: bool(),
      below: time,
      floor: time,
      size: int(0, LARGEST_BATCH),
      high: uint32(),
      low: uint32(),
      entries: store.field,
    });
  }

  begin(strategy: TimeStrategy, gives: boolean, wants: boolean, turn: StoreTurn): Uint8Array {
    const flags = { gives, wants };
    if (strategy === "peelBack") {
      if (gives) return this.#batch(flags, END_OF_TIME, FIRST_BATCH, turn.packetBytes);
      return this.#write("next", flags, END_OF_TIME, 0, [], FIRST_BATCH);
    }
    const floor = Math.max(0, Math.floor(clusterMsOf(turn) - this.#recentMs) * TICKS_PER_MS);
    const { entries, reached } = this.#newest(END_OF_TIME, floor, Infinity, turn.maxBytes);
    return this.#write("recent", flags, END_OF_TIME, gives ? reached : floor, gives ? entries : []);
  }

  /** @throws DecodeError */
  answer(bytes: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    const received = readField(this.#field, bytes);
    this.#store.takeAll(received.entries, turn);
    const flags = { gives: received.wants, wants: received.gives };
    const agrees = sameFingerprint(received, this.#store.table.tree.total);
    if (agrees) return undefined;
    const kind = KINDS[received.kind] as (typeof KINDS)[number];
    switch (kind) {
      case "recent": {
        const ours = received.wants ? this.#lacked(received, turn.maxBytes) : [];
        return this.#write("recentReply", flags, received.below, received.floor, ours);
      }
      case "recentReply":
        return this.#beginFull(flags, turn);
      case "batch": {
        const ours = received.wants ? this.#lacked(received, turn.maxBytes) : [];
        if (received.floor === 0 && ours.length === 0) return undefined;
        const size = Math.min(LARGEST_BATCH, 2 * received.size);
        return this.#write("next", flags, received.floor, 0, ours, size);
      }
      case "next":
        if (received.below === 0 || !received.wants) return undefined;
        return this.#batch(
          flags,
          received.below,
          Math.max(1, received.size),
          Math.min(turn.maxBytes, turn.partBytes ?? Infinity),
        );
      default:
        return assertNever(kind);
    }
  }

  /** @throws DecodeError */
  look(bytes: Uint8Array): WordCounts {
    return { sums: 1, listed: 0, asked: 0, entries: readField(this.#field, bytes).entries.length };
  }

  /** Encodes a batch with the newest entries that are older than `below`. */
  #batch(flags: Flags, below: number, size: number, maxBytes: number): Uint8Array {
    const { entries, reached } = this.#newest(below, 0, size, maxBytes);
    return this.#write("batch", flags, below, reached, entries, size);
  }

  /**
   * Returns about `size` of the newest entries that are older than `below` and not older than
   * `floor`. Entries with the same time stay together. The result contains all entries from the
   * time `reached` up to `below`.
   */
  #newest(
    below: number,
    floor: number,
    size: number,
    maxBytes: number,
  ): { entries: Entry<V>[]; reached: number } {
    const { table, field } = this.#store;
    const entries: Entry<V>[] = [];
    let capacity = maxBytes - OVERHEAD_BYTES;
    let reached = below;
    for (const slot of table.times.newest(below)) {
      const time = table.timeOf(slot);
      if (time < floor) break;
      if (time < reached && entries.length >= size) return { entries, reached };
      const entry = table.at(slot);
      capacity -= field.sizeOf([entry]);
      if (capacity < 0 && entries.length > 0) {
        // If only some entries of one instant fit, the next batch includes all entries of that
        // instant.
        const isTorn = time === reached && reached + 1 < below;
        return { entries, reached: isTorn ? reached + 1 : reached };
      }
      entries.push(entry);
      reached = time;
    }
    return { entries, reached: floor };
  }

  /** Returns the local entries of the message's time interval that the message does not contain. */
  #lacked({ below, floor, entries }: TimeMessage<V>, maxBytes: number): Entry<V>[] {
    const { table, field } = this.#store;
    const theirs = new Set<number>();
    for (const entry of entries) {
      const { high, low } = versionOf(entry);
      theirs.add(versionKey(high, low));
    }
    const lacked: Entry<V>[] = [];
    let capacity = maxBytes - OVERHEAD_BYTES;
    for (const slot of table.times.newest(below)) {
      if (table.timeOf(slot) < floor) break;
      const { tree } = table;
      if (theirs.has(versionKey(tree.highOf(slot), tree.lowOf(slot)))) continue;
      const entry = table.at(slot);
      capacity -= field.sizeOf([entry]);
      if (capacity < 0) break;
      lacked.push(entry);
    }
    return lacked;
  }

  #write(
    kind: (typeof KINDS)[number],
    { gives, wants }: Flags,
    below: number,
    floor: number,
    entries: readonly Entry<V>[],
    size = 0,
  ): Uint8Array {
    const { high, low } = this.#store.table.tree.total;
    const message = {
      kind: KINDS.indexOf(kind),
      gives,
      wants,
      below,
      floor,
      size,
      high,
      low,
      entries,
    };
    return writeTagged(TIME_TAG, this.#field, message);
  }
}
