/**
 * memberlist's compound message, which carries several messages in one packet.
 *
 *     07  count  length u16 be × count  message × count
 *
 * @module
 */
import { invariant } from "../kernel/index.ts";
import { TYPE_BYTE } from "./type-byte.ts";

/**
 * The maximum number of messages in one compound message that this node sends. The count is a byte,
 * but memberlist before 0.2.4 misreads counts of 128 and more.
 */
export const MAX_COMPOUND_PARTS = 127;

/**
 * The maximum size, in bytes, of one message in a compound message, whose header stores each length
 * in two bytes.
 */
const MAX_PART_BYTES = 0xffff;

/** Returns the number of bytes that precede the first message of a compound message. */
export function compoundHeaderSize(parts: number): number {
  return 2 + 2 * parts;
}

/**
 * Writes the header for messages of these sizes at `offset`, and returns the offset of the first
 * message.
 */
export function writeCompoundHeader(
  sizes: readonly number[],
  target: Uint8Array,
  offset: number,
): number {
  invariant(sizes.length <= MAX_COMPOUND_PARTS, `a compound of ${sizes.length} messages`);
  let at = offset;
  target[at++] = TYPE_BYTE.compound;
  target[at++] = sizes.length;
  for (const size of sizes) {
    // memberlist before 0.2.4 crashes on an empty message.
    invariant(size > 0 && size <= MAX_PART_BYTES, `a message of ${size} bytes in a compound`);
    target[at++] = size >> 8;
    target[at++] = size;
  }
  return at;
}
