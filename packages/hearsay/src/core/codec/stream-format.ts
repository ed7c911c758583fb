/**
 * The two sides of a stream, and their formats.
 * @module
 */

/** A side of a stream. Only the dialer writes a label. */
export type StreamRole = "dialer" | "acceptor";

/**
 * The format of a stream. `raw` is a single memberlist message, encrypted or not. `own` is an
 * unencrypted stream between hearsay nodes, and `ownSealed` is an encrypted one.
 */
export type StreamFormat = "raw" | "own" | "ownSealed";

/** The format that one side of a stream uses. The other side must answer in the same format. */
export interface SideFormat {
  readonly format: StreamFormat;
  /** The id of this side's sequence of encrypted frames. */
  readonly id: Uint8Array;
}

/**
 * Whether a dialer requires the handshake, offers it, or knows that the peer does not support it.
 */
export type HandshakeUse = "required" | "optional" | "none";
