/**
 * Explains why traffic with a different key or label is refused, and gives the remedy. Both kinds
 * of node and the agent show these remedies, so the remedies name no variable, flag or command.
 * @module
 */

export interface RefusalDescription {
  readonly code: "label-differs" | "key-differs";
  /** The reason, as the second half of a sentence, such as `it has no label`. */
  readonly why: string;
  readonly remedy: string;
}

const LABEL_REMEDY =
  "If the two nodes belong to one cluster, give them the same label. Otherwise, nothing is wrong.";

const KEY_REMEDY =
  'Give both nodes the same secret ("new,old" while it changes), and restart the node that you change. ' +
  "With keys instead of a secret, give every node each key that is in use, and turn encryption on where it is off.";

const HANDSHAKE_REMEDY =
  "If the sender runs Serf or memberlist and must be a member, use keys instead of a secret, and leave `requireHandshake` off.";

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

/** Returns `undefined` if the packet was refused because it is damaged or invalid. */
export function describeRefusal(reason: string): RefusalDescription | undefined {
  const why = Object.hasOwn(DESCRIPTIONS, reason) ? DESCRIPTIONS[reason] : undefined;
  if (why === undefined) return undefined;
  if (reason.endsWith("Label")) return { code: "label-differs", why, remedy: LABEL_REMEDY };
  return {
    code: "key-differs",
    why,
    remedy: reason === "noHandshake" ? HANDSHAKE_REMEDY : KEY_REMEDY,
  };
}
