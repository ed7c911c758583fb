/**
 * The keys and values of a `KeyTable`, as records in large byte arrays.
 *
 *     record   slot 4 │ key length 2 │ bytes per character 1 │ value length 2 │ key │ value
 *
 * A record is never overwritten, so a view of a value stays valid for as long as its reader keeps
 * it. Space is reclaimed by copying the live records out of a chunk and leaving the chunk to the
 * garbage collector.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";

export interface Chunk {
  readonly bytes: Uint8Array;
  used: number;
  /** The total size of the released records, in bytes. */
  garbage: number;
}

const HEADER_BYTES = 9;
const NO_VALUE = 0xffff;
const [SMALLEST_CHUNK, LARGEST_CHUNK] = [256, 64 << 10];
/**
 * Compaction starts when the garbage exceeds this fraction of the live bytes. The memory estimates
 * of rows include this overhead.
 */
export const GARBAGE_SHARE: number = 1 / 4;
/**
 * The bytes of garbage that are always tolerated, so that a small table is not compacted
 * constantly.
 */
const TOLERATED_GARBAGE = 2048;

/**
 * A reusable array for each length of a short key, so that decoding a key allocates only the
 * string.
 */
const SCRATCH_CODES: readonly number[][] = /* @__PURE__ */ Array.from({ length: 65 }, () => []);

export class KeyArena {
  static {
    stateClass("KeyArena", this);
  }

  readonly chunks: (Chunk | undefined)[] = [];
  /** The index of the chunk that receives new records, or -1 if there is none. */
  current = -1;
  private live = 0;
  private garbage = 0;
  private readonly freeChunks: number[] = [];
  /** The index at which the search for a sparse chunk continues. */
  private cursor = 0;

  /** Appends a record to the `current` chunk, and returns its offset. */
  append(slot: number, key: string, value: Uint8Array | undefined): number {
    const { length } = key;
    let codes = 0;
    for (let i = 0; i < length; i++) codes |= key.charCodeAt(i);
    const width = codes > 0xff ? 2 : 1;
    const start = this.reserve(HEADER_BYTES + width * length + (value?.length ?? 0));
    const { bytes } = this.chunks[this.current] as Chunk;
    write16(bytes, start, slot);
    write16(bytes, start + 2, slot >>> 16);
    write16(bytes, start + 4, length);
    bytes[start + 6] = width;
    write16(bytes, start + 7, value?.length ?? NO_VALUE);
    const at = start + HEADER_BYTES;
    if (width === 1) for (let i = 0; i < length; i++) bytes[at + i] = key.charCodeAt(i);
    else for (let i = 0; i < length; i++) write16(bytes, at + 2 * i, key.charCodeAt(i));
    if (value !== undefined) bytes.set(value, at + width * length);
    return start;
  }

  release(index: number, start: number): void {
    const chunk = this.chunks[index] as Chunk;
    const size = sizeAt(chunk.bytes, start);
    // Slot 0 marks a released record.
    write16(chunk.bytes, start, 0);
    write16(chunk.bytes, start + 2, 0);
    chunk.garbage += size;
    this.garbage += size;
    this.live -= size;
    if (chunk.garbage === chunk.used && index !== this.current) this.drop(index);
  }

  get needsCompaction(): boolean {
    return this.garbage > GARBAGE_SHARE * this.live + TOLERATED_GARBAGE;
  }

  /**
   * Moves the live records of one sparse chunk to the `current` chunk, and reports each new offset
   * to `moved`. Call it only if `needsCompaction` is true.
   */
  compact(moved: (slot: number, start: number) => void): void {
    const index = this.findSparse();
    const { bytes, used, garbage } = this.chunks[index] as Chunk;
    if (index === this.current) this.current = -1;
    for (let at = 0; at < used; at += sizeAt(bytes, at)) {
      const slot = read16(bytes, at) | (read16(bytes, at + 2) << 16);
      if (slot === 0) continue;
      const size = sizeAt(bytes, at);
      const start = this.reserve(size);
      (this.chunks[this.current] as Chunk).bytes.set(bytes.subarray(at, at + size), start);
      moved(slot, start);
    }
    this.live -= used - garbage;
    this.drop(index);
  }

