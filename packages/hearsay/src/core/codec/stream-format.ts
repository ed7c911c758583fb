/**
 * The two sides of a stream, and their formats.
 * @module
 */

/** A side of a stream. Only the dialer writes a label. */
export type StreamRole = "dialer" | "acceptor";

/**
 * A single message of memberlist, encrypted or not; or a stream between hearsay nodes, plain or
 * encrypted.
 */
export type StreamFormat = "raw" | "own" | "ownSealed";

/** The format of one side: an answer must have the same. */
export interface SideFormat {
  readonly format: StreamFormat;
  /** The id of its encrypted sequence. */
  readonly id: Uint8Array;
}

/**
 * Whether a dialer requires the handshake, offers it, or knows that the peer does not support it.
 */
export type HandshakeUse = "required" | "optional" | "none";
