/**
 * `hearsay/codec`: the wire format of memberlist, including messages, packets, streams and
 * encryption.
 * @module
 */

/** @tier stable */
export type { KeyInput, KeyView } from "../core/codec/index.ts";

/** @tier building-block */
export {
  address,
  applicationMessage,
  bool,
  bytes,
  channelMessage,
  compress,
  CompressingEnvelope,
  crc32,
  decodeUtf8,
  describePacket,
  describeStream,
  encodeUtf8,
  fixedBytes,
  float64,
  int,
  Keyring,
  LabelledEnvelope,
  list,
  mapOf,
  memberlistMessage,
  named,
  NO_BYTES,
  omittable,
  optional,
  optionalFixedBytes,
  parseKey,
  PlainEnvelope,
  Reader,
  record,
  SealedEnvelope,
  struct,
  text,
  textMap,
  uint16,
  uint32,
  uint8,
  Writer,
} from "../core/codec/index.ts";
export type {
  Aead,
  AeadKey,
  Crc32,
  DescribedValue,
  DescribeKey,
  DescribeOptions,
  Description,
  Envelope,
  Field,
  LabelRule,
  NamedField,
  NonceSource,
  RecordTable,
  Sealing,
  StructTable,
  TagsOf,
  WireMessage,
} from "../core/codec/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  checkLabel,
  /** @deprecated Internal. */
  compoundHeaderSize,
  /** @deprecated Internal. */
  decodeBase64,
  /** @deprecated Internal. */
  DEFAULT_LAYER_LIMITS,
  /** @deprecated Internal. */
  encodeBase64,
  /** @deprecated Internal. */
  labelBytes,
  /** @deprecated Internal. */
  labelHeader,
  /** @deprecated Internal. */
  MAX_COMPOUND_PARTS,
  /** @deprecated Internal. */
  MAX_COMPRESSED_STREAM_BYTES,
  /** @deprecated Internal. */
  MAX_INFLATED_STREAM_BYTES,
  /** @deprecated Internal. */
  MAX_KEYS,
  /** @deprecated Internal. */
  MAX_LABEL_BYTES,
  /** @deprecated Internal. */
  MAX_SEALED_PART_BYTES,
  /** @deprecated Internal. */
  MAX_SEALED_STREAM_BYTES,
  /** @deprecated Internal. */
  MAX_UNOPENED_BYTES,
  /** @deprecated Internal. */
  NO_LABEL,
  /** @deprecated Internal. */
  NONCE_BYTES,
  /** @deprecated Internal. */
  openPayload,
  /** @deprecated Internal. */
  PAYLOAD_HEAD_BYTES,
  /** @deprecated Internal. */
  payloadSize,
  /** @deprecated Internal. */
  readArrayHeader,
  /** @deprecated Internal. */
  readLayers,
  /** @deprecated Internal. */
  sealPayload,
  /** @deprecated Internal. */
  skipValue,
  /** @deprecated Internal. */
  STREAM_OPENER,
  /** @deprecated Internal. */
  StreamEnvelope,
  /** @deprecated Internal. */
  StreamInflater,
  /** @deprecated Internal. */
  StreamReader,
  /** @deprecated Internal. */
  TAG_BYTES,
  /** @deprecated Internal. */
  TYPE_BYTE,
  /** @deprecated Internal. */
  utf8Size,
  /** @deprecated Internal. */
  WrappedStream,
  /** @deprecated Internal. */
  writeCompoundHeader,
  /** @deprecated Internal. */
  writeUtf8,
} from "../core/codec/index.ts";
export type {
  /** @deprecated Internal. */
  FastBody,
  /** @deprecated Internal. */
  LayerLimits,
  /** @deprecated Internal. */
  LayerSink,
  /** @deprecated Internal. */
  PayloadVersion,
  /** @deprecated Internal. */
  SavedStreamInflater,
  /** @deprecated Internal. */
  StreamRole,
} from "../core/codec/index.ts";
