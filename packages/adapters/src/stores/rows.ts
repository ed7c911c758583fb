/**
 * The layout of a stored value in the rows of a map, which limits keys to 1 KiB and values to 64
 * KiB.
 *
 *     k<key>                 header │ the first part of the value
 *     h<hash of a long key>  header │ the key │ the first part of the value
 *     p<stamp>.<writer>.<n>  header │ a further part, called a piece
 *
 *     header, with sizes in bytes:
 *     format 1 │ isText 1 │ pieces 2 │ length of a long key 2 │ writer 4 │ stamp 8 │ expiresAt 8
 *
 * The pieces of each write have their own keys, so a reader never mixes the pieces of two writes.
 * @module
 */
import { createHash } from "node:crypto";

/** Uniquely identifies a write in the cluster. */
export interface WriteId {
  /**
   * Approximately the microseconds since 1970, and always greater than the stamp of every write
   * that the writing instance had seen.
   */
  readonly stamp: number;
  readonly writer: number;
}

export interface Header extends WriteId {
  readonly isText: boolean;
  /** The number of further rows that the value occupies. */
  readonly pieces: number;
  /** The expiry in milliseconds since 1970, or `Infinity`. */
  readonly expiresAt: number;
}

export interface Row extends Header {
  /** The key of the value, or `undefined` in a piece. */
  readonly key: string | undefined;
  /** The whole row. Its part of the value begins at `partAt`. */
  readonly bytes: Uint8Array;
  readonly partAt: number;
}

export type EncodedRow = readonly [rowKey: string, bytes: Uint8Array];

const FORMAT = 1;
/** The total size of the header fields in the diagram above. */
const HEADER_BYTES = 26;
/**
 * A shared scratch buffer for reading and writing headers, because creating a `DataView` for each
 * row costs more than copying the header.
 */
const HEADER = new DataView(new ArrayBuffer(HEADER_BYTES));
/**
 * The maximum size of a row after its header. It is below a map's limit of 64 KiB, because the map
 * adds a few bytes of its own.
 */
const PART_BYTES = 65_000;
/** The approximate length of `p<stamp>.<writer>.<n>`. */
const PIECE_KEY_LENGTH = 34;
/**
 * The size of the longest key that is stored unhashed. With its prefix, such a key fits into a
 * map's key limit of 1 KiB.
 */
const SHORT_KEY_BYTES = 1000;
/**
 * The estimated memory overhead of a row in the map and the store, in addition to its key and
 * bytes, and the extra overhead of a time to live.
 */
const ROW_WEIGHT = 600;
const EXPIRY_WEIGHT = 384;
/**
 * Matches lone surrogates. Keys that contain them are hashed, because UTF-8 would turn every lone
 * surrogate into the same character.
 */
const ILL_FORMED = /\p{Surrogate}/u;

export function rowKeyOf(key: string): string {
  if (Buffer.byteLength(key) <= SHORT_KEY_BYTES && !ILL_FORMED.test(key)) return `k${key}`;
  return `h${createHash("sha256").update(key, "utf16le").digest("base64url")}`;
}

/**
 * The prefixes of the rows that can hold a key with this prefix. A hash hides the prefix, so all
 * long keys are candidates.
 */
export function rowPrefixesOf(prefix: string): string[] {
  return [`k${prefix}`, "h"];
}

export function pieceKeysOf({ stamp, writer, pieces }: Header): string[] {
  return Array.from({ length: pieces }, (_, index) => `p${stamp}.${writer}.${index}`);
}

export function isSameWrite(a: WriteId, b: WriteId | undefined): boolean {
  return a.stamp === b?.stamp && a.writer === b.writer;
}

/** Estimates the bytes of memory that a row uses on an instance. */
export function weightOf(keyLength: number, bytes: number, expires: boolean): number {
  return ROW_WEIGHT + 2 * keyLength + bytes + (expires ? EXPIRY_WEIGHT : 0);
}

