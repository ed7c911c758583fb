/**
 * Keeps encryption keys out of recordings. Keys travel only in two payloads of Serf's queries:
 *
 *     07 { Key: bytes }                                 install, use, remove
 *     08 { …, Keys: [base64], PrimaryKey: base64 }      the answer to list
 *
 * The filter finds keys by these field names, so it needs to know neither the keys nor the message
 * that carries the payload. It overwrites each key with filler of the same length. Machines pass
 * these payloads on unread, so a replay turns filtered inputs into the same filtered outputs.
 * @see docs/internals/recording.md#the-key-filter
 * @module
 */
import {
  compoundHeaderSize,
  DEFAULT_LAYER_LIMITS,
  encodeUtf8,
  MAX_COMPOUND_PARTS,
  NO_BYTES,
  Reader,
  readLayers,
  readRawLength,
  StreamInflater,
  TYPE_BYTE,
  writeCompoundHeader,
} from "../codec/index.ts";
import { DecodeError, isBytes } from "../kernel/index.ts";
import type { Saved } from "../kernel/index.ts";

/** The character "A", which is also valid in base64. */
const FILLER = 0x41;

const KEY = encodeUtf8("Key");

/** The msgpack bytes before "Key" in each of the three fields. */
const BEFORE_KEY = [0x07, 0x81, 0xa3];
const BEFORE_KEYS = [0xa4];
const BEFORE_PRIMARY_KEY = [0xaa, ...encodeUtf8("Primary")];

/** The lengths of keys of 16, 24 and 32 bytes when they are encoded in base64. */
const BASE64_LENGTHS = new Set([24, 32, 44]);

/**
 * Returns a copy of `bytes` in which the keys are overwritten, or the same array if it contains no
 * key.
 */
export function withoutKeys(bytes: Uint8Array): Uint8Array {
  return scan(bytes).filtered;
}

/**
 * Returns a packet with its keys overwritten. A compressed packet that contains a key becomes an
 * uncompressed packet with the same messages. Returns `undefined` if those messages do not fit into
 * one compound message.
 */
export function packetWithoutKeys(packet: Uint8Array): Uint8Array | undefined {
  const messages: Uint8Array[] = [];
  let hasCompressedKey = false;
  readLayers(packet, DEFAULT_LAYER_LIMITS, {
    message(bytes, start, end) {
      const message = bytes.subarray(start, end);
      const filtered = withoutKeys(message);
      hasCompressedKey ||= filtered !== message && bytes !== packet;
      messages.push(filtered);
    },
    drop() {},
  });
  if (!hasCompressedKey) return withoutKeys(packet);
  const sizes = messages.map(({ length }) => length);
  if (sizes.length > MAX_COMPOUND_PARTS || sizes.some((size) => size > 0xffff)) return undefined;
  const header = new Uint8Array(compoundHeaderSize(sizes.length));
  writeCompoundHeader(sizes, header, 0);
  return joined([header, ...messages]);
}

/** Filters one direction of a stream, whose chunks can end anywhere. */
export class StreamKeyFilter {
  /**
   * The trailing bytes of the earlier chunks, which may hold the start of a field that the next
   * chunk continues.
   */
  #tail = NO_BYTES;
  #isInField = false;
  #isFirst = true;
  /** Decompresses a compressed user message of memberlist, to look for keys in it. */
  #compressed: { inflater: StreamInflater; plain: StreamKeyFilter; isFirst: boolean } | undefined;
  #isWithheld = false;

  /**
   * Whether the stream is in the middle of a key. The receiver then holds a part of the key, which
   * the filter could not find in a saved state.
   */
  get isInKey(): boolean {
    return this.#isInField || this.#isWithheld;
  }

