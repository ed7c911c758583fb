/**
 * The two sides of a stream, and their formats.
 * @module
 */

/** Which side of a stream we are: only the dialer writes a label. */
export type StreamRole = "dialer" | "acceptor";

/**
 * A single message of memberlist, encrypted or not; or a stream between hearsay nodes, plain or
 * encrypted.
 */
export type Speech = "raw" | "own" | "ownSealed";

/** The format of one side: an answer must have the same. */
export interface Said {
  readonly speech: Speech;
  /** Of its sequence. */
  readonly id: Uint8Array;
}
