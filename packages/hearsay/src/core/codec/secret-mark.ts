/**
 * Distinguishes a sender that is rotating its secret from a sender with a wrong secret.
 *
 * A node with the secrets `new,old` encrypts with the old secret until it sees the new secret in
 * use, and a node with only `new` cannot decrypt those packets. During that time, the sender
 * therefore begins each nonce with the _mark_, a key identifier of the new secret. Other receivers
 * see an ordinary nonce. The mark is not authenticated, so it only determines which reason is
 * reported for a rejected packet.
 * @see docs/internals/encryption.md
 * @module
 */
import type { AeadKey, NonceSource } from "./aead.ts";

/**
 * Returns the mark of a key: the first 16 bits of its fingerprint. The other 80 bits of a nonce
 * keep the nonce unique.
 */
export function markOf(key: AeadKey): number {
  return Number.parseInt(key.fingerprint.slice(0, 4), 16);
}

/**
 * Reads the mark from the nonce that starts at `at`. The result is meaningful only if the sender
 * has written a mark.
 */
export function readMark(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

/**
 * Wraps a nonce source, so that its nonces begin with the keyring's `pendingMark` while the keyring
 * has one.
 */
export function markedNonces(
  nonces: NonceSource,
  keyring: { readonly pendingMark: number | undefined },
): NonceSource {
  return {
    write: (target, at) => {
      nonces.write(target, at);
      const mark = keyring.pendingMark;
      if (mark === undefined) return;
      target[at] = mark >> 8;
      target[at + 1] = mark & 0xff;
    },
  };
}
