/**
 * The keys with which `hearsay decode` decrypts.
 * @module
 */
import { parseKey } from "hearsay/codec";
import type { DescribeOptions } from "hearsay/codec";
import { nodeAead } from "hearsay/node";

export function importKeys(keys: readonly string[]): NonNullable<DescribeOptions["keys"]> {
  return keys.map((base64) => ({ base64, key: nodeAead.importKey(parseKey(base64)) }));
}
