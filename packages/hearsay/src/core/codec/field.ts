/**
 * Field descriptors. Each descriptor is one object that reads, writes and measures a value.
 *
 * Messages are tables of descriptors (`message.ts`), so decoding, encoding and size cannot
 * disagree. Every field of variable size takes a limit, which is checked before memory is
 * allocated.
 * @module
 */
import {
  addressBytes,
  addressHost,
  addressPort,
  DecodeError,
  formatAddress,
  optionError,
} from "../kernel/index.ts";
import type { Address, DecodeReason, Slab } from "../kernel/index.ts";
import * as read from "./msgpack-read.ts";
import * as write from "./msgpack-write.ts";
import type { Reader } from "./reader.ts";
import { decodeUtf8, utf8Size, writeUtf8 } from "./utf8.ts";
import type { Writer } from "./writer.ts";

/** The wire encoding of one kind of value. */
export interface Field<T> {
  /** The value that an absent field or nil decodes to. */
  readonly zero: T;
  /** Whether a message without this value is malformed. */
  readonly mandatory: boolean;
  /** @throws DecodeError */
  read(reader: Reader): T;
  /** Writes a value. */
  write(writer: Writer, value: T): void;
  /** The exact number of bytes that `write` needs. */
  sizeOf(value: T): number;
  /** Whether an omittable field omits this value. */
  isEmpty(value: T): boolean;
}

/** The common part of fields that are always written, although a reader accepts their absence. */
export const NEVER_EMPTY = { mandatory: false, isEmpty: (): boolean => false };

/** An integer in `[min, max]`. `beyond` is the drop reason for values outside that range. */
export function int<T extends number = number>(
  min: number = Number.MIN_SAFE_INTEGER,
  max: number = Number.MAX_SAFE_INTEGER,
  beyond: DecodeReason = "outOfRange",
): Field<T> {
  return {
    zero: 0 as T,
    mandatory: false,
    read: (reader) => read.readInt(reader, min, max, beyond) as T,
    write: write.writeInt,
    sizeOf: write.intSize,
    isEmpty: (value) => value === 0,
  };
}

/** An unsigned integer of 8 bits. */
export function uint8<T extends number = number>(): Field<T> {
  return int<T>(0, 0xff);
}

/** An unsigned integer of 16 bits. */
export function uint16<T extends number = number>(): Field<T> {
  return int<T>(0, 0xffff);
}

/** An unsigned integer of 32 bits. */
export function uint32<T extends number = number>(): Field<T> {
  return int<T>(0, 0xffffffff);
}

/** A boolean. */
export function bool(): Field<boolean> {
  return {
    zero: false,
    mandatory: false,
    read: read.readBool,
    write: write.writeBool,
    sizeOf: () => 1,
    isEmpty: (value) => !value,
  };
}

/** A 64-bit floating-point number. */
export function float64(): Field<number> {
  return {
    zero: 0,
    mandatory: false,
    read: read.readFloat64,
    write: write.writeFloat64,
    sizeOf: () => 9,
    isEmpty: (value) => value === 0,
  };
}

/**
 * A string of at most `maxBytes` bytes of UTF-8. The limit applies when decoding; senders must
 * check the length earlier.
 */
export function text<T extends string = string>(maxBytes: number): Field<T> {
  checkLimit("maxBytes", maxBytes);
  return {
    zero: "" as T,
    mandatory: false,
    read: (reader) => readText(reader, maxBytes) as T,
    write: writeText,
    sizeOf: textSize,
    isEmpty: (value) => value === "",
  };
}

/**
 * A byte array of at most `maxBytes`. `undefined` is encoded as msgpack's nil, and stays distinct
 * from an empty array. The decoded value is a copy, so a message may outlive its datagram.
 * @param slab allocates the copy; useful for many short values that are released at about the
 *   same time
 */