  /**
   * Returns `chunk` with its keys overwritten. Once a key is found in a compressed stream, returns
   * `undefined` for the rest of that stream.
   */
  filter(chunk: Uint8Array): Uint8Array | undefined {
    if (chunk.length === 0) return chunk;
    this.#inflate(chunk);
    if (this.#isWithheld) return undefined;
    const bytes = joined([this.#tail, chunk]);
    const { filtered, openAt } = scan(bytes);
    const nameAt = openAt ?? bytes.length - KEY.length;
    this.#isInField = openAt !== undefined;
    this.#tail = filtered.slice(Math.max(0, nameAt - BEFORE_PRIMARY_KEY.length));
    return filtered === bytes ? chunk : filtered.subarray(bytes.length - chunk.length);
  }

  #inflate(chunk: Uint8Array): void {
    if (this.#isFirst && chunk[0] === TYPE_BYTE.compress) {
      const plain = new StreamKeyFilter();
      this.#compressed = { inflater: new StreamInflater(), plain, isFirst: true };
    }
    this.#isFirst = false;
    const compressed = this.#compressed;
    if (compressed === undefined || this.#isWithheld) return;
    try {
      compressed.inflater.push(chunk, (slice) => {
        // Inspect only user messages, because state exchanges are large and carry no queries.
        if (compressed.isFirst && slice[0] !== TYPE_BYTE.user) this.#compressed = undefined;
        compressed.isFirst = false;
        if (compressed.plain.filter(slice) !== slice) this.#isWithheld = true;
      });
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#compressed = undefined;
    }
  }
}

/**
 * Clears the parts of a saved state in which `withoutKeys` would miss a key. These are buffer space
 * that has already been read, and lists of chunks.
 */
export function clearBuffers(saved: Saved): void {
  if (typeof saved !== "object" || saved === null || isBytes(saved)) return;
  if (Array.isArray(saved) && saved.length > 1 && saved.every(isBytes)) {
    const stream = new StreamKeyFilter();
    for (const [i, chunk] of saved.entries()) saved[i] = stream.filter(chunk) ?? chunk;
    return;
  }
  const { "@": tag, buffer, start, end, slice } = saved as Record<string, unknown>;
  if (tag === "StreamReader" && isBytes(buffer)) {
    buffer.fill(0, 0, start as number).fill(0, end as number);
  }
  if (tag === "StreamInflater" && isBytes(slice)) slice.fill(0);
  const isCollection = saved instanceof Map || saved instanceof Set;
  for (const value of isCollection ? saved.values() : Object.values(saved)) clearBuffers(value);
}

/** `openAt` is the position of "Key" in a field that continues beyond the end of `bytes`. */
function scan(bytes: Uint8Array): { filtered: Uint8Array; openAt: number | undefined } {
  let filtered = bytes;
  let openAt: number | undefined;
  const has = (part: ArrayLike<number>, at: number): boolean => {
    for (let i = 0; i < part.length; i++) if (bytes[at + i] !== part[i]) return false;
    return true;
  };
  const overwrite = (reader: Reader, isBase64: boolean): void => {
    const length = readRawLength(reader, reader.uint8());
    if (isBase64 ? !BASE64_LENGTHS.has(length) : length <= 0 || length > 1024) return;
    if (filtered === bytes) filtered = Uint8Array.from(bytes);
    filtered.fill(FILLER, reader.at, reader.at + length);
    reader.view(length);
  };
  const first = KEY[0] as number;
  for (let at = bytes.indexOf(first); at >= 0; at = bytes.indexOf(first, at + 1)) {
    if (!has(KEY, at)) continue;
    const follows = (before: readonly number[]): boolean => has(before, at - before.length);
    const reader = new Reader(bytes, at + KEY.length);
    try {
      if (follows(BEFORE_KEY)) overwrite(reader, false);
      else if (follows(BEFORE_PRIMARY_KEY)) overwrite(reader, true);
      else if (follows(BEFORE_KEYS) && reader.uint8() === 0x73) {
        for (let left = listLength(reader); left > 0; left--) overwrite(reader, true);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      if (error.reason === "truncated") openAt ??= at;
    }
  }
  return { filtered, openAt };
}

/** Unlike `readArrayHeader`, this accepts a list that is cut off. */
function listLength(reader: Reader): number {
  const head = reader.uint8();
  if (head === 0xdc) return Math.min(1024, (reader.uint8() << 8) | reader.uint8());
  return head >> 4 === 0x9 ? head & 0xf : 0;
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
