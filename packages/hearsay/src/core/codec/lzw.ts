/**
 * LZW as implemented by Go's `compress/lzw`: least significant bit first, with eight-bit literals,
 * as in GIF.
 *
 *     0-255   literals
 *     256     clear: resets the table
 *     257     end: data without this code is truncated
 *     258-…   table entries: the bytes of an earlier code, plus one more byte
 *
 * Codes start at 9 bits and grow to 12 bits with the table. A full table stays unchanged until a
 * clear code arrives. Some encoders start with a clear code, and some do not.
 * @module
 */
import { DecodeError, invariant, stateClass } from "../kernel/index.ts";
import { NO_BYTES } from "./field.ts";

/** The codes and widths of Go's `compress/lzw` for literals of 8 bits, which memberlist uses. */
const CLEAR = 256;
const END = 257;
const FIRST_WIDTH = 9;
/** The maximum number of bits of the longest code in Go's `compress/lzw`. */
const MAX_WIDTH = 12;
const TABLE_SIZE = 1 << MAX_WIDTH;
const NONE = -1;

/**
 * Decodes incrementally, so that a large body neither blocks the event loop nor is held in memory
 * twice.
 */
export class LzwDecoder {
  static {
    stateClass("LzwDecoder", this);
  }

  /** Whether the end code has been read, and all output has been delivered. */
  get finished(): boolean {
    return this.ended && this.expansionAt === TABLE_SIZE;
  }
  private readonly prefix = new Uint16Array(TABLE_SIZE);
  private readonly suffix = new Uint8Array(TABLE_SIZE);
  /**
   * The expansion of the last code, filled from the end. The bytes from `expansionAt` on have not
   * been delivered yet.
   */
  private readonly expansion = new Uint8Array(TABLE_SIZE);
  private expansionAt = TABLE_SIZE;
  private input = NO_BYTES;
  private inputAt = 0;
  private inputEnd = 0;
  private bits = 0;
  private bitCount = 0;
  private width = FIRST_WIDTH;
  /** The entry that the next code completes. */
  private next = END;
  private last = NONE;
  private ended = false;

  /** Sets the next input. The input must not be modified until `read` has consumed it. */
  feed(input: Uint8Array, start = 0, end: number = input.length): void {
    invariant(this.inputAt === this.inputEnd, "LZW input fed before the last was read");
    this.input = input;
    this.inputAt = start;
    this.inputEnd = end;
  }

  /**
   * Writes output into `target[start, end)`, and returns the end offset of the output. If the
   * output does not fill the range, the input is exhausted or the decoder is `finished`.
   * @throws DecodeError `badCompression` for a code that is not defined yet
   */
  read(target: Uint8Array, start: number, end: number): number {
    let at = this.drain(target, start, end);
    while (at < end && !this.ended) {
      const code = this.nextCode();
      if (code === NONE) break;
      if (code < CLEAR) {
        this.learn(code);
        target[at++] = code;
        this.advance(code);
      } else if (code === CLEAR) {
        this.width = FIRST_WIDTH;
        this.next = END;
        this.last = NONE;
      } else if (code === END) {
        this.ended = true;
      } else {
        this.expand(code);
        this.advance(code);
        at = this.drain(target, at, end);
      }
    }
    return at;
  }

  private nextCode(): number {
    while (this.bitCount < this.width) {
      if (this.inputAt === this.inputEnd) return NONE;
      this.bits |= (this.input[this.inputAt++] as number) << this.bitCount;
      this.bitCount += 8;
    }
    const code = this.bits & ((1 << this.width) - 1);
    this.bits >>>= this.width;
    this.bitCount -= this.width;
    return code;
  }

  /** Expands a table entry by following its prefixes back to its first byte. */
  private expand(code: number): void {
    if (code > this.next) throw new DecodeError("badCompression", `undefined LZW code ${code}`);
    let at = TABLE_SIZE;
    let entry = code;
    // The code may refer to the entry that is still being defined. That entry is the previous entry
    // followed by its own first byte.
    const selfMade = code === this.next && this.last !== NONE;
    if (selfMade) {
      entry = this.last;
      at--;
    }
    while (entry >= CLEAR) {
      this.expansion[--at] = this.suffix[entry] as number;
      entry = this.prefix[entry] as number;
    }
    this.expansion[--at] = entry;
    if (selfMade) this.expansion[TABLE_SIZE - 1] = entry;
    this.expansionAt = at;
    this.learn(entry);
  }