export function bytes(maxBytes: number, slab?: Slab): Field<Uint8Array | undefined> {
  checkLimit("maxBytes", maxBytes);
  return {
    zero: undefined,
    mandatory: false,
    read: (reader) => readBytes(reader, maxBytes, slab),
    write: (writer, value) =>
      value === undefined ? write.writeNil(writer) : writeBytes(writer, value),
    sizeOf: (value) => (value === undefined ? 1 : bytesSize(value)),
    isEmpty: (value) => value === undefined || value.length === 0,
  };
}

/** Like `bytes`, but a value is a view into the reader's bytes. */
export function viewedBytes(maxBytes: number): Field<Uint8Array | undefined> {
  const copied = bytes(maxBytes);
  return {
    ...copied,
    read(reader) {
      if (read.isArray(reader.bytes[reader.at] ?? 0)) return copied.read(reader);
      const length = read.readRawHeader(reader, maxBytes);
      return length < 0 ? undefined : reader.view(length);
    },
  };
}

/** Like `bytes`, but it checks and skips a value, and decodes only its length. */
export function measuredBytes(maxBytes: number): Field<{ readonly length: number } | undefined> {
  const copied = bytes(maxBytes);
  return {
    ...copied,
    read(reader) {
      if (read.isArray(reader.bytes[reader.at] ?? 0)) return copied.read(reader);
      const length = read.readRawHeader(reader, maxBytes);
      if (length < 0) return undefined;
      reader.at += length;
      return { length };
    },
  };
}

/** A required byte array with one of the given lengths. */
export function fixedBytes(...lengths: readonly number[]): Field<Uint8Array> {
  const maybe = optionalFixedBytes(...lengths);
  return {
    zero: NO_BYTES,
    mandatory: true,
    read: (reader) => {
      const value = maybe.read(reader);
      if (value.length === 0)
        throw new DecodeError("malformed", "a required byte array is missing");
      return value;
    },
    write: writeBytes,
    sizeOf: bytesSize,
    isEmpty: (value) => value.length === 0,
  };
}

/**
 * A byte array with one of the given lengths, or an empty array. Nil and an absent field decode to
 * an empty array.
 */
export function optionalFixedBytes(...lengths: readonly number[]): Field<Uint8Array> {
  const max = Math.max(...lengths);
  return {
    zero: NO_BYTES,
    mandatory: false,
    read: (reader) => {
      const value = readBytes(reader, max) ?? NO_BYTES;
      if (value.length > 0 && !lengths.includes(value.length)) {
        throw new DecodeError(
          "malformed",
          `expected ${lengths.join(" or ")} bytes, got ${value.length}`,
        );
      }
      return value;
    },
    write: writeBytes,
    sizeOf: bytesSize,
    isEmpty: (value) => value.length === 0,
  };
}

/** An address: 4 or 16 bytes of IP, then the port, big-endian. Port 0 is malformed. */
export function address(): Field<Address> {
  const raw = fixedBytes(6, 18);
  return {
    zero: "" as Address,
    mandatory: true,
    read: (reader) => {
      const value = raw.read(reader);
      const ipBytes = value.length - 2;
      const port = ((value[ipBytes] as number) << 8) | (value[ipBytes + 1] as number);
      const known = port === 0 ? undefined : formatAddress(value.subarray(0, ipBytes), port);
      if (known === undefined) throw new DecodeError("malformed", "an address with port 0");
      return known;
    },
    write: (writer, value) => raw.write(writer, rawAddress(value)),
    sizeOf: (value) => 1 + (addressHost(value).includes(":") ? 18 : 6),
    isEmpty: () => false,
  };
}

function rawAddress(value: Address): Uint8Array {
  const ip = addressBytes(value);
  const port = addressPort(value);
  const raw = new Uint8Array(ip.length + 2);
  raw.set(ip);
  raw[ip.length] = port >>> 8;
  raw[ip.length + 1] = port & 0xff;
  return raw;
}

/** A map from strings to strings. */
export function textMap(maxEntries: number, maxBytes: number): Field<ReadonlyMap<string, string>> {
  return mapOf(text(maxBytes), maxEntries, maxBytes);
}

