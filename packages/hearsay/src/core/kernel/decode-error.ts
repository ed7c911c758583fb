/**
 * Errors for invalid bytes from the network.
 * @module
 */
import { HearsayError } from "./errors.ts";

/** Why bytes were refused; each is a drop counter of the node. */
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
  /** Encrypted, and this node has no keys. */
  | "encrypted"
  /** Not encrypted, and this node requires encryption. */
  | "notEncrypted"
  /** Encrypted with an unknown key or for another label, or forged. */
  | "undecryptable"
  /** A message of a connection with its own keys was changed or replayed. */
  | "forged"
  /** The peer has no handshake, and this node requires one. */
  | "noHandshake"
  | "tooManyHandshakes"
  | "badPadding"
  | "unsupported";

/** V8's limit on the length of stack traces. Other engines lack it. */
const traces = Error as { stackTraceLimit?: number };
const canSkipStack = Object.getOwnPropertyDescriptor(Error, "stackTraceLimit")?.writable === true;

/**
 * Ends the decoding of one message. Only decoders throw it, before any state has changed; the node
 * catches and counts it.
 *
 * It has no stack trace: that would be the largest cost of a hostile packet.
 */
export class DecodeError extends HearsayError {
  override readonly name = "DecodeError";
  readonly reason: DecodeReason;

  constructor(reason: DecodeReason, message: string) {
    const limit = traces.stackTraceLimit;
    if (canSkipStack) traces.stackTraceLimit = 0;
    super("ERR_DECODE", message);
    if (canSkipStack && limit !== undefined) traces.stackTraceLimit = limit;
    this.reason = reason;
  }
}
