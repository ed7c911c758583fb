/**
 * Mutates encoded messages into invalid bytes, or into other valid messages.
 * @module
 */
import { DecodeError } from "../../../hearsay/src/core/kernel/index.ts";
import type { MessageType, Rng } from "../../../hearsay/src/core/kernel/index.ts";

const LETTERS = { first: 0x61, count: 26 };

/**
 * Returns a copy that is corrupted after the prefix: it is truncated or extended, or some or all of
 * its bytes are randomized.
 */
export function damaged(bytes: Uint8Array, prefix: number, rng: Rng): Uint8Array {
  const copy = bytes.slice();
  const body = copy.length - prefix;
  switch (rng.below(4)) {
    case 0:
      return copy.subarray(0, prefix + rng.below(body + 1));
    case 1:
      return Uint8Array.of(...copy, ...Array.from({ length: rng.below(9) }, () => rng.below(256)));
    case 2:
      for (let i = prefix; i < copy.length; i++) copy[i] = rng.below(256);
      return copy;
    default:
      if (body === 0) return copy;
      for (let i = 0; i < 3; i++) copy[prefix + rng.below(body)] = rng.below(256);
      return copy;
  }
}

/**
 * Returns a copy with random lowercase letters, which is usually a valid message with different
 * names.
 */
export function renamed(bytes: Uint8Array, prefix: number, rng: Rng): Uint8Array {
  return bytes.map((byte, i) => {
    const isLetter = byte >= LETTERS.first && byte < LETTERS.first + LETTERS.count;
    return i >= prefix && isLetter ? LETTERS.first + rng.below(LETTERS.count) : byte;
  });
}

/**
 * Throws unless `decode` either succeeds or rejects the bytes with a `DecodeError`, as the contract
 * requires.
 */
export function expectDecodeError(type: MessageType, bytes: Uint8Array): void {
  try {
    type.decode(bytes, type.prefix.length, bytes.length);
  } catch (error) {
    if (error instanceof DecodeError) return;
    const what = `${type.type}: decode threw an error other than DecodeError for [${bytes.join()}]`;
    throw new Error(what, { cause: error });
  }
}
