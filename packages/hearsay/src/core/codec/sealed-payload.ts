/**
 * memberlist's encrypted payload, which has the same format in packets and on streams.
 *
 *     version 1     01  nonce (12)  ciphertext            tag (16)
 *     version 0     00  nonce (12)  ciphertext, padded    tag (16)
 *
 * Version 0 uses PKCS #7 padding to a multiple of 16 bytes, which adds at least one byte. A
 * memberlist node with protocol 1 sends version 0. All nodes read both versions.
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import { NONCE_BYTES, TAG_BYTES } from "./aead.ts";
import type { AeadKey, NonceSource } from "./aead.ts";
import { readMark } from "./secret-mark.ts";

export type PayloadVersion = 0 | 1;

/** The block size of AES. */
const BLOCK_BYTES = 16;

/** The number of bytes that precede the ciphertext. */
export const PAYLOAD_HEAD_BYTES: number = 1 + NONCE_BYTES;

/** The size of the shortest payload, which consists of the version, the nonce and the tag. */
export const MIN_PAYLOAD_BYTES: number = PAYLOAD_HEAD_BYTES + TAG_BYTES;

/** Returns the maximum number of bytes that a payload adds to its plaintext. */
export function payloadOverhead(version: PayloadVersion): number {
  return PAYLOAD_HEAD_BYTES + TAG_BYTES + (version === 0 ? BLOCK_BYTES : 0);
}

/** Returns the exact size of the payload for a plaintext of `plainBytes`. */
export function payloadSize(version: PayloadVersion, plainBytes: number): number {
  const padding = version === 0 ? BLOCK_BYTES - (plainBytes % BLOCK_BYTES) : 0;
  return PAYLOAD_HEAD_BYTES + plainBytes + padding + TAG_BYTES;
}

/**
 * Encrypts the plaintext in `buffer[start, end)` in place. The resulting payload begins
 * `PAYLOAD_HEAD_BYTES` before `start`. Returns the end offset of the payload.
 */
export function sealPayload(
  buffer: Uint8Array,
  start: number,
  end: number,
  version: PayloadVersion,
  key: AeadKey,
  nonces: NonceSource,
  aad: Uint8Array,
): number {
  buffer[start - PAYLOAD_HEAD_BYTES] = version;
  nonces.write(buffer, start - NONCE_BYTES);
  let padded = end;
  if (version === 0) {
    const padding = BLOCK_BYTES - ((end - start) % BLOCK_BYTES);
    padded += padding;
    buffer.fill(padding, end, padded);
  }
  key.seal(buffer, start, padded, aad);
  return padded + TAG_BYTES;
}

/**
 * Decrypts the payload in `bytes[start, end)` with the first of `keys` that authenticates it. The
 * result may be empty.
 * @throws DecodeError `empty`, `unsupported`, `truncated`, `undecryptable`, `badPadding`
 */
export function openPayload(
  bytes: Uint8Array,
  start: number,
  end: number,
  keys: readonly AeadKey[],
  aad: Uint8Array,
  noteUse?: (key: AeadKey) => void,
): Uint8Array;
/**
 * Throws `oldSecret` instead of `undecryptable` if the payload's nonce starts with one of `marks`.
 */
export function openPayload(
  bytes: Uint8Array,
  start: number,
  end: number,
  keys: readonly AeadKey[],
  aad: Uint8Array,
  noteUse: (key: AeadKey) => void,
  marks: readonly number[],
): Uint8Array;
export function openPayload(
  bytes: Uint8Array,
  start: number,
  end: number,
  keys: readonly AeadKey[],
  aad: Uint8Array,
  noteUse?: (key: AeadKey) => void,
  marks?: readonly number[],
): Uint8Array {
  const size = end - start;
  if (size === 0) throw new DecodeError("empty", "empty encrypted payload");
  const version = bytes[start] as number;
  if (version > 1)
    throw new DecodeError("unsupported", `Unsupported encryption version ${version}`);
  if (size < payloadSize(version as PayloadVersion, 0)) {
    throw new DecodeError("truncated", `Payload is too small to decrypt: ${size}`);
  }
  const from = start + PAYLOAD_HEAD_BYTES;
  for (const key of keys) {
    const plain = key.open(bytes, from, end - TAG_BYTES, aad);
    if (plain === undefined) continue;
    noteUse?.(key);
    return version === 0 ? unpadded(plain) : plain;
  }
  if (marks?.includes(readMark(bytes, from - NONCE_BYTES)) === true) {
    throw new DecodeError("oldSecret", "the message is encrypted with a former secret");
  }
  throw new DecodeError("undecryptable", "No installed keys could decrypt the message");
}

/**
 * Removes the PKCS #7 padding. The payload is authenticated, so bad padding is a peer's bug and not
 * an attack.
 */
function unpadded(plain: Uint8Array): Uint8Array {
  const { length } = plain;
  const padding = plain[length - 1] ?? 0;
  let isSound = length % BLOCK_BYTES === 0 && padding >= 1 && padding <= BLOCK_BYTES;
  for (let i = length - padding; isSound && i < length; i++) isSound = plain[i] === padding;
  if (!isSound) throw new DecodeError("badPadding", "invalid padding");
  return plain.subarray(0, length - padding);
}