/**
 * A map with string keys of at most `maxBytes`. Entries are written in the byte order of their
 * keys. If a key is repeated, the last entry wins.
 */
export function mapOf<T>(
  entry: Field<T>,
  maxEntries: number,
  maxBytes: number,
): Field<ReadonlyMap<string, T>> {
  checkField("entry", entry);
  checkLimit("maxEntries", maxEntries);
  checkLimit("maxBytes", maxBytes);
  return {
    zero: new Map<string, T>(),
    mandatory: false,
    read: (reader) => {
      const entries = new Map<string, T>();
      for (let left = read.readMapHeader(reader, maxEntries); left > 0; left--) {
        const key = readText(reader, maxBytes);
        entries.set(key, entry.read(reader));
      }
      return entries;
    },
    write: (writer, value) => {
      write.writeMapHeader(writer, value.size);
      for (const [key, one] of [...value].toSorted(([a], [b]) => compareUtf8(a, b))) {
        writeText(writer, key);
        entry.write(writer, one);
      }
    },
    sizeOf: (value) => {
      let size = write.containerHeaderSize(value.size);
      for (const [key, one] of value) size += textSize(key) + entry.sizeOf(one);
      return size;
    },
    isEmpty: (value) => value.size === 0,
  };
}

/** Up to `maxCount` values of one kind. */
export function list<T>(item: Field<T>, maxCount: number): Field<readonly T[]> {
  checkField("item", item);
  checkLimit("maxCount", maxCount);
  return {
    zero: [],
    mandatory: false,
    read: (reader) => {
      const items: T[] = [];
      for (let left = read.readArrayHeader(reader, maxCount); left > 0; left--) {
        items.push(item.read(reader));
      }
      return items;
    },
    write: (writer, value) => {
      write.writeArrayHeader(writer, value.length);
      for (const one of value) item.write(writer, one);
    },
    sizeOf: (value) => {
      let size = write.containerHeaderSize(value.length);
      for (const one of value) size += item.sizeOf(one);
      return size;
    },
    isEmpty: (value) => value.length === 0,
  };
}

/** A value that may be missing: `undefined` is msgpack's nil. */
export function optional<T>(field: Field<T>): Field<T | undefined> {
  checkField("field", field);
  return {
    zero: undefined,
    mandatory: false,
    read: (reader) => (read.readNil(reader) ? undefined : field.read(reader)),
    write: (writer, value) => {
      if (value === undefined) write.writeNil(writer);
      else field.write(writer, value);
    },
    sizeOf: (value) => (value === undefined ? 1 : field.sizeOf(value)),
    isEmpty: (value) => value === undefined,
  };
}

/** @throws HearsayError `ERR_OPTION` */
export function checkField(name: string, field: Field<unknown>): void {
  if (typeof field?.read === "function") return;
  const received = typeof field === "function" ? "a function" : field;
  throw optionError(name, "a field, such as text(64) or uint32()", received);
}

function checkLimit(name: string, limit: number): void {
  if (typeof limit === "number" && limit >= 0) return;
  throw optionError(name, "a limit of 0 or more, such as 64", limit);
}

/** A shared empty byte array. */
export const NO_BYTES: Uint8Array = /* @__PURE__ */ new Uint8Array(0);

/**
 * Reads a string without using the cache of recent strings. Use it for strings that rarely repeat,
 * which would only evict names from the cache.
 */
export function readKey(reader: Reader, maxBytes: number): string {
  const length = read.readRawHeader(reader, maxBytes);
  return length <= 0 ? "" : decodeUtf8(reader.bytes, reader.at, (reader.at += length));
}

function readText(reader: Reader, maxBytes: number): string {
  const length = read.readRawHeader(reader, maxBytes);
  if (length <= 0) return "";
  const start = reader.at;
  const end = start + length;
  reader.at = end;
  const slot = slotOf(reader.bytes, end, length);
  const recent = RECENT[slot] as string;
  if (recent.length === length && isAscii(recent, reader.bytes, start)) return recent;
  const decoded = decodeUtf8(reader.bytes, start, end);
  if (length <= MAX_RECENT_LENGTH) RECENT[slot] = decoded;
  return decoded;
}

