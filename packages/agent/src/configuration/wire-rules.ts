/**
 * Parses the options for the encryption and the label of packets.
 * @module
 */
import { MAX_CLUSTER_BYTES, MAX_LABEL_BYTES } from "hearsay/internal";
import { isKey, KEY_RULE } from "../secrets/key-text.ts";
import { several, textThat } from "./rules.ts";
import type { Given } from "./rules.ts";

export const LABEL = textThat(`a string of 1 to ${MAX_LABEL_BYTES} bytes`, (text) => {
  return text !== "" && Buffer.byteLength(text) <= MAX_LABEL_BYTES;
});

export const CLUSTER = textThat(`a string of 1 to ${MAX_CLUSTER_BYTES} bytes`, (text) => {
  return text !== "" && Buffer.byteLength(text) <= MAX_CLUSTER_BYTES;
});

/**
 * The flag may be repeated, and each value may hold several comma-separated keys, like the
 * environment variable.
 */
export function keyTexts(given: Given = []): string[] {
  const texts = [given].flat().flatMap((text) => text.split(","));
  return several(KEY)(texts.map((text) => text.trim()));
}

const KEY = textThat(KEY_RULE, isKey);
