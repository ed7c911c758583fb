/**
 * The header that a room channel puts before a message.
 *
 *     [number f64][age in ms f64][count u32][room key u32]…[message]
 *
 * @module
 */

export interface Frame {
  /** The sender's sequence number, which is shared across all receivers. */
  readonly number: number;
  /**
   * For a withheld message, the latest time at which it can have been emitted, on the receiver's
   * clock. The frame carries an age instead of a time, so the clocks need not agree.
   */
  readonly emittedMs: number | undefined;
  /** The keys of the message's rooms. Only a withheld message needs them. */
  readonly keys: readonly number[];
  readonly message: Uint8Array;
}

// Offsets and sizes follow from the diagram above.
const AGE_AT = 8;
const COUNT_AT = 16;
const KEYS_AT = 20;
const KEY_BYTES = 4;

export function writeFrame(number: number, keys: readonly number[], message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(KEYS_AT + KEY_BYTES * keys.length + message.length);
  frame.writeDoubleBE(number);
  frame.writeDoubleBE(-1, AGE_AT);
  let at = frame.writeUInt32BE(keys.length, COUNT_AT);
  for (const key of keys) at = frame.writeUInt32BE(key, at);
  frame.set(message, at);
  return frame;
}

/** Sets the age in place. That is safe because a channel copies the bytes that it sends. */
export function withAge(frame: Buffer, ageMs: number): Buffer {
  frame.writeDoubleBE(ageMs, AGE_AT);
  return frame;
}

/** @throws RangeError if the bytes are not a valid frame */
export function readFrame(bytes: Uint8Array, nowMs: number): Frame {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const end = KEYS_AT + KEY_BYTES * view.getUint32(COUNT_AT);
  const keys: number[] = [];
  for (let at = KEYS_AT; at < end; at += KEY_BYTES) keys.push(view.getUint32(at));
  const age = view.getFloat64(AGE_AT);
  const emittedMs = age < 0 ? undefined : nowMs - age;
  return { number: view.getFloat64(0), emittedMs, keys, message: bytes.subarray(end) };
}
