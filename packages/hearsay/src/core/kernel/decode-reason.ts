/**
 * The reasons for which bytes from the network are rejected.
 * @module
 */

/** The reason why received bytes were rejected. Each reason is also a drop counter of the node. */
export type DecodeReason =
  | "empty"
  | "truncated"
  | "unknownType"
  | "unclaimed"
  | "misplacedType"
  | "malformed"
  | "outOfRange"
  | "tooLarge"
  | "tooMany"
  | "tooDeep"
  | "notUtf8"
  | "badChecksum"
  | "badCompression"
  /** The label differs from this node's, is missing, or is not expected. */
  | "wrongLabel"
  | "missingLabel"
  | "unexpectedLabel"
  /** The data is encrypted, but this node has no keys. */
  | "encrypted"
  /** The data is not encrypted, but this node requires encryption. */
  | "notEncrypted"
  /** The data is forged, or was encrypted with an unknown key or for a different label. */
  | "undecryptable"
  /** The sender has this node's secret, but still encrypts with the old secret of a rotation. */
  | "oldSecret"
  /** A message was modified or replayed on a connection that has its own session keys. */
  | "forged"
  /** The peer does not support the handshake, but this node requires it. */
  | "noHandshake"
  | "tooManyHandshakes"
  | "badPadding"
  | "unsupported";