/** Returns an upper bound on the total weight of a value's rows. */
export function weightOfValue(key: string, bytes: number, expires: boolean): number {
  const rowKey = rowKeyOf(key);
  const all = bytes + (rowKey.startsWith("h") ? 2 * key.length : 0);
  const pieces = Math.max(0, Math.ceil(all / PART_BYTES) - 1);
  const ofPieces = pieces * weightOf(PIECE_KEY_LENGTH, HEADER_BYTES, expires);
  return weightOf(rowKey.length, HEADER_BYTES + all, expires) + ofPieces;
}

/** Returns how many bytes of a value fit into its first row. */
export function firstPartBytes(key: string): number {
  return PART_BYTES - (rowKeyOf(key).startsWith("h") ? 2 * key.length : 0);
}

export function encodeRows(
  key: string,
  value: Uint8Array,
  { stamp, writer, isText, expiresAt }: Omit<Header, "pieces">,
): { header: Header; first: EncodedRow; pieces: EncodedRow[] } {
  const rowKey = rowKeyOf(key);
  const longKey = rowKey.startsWith("h") ? key : "";
  const inFirst = PART_BYTES - 2 * longKey.length;
  const count = Math.ceil(Math.max(0, value.length - inFirst) / PART_BYTES);
  const header = { stamp, writer, isText, expiresAt, pieces: count };
  if (count === 0)
    return { header, first: [rowKey, encodeRow(header, longKey, value)], pieces: [] };
  const pieces = pieceKeysOf(header).map((pieceKey, index): EncodedRow => {
    const start = inFirst + index * PART_BYTES;
    return [pieceKey, encodeRow(header, "", value.subarray(start, start + PART_BYTES))];
  });
  return {
    header,
    first: [rowKey, encodeRow(header, longKey, value.subarray(0, inFirst))],
    pieces,
  };
}

/** Decodes a row. Returns `undefined` if the bytes were not written by a store. */
export function decodeRow(rowKey: string, bytes: Uint8Array): Row | undefined {
  if (bytes.length < HEADER_BYTES || bytes[0] !== FORMAT) return undefined;
  for (let i = 0; i < HEADER_BYTES; i++) HEADER.setUint8(i, bytes[i] as number);
  const stamp = HEADER.getFloat64(10);
  const partAt = HEADER_BYTES + HEADER.getUint16(4);
  if (!Number.isSafeInteger(stamp) || partAt > bytes.length) return undefined;
  let key: string | undefined;
  if (rowKey.startsWith("k")) key = rowKey.slice(1);
  else if (rowKey.startsWith("h")) key = viewOf(bytes, HEADER_BYTES, partAt).toString("utf16le");
  return {
    key,
    isText: bytes[1] === 1,
    pieces: HEADER.getUint16(2),
    writer: HEADER.getUint32(6),
    stamp,
    expiresAt: HEADER.getFloat64(18),
    bytes,
    partAt,
  };
}

/** Returns the row's part of the value, without copying it. */
export function partOf({ bytes, partAt }: Row): Buffer {
  return viewOf(bytes, partAt, bytes.length);
}

function viewOf(bytes: Uint8Array, start: number, end: number): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start);
}

function encodeRow(header: Header, longKey: string, part: Uint8Array): Buffer {
  const partAt = HEADER_BYTES + 2 * longKey.length;
  HEADER.setUint8(0, FORMAT);
  HEADER.setUint8(1, header.isText ? 1 : 0);
  HEADER.setUint16(2, header.pieces);
  HEADER.setUint16(4, 2 * longKey.length);
  HEADER.setUint32(6, header.writer);
  HEADER.setFloat64(10, header.stamp);
  HEADER.setFloat64(18, header.expiresAt);
  const row = Buffer.allocUnsafe(partAt + part.length);
  for (let i = 0; i < HEADER_BYTES; i++) row[i] = HEADER.getUint8(i);
  if (longKey !== "") row.write(longKey, HEADER_BYTES, "utf16le");
  row.set(part, partAt);
  return row;
}