/**
 * A cache of recent strings, because names and topics repeat. A reused string needs no allocation
 * and no new hash. The slot is a hash of the length and the last two bytes.
 */
const RECENT: string[] = /* @__PURE__ */ Array.from({ length: 256 }, () => "");
/**
 * The maximum size, in bytes, of a name or topic in the cache of the latest 256 decoded strings.
 * Longer strings are decoded each time. The limit covers usual names, and keeps the cache at 16
 * KiB.
 */
const MAX_RECENT_LENGTH = 64;

function slotOf(source: Uint8Array, end: number, length: number): number {
  const last = source[end - 1] as number;
  return (length > 1 ? last + 31 * (source[end - 2] as number) + 7 * length : last) & 0xff;
}

/**
 * Whether the bytes at `start` equal `known`. The caller has compared the lengths, which rules out
 * non-ASCII text.
 */
function isAscii(known: string, source: Uint8Array, start: number): boolean {
  for (let i = 0; i < known.length; i++) {
    if (known.charCodeAt(i) !== source[start + i]) return false;
  }
  return true;
}

function writeText(writer: Writer, value: string): void {
  const { length } = value;
  if (length < 32) {
    // Most strings are short and ASCII, so their byte size fits the one-byte header, and one pass
    // is enough.
    const head = writer.at;
    writer.at = writeUtf8(value, writer.bytes, head + 1);
    const size = writer.at - head - 1;
    if (size < 32) {
      writer.bytes[head] = 0xa0 | size;
      return;
    }
    writer.at = head;
  }
  write.writeRawHeader(writer, utf8Size(value));
  writer.at = writeUtf8(value, writer.bytes, writer.at);
}

function textSize(value: string): number {
  const size = utf8Size(value);
  return write.rawHeaderSize(size) + size;
}

/** The bytes are copied explicitly, because `slice` of a Node.js `Buffer` returns a view. */
function readBytes(reader: Reader, maxBytes: number, slab?: Slab): Uint8Array | undefined {
  const head = reader.at < reader.end ? (reader.bytes[reader.at] as number) : 0;
  if (read.isArray(head)) return readByteArray(reader, maxBytes);
  const length = read.readRawHeader(reader, maxBytes);
  if (length < 0) return undefined;
  if (length === 0) return NO_BYTES;
  if (length > 40) {
    const view = reader.view(length);
    return slab === undefined ? new Uint8Array(view) : slab.copyOf(view);
  }
  const copy = slab === undefined ? new Uint8Array(length) : slab.room(length);
  const { bytes: source, at } = reader;
  for (let i = 0; i < length; i++) copy[i] = source[at + i] as number;
  reader.at = at + length;
  return copy;
}

/** Some encoders write bytes as an array of integers, and Go's decoder accepts that form. */
function readByteArray(reader: Reader, maxBytes: number): Uint8Array {
  const count = read.readArrayHeader(reader, maxBytes);
  const copy = new Uint8Array(count);
  for (let i = 0; i < count; i++) copy[i] = read.readInt(reader, 0, 0xff);
  return copy;
}

function writeBytes(writer: Writer, value: Uint8Array): void {
  write.writeRawHeader(writer, value.length);
  writer.raw(value);
}

function bytesSize(value: Uint8Array): number {
  return write.rawHeaderSize(value.length) + value.length;
}

/**
 * Compares strings by their UTF-8 bytes. That order differs from the order of UTF-16 code units for
 * characters outside the Basic Multilingual Plane.
 */
function compareUtf8(a: string, b: string): number {
  const end = Math.min(a.length, b.length);
  for (let i = 0; i < end; i++) {
    const left = a.codePointAt(i) as number;
    const right = b.codePointAt(i) as number;
    if (left !== right) return left - right;
  }
  return a.length - b.length;
}

/** Concatenates `parts`. A single part is not copied. */
export function joined(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length < 2) return parts[0] ?? NO_BYTES;
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
