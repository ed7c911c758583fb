/**
 * Compares two stores by version vectors. For each origin, a vector contains the time up to which
 * the replica has all updates of that origin.
 *
 *     checksum, vector ──▶         if the checksums agree, the receiver merges the vector
 *     ◀── entries, upTo, vector    the entries newer than the received vector, oldest first;
 *                                  the reply includes a vector if the other side is ahead
 *     entries, upTo ──▶            sent in parts: after each part except the last, the receiver
 *                                  sends its vector again
 *
 * A vector that would fill a quarter of a message is not sent, and ranges are compared instead.
 *
 * A vector can be wrong, because its owner lost its state and restarted, or because a node lies. If
 * the vectors agree but the checksums do not, the mismatch is counted (`vectorsDisagree`), and
 * ranges are compared instead.
 * @see Demers et al. 1987, section 1.3; Golding 1992, timestamped anti-entropy
 * @module
 */
import {
  bool,
  int,
  list,
  record,
  text,
  uint32,
  utf8Size,
} from "../../../../hearsay/src/core/codec/index.ts";
import type { Field } from "../../../../hearsay/src/core/codec/index.ts";
import { MAX_ORIGIN_BYTES } from "./entry.ts";
import {
  readField,
  sameFingerprint,
  writeTagged,
} from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import type { StoreTurn, WordCounts } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import type { Entry } from "./entry.ts";
import type { KeyedStore } from "./keyed-store.ts";

interface OriginTime {
  readonly origin: string;
  readonly time: number;
}

interface VectorMessage<V> {
  readonly gives: boolean;
  readonly wants: boolean;
  /** The checksum of the sender's whole store, split into `high` and `low`. */
  readonly high: number;
  readonly low: number;
  /** Whether the message contains a vector. */
  readonly tells: boolean;
  readonly vector: readonly OriginTime[];
  /** The times to which the receiver can raise its vector after it has merged the entries. */
  readonly upTo: readonly OriginTime[];
  readonly more: boolean;
  readonly entries: readonly Entry<V>[];
}

type Flags = Pick<VectorMessage<unknown>, "gives" | "wants">;
type Part<V> = Pick<VectorMessage<V>, "upTo" | "more" | "entries">;

export const VECTOR_TAG = 3;
/**
 * The maximum number of origins in a version vector. A message with more origins is invalid
 * (`tooMany`). The limit is the default of `maxOrigins`.
 */
const MAX_VECTOR = 65_536;
/** The size of a message without its lists, rounded up. */
const OVERHEAD_BYTES = 64;
/**
 * The size of one row of a vector without the origin's name: a number of nine bytes, and the
 * headers.
 */
const ROW_BYTES = 13;
const NOTHING: Part<never> = { upTo: [], more: false, entries: [] };

export class VectorComparison<V> {
  readonly #store: KeyedStore<V>;
  readonly #beginRanges: (flags: Flags, turn: StoreTurn) => Uint8Array;
  readonly #field: Field<VectorMessage<V>>;

