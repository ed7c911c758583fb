/**
 * The type bytes that start memberlist's messages and wrapping layers (its `messageType`).
 * @module
 */

export const TYPE_BYTE = {
  ping: 0,
  indirectPing: 1,
  ack: 2,
  suspect: 3,
  alive: 4,
  dead: 5,
  /** Used only on streams. */
  pushPull: 6,
  /** Several messages in one packet. */
  compound: 7,
  /** A payload that is opaque to memberlist. It carries the messages of Serf and of tenants. */
  user: 8,
  /** The compression layer, which is used in packets and on streams. */
  compress: 9,
  /** Used only on streams, because encrypted packets have no type byte. */
  encrypt: 10,
  nack: 11,
  /** The checksum layer, which wraps the other plaintext layers of a packet. */
  crc: 12,
  /** Used only on streams. */
  err: 13,
  /** The label is the outermost layer of a packet and comes first on a stream. */
  label: 0xf4,
} as const;

/** First bytes of streams between hearsay nodes. memberlist does not use these values. */
export const STREAM_OPENER = {
  /** Starts an exchange. The letter of its channel follows. */
  exchange: 0xe0,
  link: 0xe1,
  /** Starts an exchange or a link that is encrypted without the handshake. */
  sealed: 0xe2,
  /** Starts the response to a handshake offer. */
  handshake: 0xe3,
} as const;
