/**
 * Small arrays of bytes as parts of one buffer.
 *
 * An array with a buffer of its own costs ten times as much as copying a short message, because the
 * engine allocates, counts and frees each buffer. A part is given out once, so its bytes never
 * change. A buffer lives as long as one of its parts: use a slab for data that is released at about
 * the same time.
 * @module
 */
const SLAB_BYTES = 16_384;
/** Data of more than this share of a slab gets a buffer of its own. */
const PARTS = 16;

/** For slabs that a burst of messages passes through as one. @internal */
export const BURST_SLAB_BYTES: number = 64 << 10;

export class Slab {
  readonly #bytes: number;
  #buffer = new ArrayBuffer(0);
  #used = 0;

  /** @param bytes of one buffer @default 16 KiB */
  constructor(bytes: number = SLAB_BYTES) {
    this.#bytes = bytes;
  }

  /** An array of `size` bytes, all 0. */
  room(size: number): Uint8Array {
    if (size * PARTS > this.#bytes) return new Uint8Array(size);
    if (this.#used + size > this.#buffer.byteLength) {
      this.#buffer = new ArrayBuffer(this.#bytes);
      this.#used = 0;
    }
    const room = new Uint8Array(this.#buffer, this.#used, size);
    this.#used += size;
    return room;
  }

  /** The same bytes in a part of their own. */
  copyOf(bytes: Uint8Array): Uint8Array {
    const copy = this.room(bytes.length);
    copy.set(bytes);
    return copy;
  }
}
