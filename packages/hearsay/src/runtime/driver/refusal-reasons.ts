/**
 * Why traffic with another key or label is refused, and the remedy.
 * @module
 */

export interface RefusalDescription {
  readonly code: "label-differs" | "key-differs";
  /** The second half of a sentence: `it has no label`. */
  readonly why: string;
  readonly cure: string;
}

const LABEL_REMEDY =
  "If the two nodes belong to one cluster, give them the same label (`--label`). Otherwise, nothing is wrong.";

const KEY_REMEDY =
  'Compare `hearsay keys list` on both. With a secret, give both the same `HEARSAY_SECRET` ("new,old" while it changes) and restart. ' +
  "With keys instead, install the missing key on every node (`hearsay keys install`); or turn encryption on where it is off.";

const HANDSHAKE_REMEDY =
  "If that node runs hearsay 0.3 or earlier, upgrade it. While Serf or memberlist is a member, remove `requireHandshake` (`--require-handshake`).";

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  wrongLabel: "it has a different label",
  missingLabel: "it has no label",
  unexpectedLabel: "it has a label, but the receiver has none",
  encrypted: "it is encrypted, but the receiver has no key",
  notEncrypted: "it is not encrypted",
  undecryptable: "none of the receiver's keys decrypts it",
  noHandshake: "it has no handshake, but the receiver requires one",
  badPadding: "none of the receiver's keys decrypts it",
};

/** `undefined` for damaged or invalid packets. */
export function describeRefusal(reason: string): RefusalDescription | undefined {
  const why = Object.hasOwn(DESCRIPTIONS, reason) ? DESCRIPTIONS[reason] : undefined;
  if (why === undefined) return undefined;
  if (reason.endsWith("Label")) return { code: "label-differs", why, cure: LABEL_REMEDY };
  return {
    code: "key-differs",
    why,
    cure: reason === "noHandshake" ? HANDSHAKE_REMEDY : KEY_REMEDY,
  };
}
