/**
 * The compact encoding of a message about ranges, for the strategy `ranges`.
 *
 *     03 · gives · wants · sums · have · ask · entries
 *
 *     sums        count · (range · n · n hashes) …   the sums of n adjacent ranges of equal width
 *     have, ask   count · (range · n · n hashes) …   n versions in one range
 *     range       a node of the binary tree over all positions (the root is 1),
 *                 or 0 · from u32 · last u32
 *     hash        the low 48 bits of a fingerprint
 *
 * No part is larger than the size that `RangeAnswer` reserves for it.
 * @module
 */
import { bool, int, NO_BYTES, Reader, Writer } from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { DecodeError, invariant } from "../../core/kernel/index.ts";
import { POSITIONS } from "./fingerprint-tree.ts";
import { LISTED_VERSION_BYTES, RANGE_STRATEGIES } from "./range-wire.ts";
import type { Range, RangeMessage, RangeSum, RangeVersions } from "./range-wire.ts";

export const COMPACT_RANGE_TAG = 3;

const HASH_BYTES = 6;
/**
 * The leading bytes of a listed version that are not sent. In memory, a version still has eight
 * bytes.
 */
const OMITTED_BYTES = LISTED_VERSION_BYTES - HASH_BYTES;
const FLAG = bool();
const NUMBER = int(0, POSITIONS - 1);

/**
 * Encodes a message. `maxBytes` is an upper bound on its size, so that the entries need not be
 * measured again.
 */
export function writeCompactRanges<E>(
  message: RangeMessage<E>,
  entries: Field<readonly E[]>,
  maxBytes: number,
): Uint8Array {
  const writer = new Writer(new Uint8Array(maxBytes));
  writer.uint8(COMPACT_RANGE_TAG);
  FLAG.write(writer, message.gives);
  FLAG.write(writer, message.wants);
  writeSums(writer, message.sums);
  writeLists(writer, message.have);
  writeLists(writer, message.ask);
  entries.write(writer, message.entries);
  invariant(writer.at <= maxBytes, "a message about ranges exceeds its reserved size");
  return writer.bytes.subarray(0, writer.at);
}

/** Reads the bytes after the tag. @throws DecodeError */
export function readCompactRanges<E>(
  bytes: Uint8Array,
  entries: Field<readonly E[]>,
): RangeMessage<E> {
  const reader = new Reader(bytes);
  return {
    strategy: RANGE_STRATEGIES.indexOf("ranges"),
    gives: FLAG.read(reader),
    wants: FLAG.read(reader),
    sums: readSums(reader),
    have: readLists(reader),
    ask: readLists(reader),
    whole: [],
    rest: [],
    entries: entries.read(reader),
  };
}

function writeSums(writer: Writer, sums: readonly RangeSum[]): void {
  const runs: RangeSum[][] = [];
  let previous: RangeSum | undefined;
  for (const sum of sums) {
    const isNext = previous?.last === sum.from - 1 && widthOf(previous) === widthOf(sum);
    if (isNext) runs.at(-1)?.push(sum);
    else runs.push([sum]);
    previous = sum;
  }
  NUMBER.write(writer, runs.length);
  for (const run of runs) {
    writeRange(writer, run[0] as RangeSum);
    NUMBER.write(writer, run.length);
    for (const { high, low } of run) {
      writer.uint16(high);
      writer.uint32(low);
    }
  }
}

function readSums(reader: Reader): RangeSum[] {
  const sums: RangeSum[] = [];
  for (let runs = NUMBER.read(reader); runs > 0; runs--) {
    const first = readRange(reader);
    const width = widthOf(first);
    const end = first.from + width * NUMBER.read(reader);
    if (end > POSITIONS) throw new DecodeError("outOfRange", "a range exceeds the last position");
    for (let { from } = first; from < end; from += width) {
      sums.push({ from, last: from + width - 1, high: reader.uint16(), low: reader.uint32() });
    }
  }
  return sums;
}

function writeLists(writer: Writer, lists: readonly RangeVersions[]): void {
  NUMBER.write(writer, lists.length);
  for (const list of lists) {
    const { versions = NO_BYTES } = list;
    writeRange(writer, list);
    NUMBER.write(writer, versions.length / LISTED_VERSION_BYTES);
    for (let at = 0; at < versions.length; at += LISTED_VERSION_BYTES) {
      for (let i = OMITTED_BYTES; i < LISTED_VERSION_BYTES; i++)
        writer.uint8(versions[at + i] as number);
    }
  }
}

function readLists(reader: Reader): RangeVersions[] {
  const lists: RangeVersions[] = [];
  for (let left = NUMBER.read(reader); left > 0; left--) {
    const { from, last } = readRange(reader);
    const count = NUMBER.read(reader);
    reader.need(count * HASH_BYTES);
    const versions = new Uint8Array(count * LISTED_VERSION_BYTES);
    for (let at = 0; at < versions.length; at += LISTED_VERSION_BYTES) {
      for (let i = OMITTED_BYTES; i < LISTED_VERSION_BYTES; i++) versions[at + i] = reader.uint8();
    }
    lists.push({ from, last, versions });
  }
  return lists;
}

function writeRange(writer: Writer, range: Range): void {
  const width = widthOf(range);
  const isNode = width > 1 && POSITIONS % width === 0 && range.from % width === 0;
  NUMBER.write(writer, isNode ? (POSITIONS + range.from) / width : 0);
  if (isNode) return;
  writer.uint32(range.from);
  writer.uint32(range.last);
}

function readRange(reader: Reader): Range {
  const node = NUMBER.read(reader);
  if (node === 0) {
    const range = { from: reader.uint32(), last: reader.uint32() };
    if (range.from > range.last)
      throw new DecodeError("malformed", "a range ends before its start");
    return range;
  }
  const firstOfLevel = 0x8000_0000 >>> Math.clz32(node);
  const width = POSITIONS / firstOfLevel;
  const from = (node - firstOfLevel) * width;
  return { from, last: from + width - 1 };
}

function widthOf({ from, last }: Range): number {
  return last + 1 - from;
}
