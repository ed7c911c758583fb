/**
 * What it means if a node refuses packets of a sender.
 * @module
 */
import type { FindingCode } from "./finding.ts";

export interface RefusalWords {
  readonly code: Extract<FindingCode, "label-differs" | "key-differs">;
  /** The second half of a sentence: `it has no label`. */
  readonly why: string;
  readonly cure: string;
}

const LABEL_CURE =
  "If the two belong together, give them the same label (`--label`). If not, nothing is wrong.";
const KEY_CURE =
  "Compare `hearsay keys list` on both. Install the key that is missing (`hearsay keys install`), on every node, " +
  "before any node uses it; or switch encryption on where it is off.";

const WORDS: Readonly<Record<string, string>> = {
  wrongLabel: "it has another label",
  missingLabel: "it has no label",
  unexpectedLabel: "it has a label, but this cluster has none",
  encrypted: "it is encrypted, and nothing should be",
  notEncrypted: "it is not encrypted",
  undecryptable: "none of its keys opens it",
  badPadding: "none of its keys opens it",
};

/** `undefined` for damaged or invalid packets. */
export function refusalWords(reason: string): RefusalWords | undefined {
  const why = WORDS[reason];
  if (why === undefined) return undefined;
  if (reason.endsWith("Label")) return { code: "label-differs", why, cure: LABEL_CURE };
  return { code: "key-differs", why, cure: KEY_CURE };
}
