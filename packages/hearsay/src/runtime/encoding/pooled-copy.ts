/**
 * Copies received bytes for the application. Small copies share a buffer, as Node.js's `Buffer`s
 * do, because a buffer for each message would cost more than the rest of its delivery. The shared
 * buffer contains only such copies, and no part of it is written twice.
 * @module
 */
import { BURST_SLAB_BYTES, Slab } from "../../core/kernel/index.ts";

interface Host {
  readonly process: {
    getBuiltinModule(name: string): { markAsUntransferable(buffer: object): void };
  };
}

/** The manual promises that a larger value has its own buffer. */
const MAX_POOLED_BYTES = 1024;

/** With an alignment of 8 bytes, any typed array can view a copy. */
const VALUES = /* @__PURE__ */ new Slab(BURST_SLAB_BYTES, 8, untransferableBuffer);

export function pooledCopyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length > MAX_POOLED_BYTES ? new Uint8Array(bytes) : VALUES.copyOf(bytes);
}

/** Transferring the buffer of one value to a worker would empty the other values. */
function untransferableBuffer(size: number): ArrayBuffer {
  const buffer = new ArrayBuffer(size);
  try {
    // oxlint-disable-next-line no-restricted-globals -- the mark does not affect determinism
    const { process } = globalThis as unknown as Host;
    process.getBuiltinModule("node:worker_threads").markAsUntransferable(buffer);
  } catch {
    // Browsers lack the function.
  }
  return buffer;
}
