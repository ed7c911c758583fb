/**
 * Messages as values, and the contract of their codecs.
 * @module
 */

/** A message in memory: a read-only record identified by `type`. */
export interface Message {
  readonly type: string;
}

/**
 * One kind of message on the wire: `prefix`, followed by a body. It is generated from a table of
 * fields, so that decoding, encoding and the size always agree.
 */
export interface MessageType<M extends Message = Message> {
  readonly type: M["type"];
  /**
   * The first bytes of the message. memberlist's own types have a one-byte prefix (`[0]` is a
   * ping). A tenant's messages are memberlist user messages with the prefix
   * `[8, channel letter, kind]`.
   */
  readonly prefix: readonly number[];
  /** The exact size of the prefix and the body, in bytes. */
  sizeOf(message: M): number;
  /**
   * Writes the prefix and the body at `offset`, and returns the end offset. Needs `sizeOf(message)`
   * bytes.
   */
  encodeInto(message: M, target: Uint8Array, offset: number): number;
  /**
   * Decodes the body in `bytes[start, end)`, which excludes the prefix. The bytes are valid only
   * during the call, so the message must not contain a view of them.
   * @throws DecodeError when the bytes are not such a message
   */
  decode(bytes: Uint8Array, start: number, end: number): M;
}

/** Encodes one message. */
export function encode<M extends Message>(type: MessageType<M>, message: M): Uint8Array {
  const bytes = new Uint8Array(type.sizeOf(message));
  type.encodeInto(message, bytes, 0);
  return bytes;
}
