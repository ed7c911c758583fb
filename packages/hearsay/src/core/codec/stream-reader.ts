/**
 * Buffers the bytes of a stream until an item is complete.
 *
 *     chunks ──▶ ┌──────────┬─────────────────┬──────────┐
 *                │ taken    │ available       │ free     │ ──▶ items
 *                └──────────┴─────────────────┴──────────┘
 *
 * An incomplete item is parsed again from its start once the missing bytes have arrived. At most
 * `maxItemBytes` are therefore parsed again for each chunk.
 * @module
 */
import { DecodeError, stateClass } from "../kernel/index.ts";
import { NO_BYTES } from "./field.ts";
import { Reader } from "./reader.ts";

/** The size of one socket read. A buffer that is larger is freed when it becomes empty. */
const KEPT_BUFFER_BYTES = 64 * 1024;

/** V8 keeps typed arrays of up to 64 bytes on its heap, where they are cheap. */
const FIRST_BUFFER_BYTES = 64;

type ReadItem = (reader: Reader) => unknown;

/**
 * The last read function that ran out of bytes, for each reader. The cache holds functions, so it
 * is kept outside the reader's saved state.
 */
const asked = new WeakMap<StreamReader, ReadItem>();

export class StreamReader {
  static {
    stateClass("StreamReader", this);
  }

  private readonly maxBytes: number;
  private buffer = NO_BYTES;
  private start = 0;
  private end = 0;
  /** The number of bytes that the read function in `asked` needs. */
  private wanted = 0;

  /** `maxBytes` limits the buffered bytes. */
  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  /** The number of buffered bytes. */
  get available(): number {
    return this.end - this.start;
  }

  /** The next byte, without consuming it, or `undefined` if the buffer is empty. */
  get first(): number | undefined {
    return this.available === 0 ? undefined : this.buffer[this.start];
  }

  /**
   * Appends a copy of `chunk`.
   * @throws DecodeError `tooLarge` if the buffer would exceed its limit
   */
  push(chunk: Uint8Array): void {
    const total = this.available + chunk.length;
    if (total > this.maxBytes) {
      throw new DecodeError(
        "tooLarge",
        `${total} bytes of a stream are buffered, the limit is ${this.maxBytes}`,
      );
    }
    this.ensureCapacity(chunk.length);
    this.buffer.set(chunk, this.end);
    this.end += chunk.length;
  }

  /**
   * Reads one item of at least one byte. If the item is incomplete, returns `undefined` and
   * consumes nothing. Pass the same function each time to avoid reading the item again.
   * @throws DecodeError any error of `read`, and `tooLarge` for an item larger than
   *   `maxItemBytes`
   */
  tryRead<T>(read: (reader: Reader) => T, maxItemBytes: number): T | undefined {
    if (this.available === 0 || (this.available < this.wanted && asked.get(this) === read)) {
      return undefined;
    }
    const start = this.start;
    const reader = new Reader(this.buffer, start, Math.min(this.end, start + maxItemBytes));
    let item: T;
    try {
      item = read(reader);
    } catch (error) {
      // If `wantedEnd` is not set, a value inside a complete item is truncated, so waiting for more
      // bytes would not help.
      const early =
        error instanceof DecodeError && error.reason === "truncated" && reader.wantedEnd > 0;
      if (!early) throw error;
      asked.set(this, read);
      this.wanted = reader.wantedEnd - start;
      if (this.wanted <= maxItemBytes) return undefined;
      throw new DecodeError("tooLarge", `an item of a stream exceeds ${maxItemBytes} bytes`);
    }
    this.consume(reader.at - start);
    return item;
  }

  /**
   * Applies `read` to the buffered bytes without consuming them. Returns `undefined` if the item is
   * incomplete or invalid.
   */
  peek<T>(read: (reader: Reader) => T): T | undefined {
    try {
      return read(new Reader(this.buffer, this.start, this.end));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return undefined;
    }
  }

  /**
   * Consumes exactly `count` bytes, which the caller may keep. Returns `undefined` if fewer bytes
   * are buffered.
   */
  take(count: number): Uint8Array | undefined {
    return this.available < count ? undefined : this.takeUpTo(count);
  }

  /** Consumes up to `count` buffered bytes, which the caller may keep. */
  takeUpTo(count: number): Uint8Array {
    if (count === 0 || this.available === 0) return NO_BYTES;
    const taken = this.buffer.slice(this.start, this.start + Math.min(count, this.available));
    this.consume(taken.length);
    return taken;
  }

  /** Returns the buffered bytes. To restore the state, push them into a new reader. */
  save(): Uint8Array {
    return this.buffer.slice(this.start, this.end);
  }

  private consume(count: number): void {
    this.start += count;
    this.wanted = 0;
    if (this.start < this.end) return;
    this.start = this.end = 0;
    if (this.buffer.length > KEPT_BUFFER_BYTES) this.buffer = NO_BYTES;
  }

  private ensureCapacity(count: number): void {
    if (this.end + count <= this.buffer.length) return;
    const { available } = this;
    const fits = available + count <= this.buffer.length;
    // Compacts only if at least as many bytes were consumed as must be moved, so the cost is
    // amortised.
    if (fits && this.start >= available) this.buffer.copyWithin(0, this.start, this.end);
    else {
      const size = Math.max(FIRST_BUFFER_BYTES, 2 * available + count);
      const larger = new Uint8Array(size);
      larger.set(this.buffer.subarray(this.start, this.end));
      this.buffer = larger;
    }
    this.start = 0;
    this.end = available;
  }
}
