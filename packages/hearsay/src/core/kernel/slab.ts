/**
 * A slab allocator, which returns small byte arrays as views of one shared buffer.
 *
 * Allocating a buffer costs ten times as much as copying a short message. Each region of the buffer
 * is allocated only once. A buffer lives as long as any of its views, so use one slab for data with
 * a similar lifetime.
 * @module
 */
/** A larger slab allocates less often, but one live view pins more memory. */
const SLAB_BYTES = 16_384;
/** Data above 1/16 of a slab gets its own buffer, so at most that much of a slab is wasted. */
const PARTS = 16;

// This value equals the size of one session frame.
/** The buffer size for slabs that hold a burst of messages. */
export const BURST_SLAB_BYTES: number = 64 << 10;

export class Slab {
  readonly #bytes: number;
  readonly #alignment: number;
  readonly #allocate: (size: number) => ArrayBuffer;
  #buffer = new ArrayBuffer(0);
  #used = 0;

  /**
   * @param bytes the size of one buffer @default 16 KiB
   * @param alignment a power of two, of which the offset of each array is a multiple
   * @param allocate returns a new shared buffer
   */
  constructor(
    bytes: number = SLAB_BYTES,
    alignment = 1,
    allocate: (size: number) => ArrayBuffer = (size) => new ArrayBuffer(size),
  ) {
    this.#bytes = bytes;
    this.#alignment = alignment;
    this.#allocate = allocate;
  }

  /** Allocates a zero-filled array of `size` bytes. */
  room(size: number): Uint8Array {
    if (size * PARTS > this.#bytes) return new Uint8Array(size);
    if (this.#used + size > this.#buffer.byteLength) {
      this.#buffer = this.#allocate(this.#bytes);
      this.#used = 0;
    }
    const room = new Uint8Array(this.#buffer, this.#used, size);
    this.#used += (size + this.#alignment - 1) & -this.#alignment;
    return room;
  }

  /** Copies `bytes` into the slab. */
  copyOf(bytes: Uint8Array): Uint8Array {
    // The constructor copies without filling the new buffer with zeros first.
    if (bytes.length * PARTS > this.#bytes) return new Uint8Array(bytes);
    const copy = this.room(bytes.length);
    copy.set(bytes);
    return copy;
  }
}
