/**
 * The messages of a range comparison, which contain sums, lists of versions, and entries.
 *
 *     01 · [strategy, gives, wants, sums, have, ask, whole, rest, entries]
 *
 *     sums    from, last, high, low (16 bytes)   the sender's sum of each range
 *     have    [[from, last, versions] …]         the sender's versions (8 bytes each) in each range
 *     ask     [[from, last, versions] …]         versions whose entries the sender requests
 *     whole   [[from, last] …]                   ranges whose entries are all in this message
 *     rest    [[from, last] …]                   ranges that follow in later messages
 *
 * @module
 */
import {
  bool,
  bytes,
  int,
  list,
  NEVER_EMPTY,
  Reader,
  record,
  uint32,
} from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { DecodeError } from "../../core/kernel/index.ts";
import { POSITIONS } from "./fingerprint-tree.ts";
import type { Fingerprint } from "../../core/kernel/index.ts";
import { MAX_BYTES } from "./wire.ts";

export const RANGE_STRATEGIES = ["full", "checksum", "merkle", "ranges"] as const;

/** The positions from `from` to `last`, inclusive. */
export interface Range {
  readonly from: number;
  readonly last: number;
}

export interface RangeSum extends Range, Fingerprint {}

export interface RangeVersions extends Range {
  /** The concatenated versions, of eight bytes each. */
  readonly versions: Uint8Array | undefined;
}

export interface RangeMessage<E> {
  /** The index of the range strategy. */
  readonly strategy: number;
  readonly gives: boolean;
  readonly wants: boolean;
  readonly sums: readonly RangeSum[];
  readonly have: readonly RangeVersions[];
  readonly ask: readonly RangeVersions[];
  readonly whole: readonly Range[];
  readonly rest: readonly Range[];
  readonly entries: readonly E[];
}

/** The first byte of a range message. */
export const RANGE_TAG = 1;
export const ALL_POSITIONS: Range = { from: 0, last: POSITIONS - 1 };

/** The size of an encoded sum, which consists of four 32-bit numbers. */
export const SUM_BYTES = 16;
export const LISTED_VERSION_BYTES = 8;
/** The size of an encoded range, or of the header and bounds of a list of versions. */
export const RANGE_BYTES = 16;
/**
 * The maximum number of ranges of one kind in a message, as many as a 16-bit array header of
 * msgpack can count. A message with more is invalid (`tooMany`).
 */
const MAX_RANGES = 65_535;

const BOUNDS = { from: uint32(), last: uint32() };
const RANGES = list(record<Range>(BOUNDS), MAX_RANGES);
const VERSIONS = list(record<RangeVersions>({ ...BOUNDS, versions: bytes(MAX_BYTES) }), MAX_RANGES);

const RAW = bytes(MAX_BYTES);

/**
 * The encoding of the sums as one byte string, without a header for each sum. Sums are the largest
 * part of most messages.
 */
const SUMS: Field<readonly RangeSum[]> = {
  ...NEVER_EMPTY,
  zero: [],
  read: (reader) => {
    const raw = RAW.read(reader) ?? new Uint8Array(0);
    if (raw.length % SUM_BYTES !== 0) throw new DecodeError("malformed", "incomplete checksum");
    const view = new DataView(raw.buffer, raw.byteOffset, raw.length);
    return Array.from({ length: raw.length / SUM_BYTES }, (_, i) => {
      const at = i * SUM_BYTES;
      const [from, last] = [view.getUint32(at), view.getUint32(at + 4)];
      return { from, last, high: view.getUint32(at + 8), low: view.getUint32(at + 12) };
    });
  },
  write: (writer, sums) => {
    const raw = new Uint8Array(sums.length * SUM_BYTES);
    const view = new DataView(raw.buffer);
    for (const [i, { from, last, high, low }] of sums.entries()) {
      const at = i * SUM_BYTES;
      view.setUint32(at, from);
      view.setUint32(at + 4, last);
      view.setUint32(at + 8, high);
      view.setUint32(at + 12, low);
    }
    RAW.write(writer, raw);
  },
  sizeOf: (sums) => RAW.sizeOf(new Uint8Array(sums.length * SUM_BYTES)),
};

/**
 * A cache of message encodings. The key is the encoding of the entries, which many stores can
 * share.
 */
const MESSAGE_FIELDS = /* @__PURE__ */ new WeakMap<object, object>();

export function rangeMessageField<E>(entries: Field<readonly E[]>): Field<RangeMessage<E>> {
  const known = MESSAGE_FIELDS.get(entries) as Field<RangeMessage<E>> | undefined;
  if (known !== undefined) return known;
  const field = record<RangeMessage<E>>({
    strategy: int(0, 3),
    gives: bool(),
    wants: bool(),
    sums: SUMS,
    have: VERSIONS,
    ask: VERSIONS,
    whole: RANGES,
    rest: RANGES,
    entries,
  });
  MESSAGE_FIELDS.set(entries, field);
  return field;
}

/**
 * Returns a version as one number, made of the 48 of its 64 bits that the compact encoding keeps.
 */
export function versionKey(high: number, low: number): number {
  return (high & 0xffff) * POSITIONS + low;
}

export class VersionList {
  readonly #bytes: number[] = [];

  add(high: number, low: number): void {
    for (const word of [high, low]) {
      this.#bytes.push(word >>> 24, (word >>> 16) & 0xff, (word >>> 8) & 0xff, word & 0xff);
    }
  }

  toBytes(): Uint8Array {
    return new Uint8Array(this.#bytes);
  }
}

/** Decodes a list of versions, indexed by `versionKey`. @throws DecodeError */
export function readVersions({ versions }: RangeVersions): Map<number, Fingerprint> {
  const raw = versions ?? new Uint8Array(0);
  if (raw.length % LISTED_VERSION_BYTES !== 0)
    throw new DecodeError("malformed", "incomplete version");
  const reader = new Reader(raw);
  const read = new Map<number, Fingerprint>();
  while (reader.left > 0) {
    const high = reader.uint32();
    const low = reader.uint32();
    read.set(versionKey(high, low), { high, low });
  }
  return read;
}
