/**
 * In version 0.5, the library read a secret file as UTF-8 and kept its `\r`. For a file that was
 * saved on Windows, it therefore derived different keys than the agent did. This module adds the
 * secrets that 0.5 would have read as the old secrets of a rotation, so that such a cluster can
 * upgrade node by node.
 * @module
 */
import { secretsIn } from "../../../runtime/options/secret.ts";

/** @param secret the valid secret that `bytes` contain */
export function withSecretsOf05(secret: string, bytes: Uint8Array): string {
  try {
    const current = secretsIn(secret);
    const all = [...new Set([...current, ...secretsIn(new TextDecoder().decode(bytes))])];
    const rotation = all.join(",");
    // A passphrase that contains a comma cannot be part of a rotation.
    const isUsable = all.length > current.length && secretsIn(rotation).length === all.length;
    return isUsable ? rotation : secret;
  } catch {
    // Either version 0.5 refused this file, or there are too many secrets for a rotation.
    return secret;
  }
}
