/**
 * Programs of 0.5 read a secret file as UTF-8 and kept its `\r`, so they derived other keys than the
 * agent from a file that was saved on Windows. Their secrets count as old secrets of a rotation,
 * which lets such a cluster upgrade node by node.
 * @module
 */
import { secretsIn } from "../../../runtime/options/secret.ts";

/** @param secret the valid secret that `bytes` contain */
export function withSecretsOf05(secret: string, bytes: Uint8Array): string {
  try {
    const current = secretsIn(secret);
    const all = [...new Set([...current, ...secretsIn(new TextDecoder().decode(bytes))])];
    const rotation = all.join(",");
    // A sentence with a comma cannot be part of a rotation.
    const isUsable = all.length > current.length && secretsIn(rotation).length === all.length;
    return isUsable ? rotation : secret;
  } catch {
    // 0.5 refused the file, or a rotation cannot have so many secrets.
    return secret;
  }
}