  /**
   * Returns the index of a sparse chunk. The loop terminates, because some chunk has at least the
   * average fraction of garbage.
   */
  private findSparse(): number {
    for (;;) {
      const chunk = this.chunks[this.cursor];
      if (chunk !== undefined && chunk.garbage > GARBAGE_SHARE * (chunk.used - chunk.garbage)) {
        return this.cursor;
      }
      this.cursor = (this.cursor + 1) % this.chunks.length;
    }
  }

  private drop(index: number): void {
    this.garbage -= (this.chunks[index] as Chunk).garbage;
    this.chunks[index] = undefined;
    this.freeChunks.push(index);
  }

  private reserve(size: number): number {
    let chunk = this.current < 0 ? undefined : this.chunks[this.current];
    if (chunk === undefined || chunk.used + size > chunk.bytes.length) {
      // Size the chunk as a multiple of this record, so that records of equal size leave no gap at
      // its end.
      const wanted = Math.min(LARGEST_CHUNK, Math.max(SMALLEST_CHUNK, 4 * size, this.live / 8));
      chunk = { bytes: new Uint8Array(size * Math.ceil(wanted / size)), used: 0, garbage: 0 };
      this.current = this.freeChunks.pop() ?? this.chunks.length;
      this.chunks[this.current] = chunk;
    }
    this.live += size;
    chunk.used += size;
    return chunk.used - size;
  }
}

export function keyLengthAt(bytes: Uint8Array, start: number): number {
  return read16(bytes, start + 4);
}

/** The length of the common prefix of a record's key and a string. */
export function commonLengthAt(bytes: Uint8Array, start: number, text: string): number {
  const end = Math.min(text.length, keyLengthAt(bytes, start));
  const at = start + HEADER_BYTES;
  let i = 0;
  if (bytes[start + 6] === 1) while (i < end && bytes[at + i] === text.charCodeAt(i)) i++;
  else while (i < end && read16(bytes, at + 2 * i) === text.charCodeAt(i)) i++;
  return i;
}

export function keyAt(bytes: Uint8Array, start: number, max: number = 0xffff): string {
  const length = Math.min(max, keyLengthAt(bytes, start));
  const codes = SCRATCH_CODES[length] ?? [];
  const at = start + HEADER_BYTES;
  if (bytes[start + 6] === 1) for (let i = 0; i < length; i++) codes[i] = bytes[at + i] as number;
  else for (let i = 0; i < length; i++) codes[i] = read16(bytes, at + 2 * i);
  return String.fromCharCode.apply(undefined, codes);
}

export function hasValueAt(bytes: Uint8Array, start: number): boolean {
  return read16(bytes, start + 7) !== NO_VALUE;
}

export function valueLengthAt(bytes: Uint8Array, start: number): number | undefined {
  const length = read16(bytes, start + 7);
  return length === NO_VALUE ? undefined : length;
}

/** A view of a record's value. */
export function valueAt(bytes: Uint8Array, start: number): Uint8Array | undefined {
  const length = read16(bytes, start + 7);
  if (length === NO_VALUE) return undefined;
  const at = start + valueOffset(bytes, start);
  return bytes.subarray(at, at + length);
}

function valueOffset(bytes: Uint8Array, start: number): number {
  return HEADER_BYTES + keyLengthAt(bytes, start) * (bytes[start + 6] as number);
}

function sizeAt(bytes: Uint8Array, start: number): number {
  const length = read16(bytes, start + 7);
  return valueOffset(bytes, start) + (length === NO_VALUE ? 0 : length);
}

function read16(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
}

function write16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
}