  /** Completes the pending entry with the first byte of the following code's expansion. */
  private learn(byte: number): void {
    if (this.last === NONE) return;
    this.prefix[this.next] = this.last;
    this.suffix[this.next] = byte;
  }

  private advance(code: number): void {
    this.last = code;
    this.next++;
    if (this.next < 1 << this.width) return;
    if (this.width < MAX_WIDTH) this.width++;
    else {
      // The table is full, so no further entries are added.
      this.last = NONE;
      this.next--;
    }
  }

  private drain(target: Uint8Array, start: number, end: number): number {
    let at = start;
    while (at < end && this.expansionAt < TABLE_SIZE) {
      target[at++] = this.expansion[this.expansionAt++] as number;
    }
    return at;
  }
}

/**
 * Decompresses `bytes[start, end)` in one call.
 * @throws DecodeError `badCompression`, or `tooLarge` if the output exceeds `maxBytes`
 */
export function decodeLzw(
  bytes: Uint8Array,
  start: number,
  end: number,
  maxBytes: number,
): Uint8Array {
  const decoder = new LzwDecoder();
  decoder.feed(bytes, start, end);
  // Gossip compresses to a half or a third. The buffer only doubles when it is full, which limits
  // decompression bombs.
  let output = new Uint8Array(Math.min(maxBytes + 1, 4 * (end - start) + 64));
  let length = 0;
  for (;;) {
    length = decoder.read(output, length, output.length);
    if (length > maxBytes)
      throw new DecodeError("tooLarge", `more than ${maxBytes} bytes decompressed`);
    if (decoder.finished) return output.subarray(0, length);
    if (length < output.length)
      throw new DecodeError("badCompression", "LZW data without an end code");
    const larger = new Uint8Array(Math.min(maxBytes + 1, 2 * output.length));
    larger.set(output);
    output = larger;
  }
}

/** Compresses `bytes`. The output is identical to that of Go 1.19. */
export function encodeLzw(bytes: Uint8Array): Uint8Array {
  const codes = new CodeWriter();
  const table = new Map<number, number>();
  let width = FIRST_WIDTH;
  let next = END;
  codes.write(CLEAR, width);
  let pending = NONE;

  /** Counts an emitted code. Returns `false` if the table was full and has been cleared. */
  const advance = (): boolean => {
    next++;
    if (next === 1 << width) width++;
    if (next < TABLE_SIZE - 1) return true;
    codes.write(CLEAR, width);
    width = FIRST_WIDTH;
    next = END;
    table.clear();
    return false;
  };

  for (const byte of bytes) {
    const key = (pending << 8) | byte;
    const entry = pending === NONE ? byte : table.get(key);
    if (entry !== undefined) {
      pending = entry;
      continue;
    }
    codes.write(pending, width);
    pending = byte;
    if (advance()) table.set(key, next);
  }
  if (pending !== NONE) {
    codes.write(pending, width);
    advance();
  }
  codes.write(END, width);
  return codes.finish();
}

/** Packs codes, least significant bits first. */
class CodeWriter {
  #bytes = new Uint8Array(256);
  #length = 0;
  #bits = 0;
  #bitCount = 0;

  write(code: number, width: number): void {
    this.#bits |= code << this.#bitCount;
    this.#bitCount += width;
    while (this.#bitCount >= 8) this.#emit();
  }

  finish(): Uint8Array {
    if (this.#bitCount > 0) this.#emit();
    return this.#bytes.slice(0, this.#length);
  }

  #emit(): void {
    if (this.#length === this.#bytes.length) {
      const larger = new Uint8Array(2 * this.#length);
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    this.#bytes[this.#length++] = this.#bits;
    this.#bits >>>= 8;
    this.#bitCount -= 8;
  }
}
