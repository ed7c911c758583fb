/**
 * `hearsay/codec`: the wire format of memberlist, including messages, packets, streams and
 * encryption.
 * @module
 */

export {
  address,
  bool,
  bytes,
  channelMessage,
  decodeUtf8,
  encodeUtf8,
  float64,
  int,
  list,
  mapOf,
  optional,
  Reader,
  record,
  text,
  uint16,
  uint32,
  uint8,
  Writer,
} from "../core/codec/index.ts";
export type {
  Aead,
  AeadKey,
  Crc32,
  Envelope,
  Field,
  NonceSource,
  RecordTable,
  Sealing,
  WireMessage,
} from "../core/codec/index.ts";