  /** `beginRanges` creates the message that starts a range comparison, which needs no vectors. */
  constructor(store: KeyedStore<V>, beginRanges: (flags: Flags, turn: StoreTurn) => Uint8Array) {
    this.#store = store;
    this.#beginRanges = beginRanges;
    const time = int(0, Number.MAX_SAFE_INTEGER);
    const row = record<OriginTime>({ origin: text(MAX_ORIGIN_BYTES), time });
    this.#field = record<VectorMessage<V>>({
      gives: bool(),
      wants: bool(),
      high: uint32(),
      low: uint32(),
      tells: bool(),
      vector: list(row, MAX_VECTOR),
      upTo: list(row, MAX_VECTOR),
      more: bool(),
      entries: store.field,
    });
  }

  begin(gives: boolean, wants: boolean, turn: StoreTurn): Uint8Array {
    const withVector = this.#write({ gives, wants }, true, NOTHING);
    // A vector that does not fit into a packet is sent only after the checksums are known to
    // differ.
    if (withVector.length <= turn.packetBytes) return withVector;
    return this.#write({ gives, wants }, false, NOTHING);
  }

  /** @throws DecodeError */
  answer(bytes: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    const received = readField(this.#field, bytes);
    const store = this.#store;
    const gained = store.takeAll(received.entries, turn);
    const refused = received.entries.some(({ key }) => store.table.slotOf(key) === undefined);
    if (!refused) for (const { origin, time } of received.upTo) store.raise(origin, time);
    const flags = { gives: received.wants, wants: received.gives };
    if (sameFingerprint(received, store.table.tree.total)) {
      for (const { origin, time } of received.vector) store.raise(origin, time);
      return undefined;
    }
    if (this.#vectorBytes > turn.maxBytes / 4) return this.#beginRanges(flags, turn);
    const isFirst = !received.tells && received.upTo.length === 0 && received.entries.length === 0;
    if (isFirst) return this.#write(flags, true, NOTHING);
    const theirs = new Map(received.vector.map(({ origin, time }) => [origin, time]));
    const mine = store.vector;
    const isBehind =
      received.tells && received.vector.some(({ origin, time }) => time > (mine.get(origin) ?? 0));
    const isAhead =
      received.tells && [...mine].some(([origin, time]) => time > (theirs.get(origin) ?? 0));
    if (received.tells && !isBehind && !isAhead) {
      turn.drop("vectorsDisagree");
      return this.#beginRanges(flags, turn);
    }
    const asks = received.gives && (isBehind || (received.more && gained));
    const gives = received.wants && isAhead;
    if (!asks && !gives) return undefined;
    return this.#write(flags, asks, gives ? this.#part(theirs, turn) : NOTHING);
  }

  /** @throws DecodeError */
  look(bytes: Uint8Array): WordCounts {
    const { vector, upTo, entries } = readField(this.#field, bytes);
    return { sums: 1 + vector.length + upTo.length, listed: 0, asked: 0, entries: entries.length };
  }

  /**
   * Returns the next part of the entries that are newer than the peer's vector, starting with the
   * oldest.
   */
  #part(theirs: ReadonlyMap<string, number>, turn: StoreTurn): Part<V> {
    const { table, field, vector } = this.#store;
    const ahead = [...vector].filter(([origin, time]) => time > (theirs.get(origin) ?? 0));
    const since = ahead.reduce((min, [origin]) => Math.min(min, theirs.get(origin) ?? 0), Infinity);
    const entries: Entry<V>[] = [];
    let capacity = Math.min(
      turn.partBytes ?? Infinity,
      turn.maxBytes - OVERHEAD_BYTES - 2 * this.#vectorBytes,
    );
    let end = Infinity;
    for (const slot of table.times.oldest(since)) {
      const time = table.timeOf(slot);
      if (time <= (theirs.get(table.updateOriginOf(slot)) ?? 0)) continue;
      const entry = table.at(slot);
      capacity -= field.sizeOf([entry]);
      if (capacity < 0 && entries.length > 0) {
        end = time - 1;
        break;
      }
      entries.push(entry);
    }
    const upTo = ahead.map(([origin, time]) => ({ origin, time: Math.min(time, end) }));
    return {
      upTo: upTo.filter(({ origin, time }) => time > (theirs.get(origin) ?? 0)),
      more: end < Infinity,
      entries,
    };
  }

  /**
   * The approximate encoded size of the vector. With too many writers, the vector would leave no
   * space for entries.
   */
  get #vectorBytes(): number {
    let bytes = 0;
    for (const origin of this.#store.vector.keys()) bytes += utf8Size(origin) + ROW_BYTES;
    return bytes;
  }

  #write(flags: Flags, tells: boolean, part: Part<V>): Uint8Array {
    const { high, low } = this.#store.table.tree.total;
    const vector = tells ? [...this.#store.vector].map(([origin, time]) => ({ origin, time })) : [];
    return writeTagged(VECTOR_TAG, this.#field, { ...flags, high, low, tells, vector, ...part });
  }
}
