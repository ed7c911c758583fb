/**
 * Derives the encryption key from a secret. All versions of hearsay must derive the same key.
 * @see RFC 5869; docs/internals/encryption.md
 * @module
 */
import crypto from "node:crypto";
import { withAlgorithm } from "./essentials.ts";

export function keyOfSecret(secret: string): Uint8Array {
  return new Uint8Array(
    withAlgorithm("HKDF", () => crypto.hkdfSync("sha256", secret, "hearsay", "gossip key", 32)),
  );
}
