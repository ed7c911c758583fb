/**
 * A checksum of everything that the nodes have received, and when, for comparing simulation runs.
 * @module
 */
import { crc32 } from "../../../hearsay/src/core/codec/index.ts";

/** FNV's 32-bit prime. */
const PRIME = 0x0100_0193;

export class RunFingerprint {
  #hash = 0;

  get text(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, "0");
  }

  received(index: number, content: Uint8Array | string, at: number): void {
    const sum = typeof content === "string" ? content.length : crc32(content);
    this.#mix(sum);
    this.#mix(index);
    this.#mix(Math.floor(1000 * at));
  }

  #mix(word: number): void {
    const mixed = Math.imul(this.#hash ^ word, PRIME);
    this.#hash = mixed ^ (mixed >>> 15);
  }
}
