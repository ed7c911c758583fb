/**
 * The keys with which `hearsay decode` decrypts.
 * @module
 */
import { nodeAead, parseKey } from "hearsay/internal";
import type { DescribeOptions } from "hearsay/internal";

export function importKeys(keys: readonly string[]): NonNullable<DescribeOptions["keys"]> {
  return keys.map((base64) => ({ base64, key: nodeAead.importKey(parseKey(base64)) }));
}
