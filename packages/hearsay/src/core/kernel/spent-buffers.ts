/**
 * Frees large buffers that are no longer needed, and protects those that the application may keep.
 *
 * Node.js allocates a buffer for each socket read and each call of a cipher. Left to the garbage
 * collector, every 64 MB of buffers start a full collection of the application's heap.
 *
 * Invariant: a value that the application keeps is never overwritten or detached, and pins at most
 * `MAX_PINNED_BYTES` more than its size. The application gets either a copy, or a view that
 * `tryHandOut` has allowed, and only `freeSpent` detaches a buffer.
 * @module
 */

/** Freeing a smaller buffer costs more than it saves. */
const MIN_FREED_BYTES = 4096;
/** The memory that a value from the cluster may keep alive in addition to its own size. */
const MAX_PINNED_BYTES: number = 64 << 10;

const HANDED_OUT = /* @__PURE__ */ new WeakSet<ArrayBufferLike>();

/**
 * Frees the buffer of an array, unless the array is small, is only a part of its buffer, or was
 * handed out. The caller must own the array, and no view of it may be used afterwards.
 */
export function freeSpent(bytes: Uint8Array): void {
  if (bytes.length < MIN_FREED_BYTES) return;
  const buffer = bytes.buffer as ArrayBuffer;
  if (bytes.length === buffer.byteLength && !HANDED_OUT.has(buffer)) buffer.transfer(0);
}

/**
 * Returns whether the application may keep this view, and if so, never frees its buffer. The bytes
 * must not be in memory that is reused, such as a scratch buffer or the page of a log.
 */
export function tryHandOut({ buffer, length }: Uint8Array): boolean {
  if (buffer.byteLength - length > MAX_PINNED_BYTES) return false;
  if (buffer.byteLength >= MIN_FREED_BYTES) HANDED_OUT.add(buffer);
  return true;
}
