/**
 * Reusable buffers for bytes in transit, such as a frame that is being joined or written.
 *
 * V8 counts every allocated buffer towards the next full garbage collection, so a busy link that
 * allocates a buffer for each step spends a third of its time in the collector.
 *
 * A borrowed array has one owner, which lends it only for the duration of a call, and returns it at
 * most once. It never reaches the application, an event or an effect, because the rest of its
 * buffer contains earlier data. An array that is not returned is garbage collected as usual.
 * @module
 */
import { freeSpent } from "./spent-buffers.ts";

/** The size of a buffer is a power of two from 4 KiB to 128 KiB, plus `HEADER_BYTES`. */
const SMALLEST_BITS = 12;
const LARGEST_BITS = 17;
/** Payloads often have a power of two as their size, and their headers must not double the buffer. */
const HEADER_BYTES = 512;
/** The unused bytes that a process keeps in the buffers of one size. */
const SPARE_BYTES = 1 << 20;

/** The unused buffers, by size. */
const SPARES = /* @__PURE__ */ new Map<number, ArrayBufferLike[]>();

/** Returns the size of the buffer for an array, or 0 if such arrays are not reused. */
function capacityOf(size: number): number {
  const bits = 32 - Math.clz32(size - HEADER_BYTES - 1);
  return bits < SMALLEST_BITS || bits > LARGEST_BITS ? 0 : (1 << bits) + HEADER_BYTES;
}

/** Returns an array of `size` bytes with arbitrary content. */
export function borrowScratch(size: number): Uint8Array {
  const capacity = capacityOf(size);
  if (capacity === 0) return new Uint8Array(size);
  return new Uint8Array(SPARES.get(capacity)?.pop() ?? new ArrayBuffer(capacity), 0, size);
}

/** Returns a borrowed array for reuse. No view of the array may be used afterwards. */
export function returnScratch(bytes: Uint8Array): void {
  const capacity = capacityOf(bytes.length);
  // An array that was restored from a checkpoint has a buffer of its own length.
  if (capacity === 0 || bytes.buffer.byteLength !== capacity) return;
  let spares = SPARES.get(capacity);
  if (spares === undefined) SPARES.set(capacity, (spares = []));
  if ((spares.length + 1) * capacity <= SPARE_BYTES) spares.push(bytes.buffer);
  else freeSpent(new Uint8Array(bytes.buffer));
}
