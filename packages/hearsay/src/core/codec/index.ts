/**
 * The wire format: messages as tables of fields, packet layers, envelopes and streams.
 * @module
 */
export * from "./aead.ts";
export { decodeBase64, decodeBase64In, encodeBase64 } from "./base64.ts";
export { MAX_COMPOUND_PARTS, compoundHeaderSize, writeCompoundHeader } from "./compound.ts";
export { compress } from "./compress.ts";
export * from "./compressing-envelope.ts";
export { crc32 } from "./crc32.ts";
export type { Crc32 } from "./crc32.ts";
export * from "./describe.ts";
export type { Description } from "./describe-value.ts";
export * from "./envelope.ts";
export * from "./matching-envelopes.ts";
export * from "./field.ts";
export * from "./keyring.ts";
export * from "./label.ts";
export * from "./layers.ts";
export * from "./message.ts";
export { readArrayHeader, readInt, readRawLength, skipValue } from "./msgpack-read.ts";
export { containerHeaderSize, writeArrayHeader } from "./msgpack-write.ts";
export { NoiseHandshake } from "./noise-handshake.ts";
export * from "./noise-primitives.ts";
export * from "./reader.ts";
export * from "./sealed-envelope.ts";
export { openPayload, PAYLOAD_HEAD_BYTES, sealPayload } from "./sealed-payload.ts";
export type { PayloadVersion } from "./sealed-payload.ts";
export { markedNonces } from "./secret-mark.ts";
export * from "./stream-envelope.ts";
export { StreamInflater } from "./stream-inflater.ts";
export * from "./stream-reader.ts";
export type { HandshakeUse, StreamRole } from "./stream-format.ts";
export {
  MAX_STRUCT_ENTRIES,
  named,
  omittable,
  passKey,
  record,
  struct,
  structKey,
} from "./struct.ts";
export type { RecordTable, StructTable } from "./struct.ts";
export * from "./type-byte.ts";
export * from "./utf8.ts";
export * from "./writer.ts";
export { MAX_TRACE_BYTES, traceField } from "./trace.ts";
export type { Traced } from "./trace.ts";
