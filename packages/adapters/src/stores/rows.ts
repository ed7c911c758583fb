/**
 * How a store keeps a value in rows of a map, which takes keys of 1 KiB and values of 64 KiB.
 *
 *     k<key>                 header │ the first part of the value
 *     h<hash of a long key>  header │ the key │ the first part of the value
 *     p<stamp>.<writer>.<n>  header │ a further part: a piece
 *
 *     header   format 1 │ isText 1 │ pieces 2 │ bytes of a long key 2 │ writer 4 │ stamp 8 │ expiresAt 8
 *
 * The pieces of each write have keys of their own, so a reader never mixes two writes.
 * @module
 */
import { createHash } from "node:crypto";

/** Names one write in the cluster. */
export interface WriteId {
  /** About µs since 1970, and greater than that of each write which its instance had. */
  readonly stamp: number;
  readonly writer: number;
}

export interface Header extends WriteId {
  readonly isText: boolean;
  /** Further rows of the value. */
  readonly pieces: number;
  /** Ms since 1970, or `Infinity`. */
  readonly expiresAt: number;
}

export interface Row extends Header {
  /** The key of the value; none in a piece. */
  readonly key: string | undefined;
  /** A view into the memory of the map. */
  readonly part: Buffer;
}

export type EncodedRow = readonly [rowKey: string, bytes: Uint8Array];

const FORMAT = 1;
/** The sum of the header's fields in the diagram above. */
const HEADER_BYTES = 26;
/** Bytes of a row after its header: below a map's 64 KiB, because the map adds a few of its own. */
const PART_BYTES = 65_000;
/** About the length of `p<stamp>.<writer>.<n>`. */
const PIECE_KEY_LENGTH = 34;
/** With its prefix, such a key fits into a map's 1 KiB. */
const SHORT_KEY_BYTES = 1000;
/**
 * What the map and the store need for a row beside its key and bytes, and for a time to live.
 * Estimates.
 */
const ROW_WEIGHT = 600;
const EXPIRY_WEIGHT = 384;
/** UTF-8 would turn each half of a surrogate pair into the same character. */
const ILL_FORMED = /\p{Surrogate}/u;

export function rowKeyOf(key: string): string {
  if (Buffer.byteLength(key) <= SHORT_KEY_BYTES && !ILL_FORMED.test(key)) return `k${key}`;
  return `h${createHash("sha256").update(key, "utf16le").digest("base64url")}`;
}

export function pieceKeysOf({ stamp, writer, pieces }: Header): string[] {
  return Array.from({ length: pieces }, (_, index) => `p${stamp}.${writer}.${index}`);
}

export function isSameWrite(a: WriteId, b: WriteId | undefined): boolean {
  return a.stamp === b?.stamp && a.writer === b.writer;
}

/** Bytes of memory that a row takes at an instance. */
export function weightOf(keyLength: number, bytes: number, expires: boolean): number {
  return ROW_WEIGHT + 2 * keyLength + bytes + (expires ? EXPIRY_WEIGHT : 0);
}

/** What all rows of a value take at most. */
export function weightOfValue(key: string, bytes: number, expires: boolean): number {
  const rowKey = rowKeyOf(key);
  const all = bytes + (rowKey.startsWith("h") ? 2 * key.length : 0);
  const pieces = Math.max(0, Math.ceil(all / PART_BYTES) - 1);
  const ofPieces = pieces * weightOf(PIECE_KEY_LENGTH, HEADER_BYTES, expires);
  return weightOf(rowKey.length, HEADER_BYTES + all, expires) + ofPieces;
}

/** The bytes of a value that fit into its first row. */
export function firstPartBytes(key: string): number {
  return PART_BYTES - (rowKeyOf(key).startsWith("h") ? 2 * key.length : 0);
}

export function encodeRows(
  key: string,
  value: Uint8Array,
  write: Omit<Header, "pieces">,
): { header: Header; first: EncodedRow; pieces: EncodedRow[] } {
  const rowKey = rowKeyOf(key);
  const longKey = Buffer.from(rowKey.startsWith("h") ? key : "", "utf16le");
  const inFirst = PART_BYTES - longKey.length;
  const header = { ...write, pieces: Math.ceil(Math.max(0, value.length - inFirst) / PART_BYTES) };
  const pieces = pieceKeysOf(header).map((pieceKey, index): EncodedRow => {
    const start = inFirst + index * PART_BYTES;
    return [
      pieceKey,
      Buffer.concat([encodeHeader(header, 0), value.subarray(start, start + PART_BYTES)]),
    ];
  });
  const parts = [encodeHeader(header, longKey.length), longKey, value.subarray(0, inFirst)];
  return { header, first: [rowKey, Buffer.concat(parts)], pieces };
}

/** `undefined` for bytes that no store has written. */
export function decodeRow(rowKey: string, bytes: Uint8Array): Row | undefined {
  if (bytes.length < HEADER_BYTES || bytes[0] !== FORMAT) return undefined;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const stamp = buffer.readDoubleBE(10);
  const partAt = HEADER_BYTES + buffer.readUInt16BE(4);
  if (!Number.isSafeInteger(stamp) || partAt > bytes.length) return undefined;
  let key: string | undefined;
  if (rowKey.startsWith("k")) key = rowKey.slice(1);
  else if (rowKey.startsWith("h")) key = buffer.toString("utf16le", HEADER_BYTES, partAt);
  return {
    key,
    isText: buffer[1] === 1,
    pieces: buffer.readUInt16BE(2),
    writer: buffer.readUInt32BE(6),
    stamp,
    expiresAt: buffer.readDoubleBE(18),
    part: buffer.subarray(partAt),
  };
}

function encodeHeader(header: Header, keyBytes: number): Buffer {
  const buffer = Buffer.allocUnsafe(HEADER_BYTES);
  buffer[0] = FORMAT;
  buffer[1] = header.isText ? 1 : 0;
  buffer.writeUInt16BE(header.pieces, 2);
  buffer.writeUInt16BE(keyBytes, 4);
  buffer.writeUInt32BE(header.writer, 6);
  buffer.writeDoubleBE(header.stamp, 10);
  buffer.writeDoubleBE(header.expiresAt, 18);
  return buffer;
}
