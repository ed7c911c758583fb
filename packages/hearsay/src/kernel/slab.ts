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
/** Larger data gets a buffer of its own. */
const SMALL_BYTES = 1024;

export class Slab {
  #buffer = new ArrayBuffer(0);
  #used = 0;

  /** An array of `size` bytes, all 0. */
  room(size: number): Uint8Array {
    if (size > SMALL_BYTES) return new Uint8Array(size);
    if (this.#used + size > this.#buffer.byteLength) {
      this.#buffer = new ArrayBuffer(SLAB_BYTES);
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
