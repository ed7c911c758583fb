/**
 * memberlist's compression wrapper: a type byte and a struct of two fields.
 *
 *     09  82  a4 "Algo" 00  a3 "Buf" raw
 *
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import { int, optionalFixedBytes } from "./field.ts";
import type { Field } from "./field.ts";
import { decodeLzw, encodeLzw } from "./lzw.ts";
import { readRawHeader } from "./msgpack-read.ts";
import { Reader } from "./reader.ts";
import { named, struct } from "./struct.ts";
import { TYPE_BYTE } from "./type-byte.ts";
import { Writer } from "./writer.ts";

/** memberlist's `lzwAlgo`, its only algorithm. */
export const LZW_ALGORITHM = 0;

interface Compressed {
  readonly algorithm: number;
  readonly body: Uint8Array;
}

/**
 * A byte field of any length. It is read without a copy, because its contents are decompressed
 * immediately.
 */
const BODY: Field<Uint8Array> = {
  ...optionalFixedBytes(),
  read: (reader) => reader.view(Math.max(0, readRawHeader(reader, Infinity))),
};

const COMPRESSED: Field<Compressed> = struct<Compressed>({
  algorithm: named("Algo", int()),
  body: named("Buf", BODY),
});

/**
 * Decompresses a wrapper. `start` is the offset after the wrapper's type byte.
 * @throws DecodeError `unsupported`, `badCompression`, `tooLarge`, `empty`, or any error of
 * decoding a struct
 */
export function decompress(
  bytes: Uint8Array,
  start: number,
  end: number,
  maxBytes: number,
): Uint8Array {
  const { algorithm, body } = COMPRESSED.read(new Reader(bytes, start, end));
  checkAlgorithm(algorithm);
  const plain = decodeLzw(body, 0, body.length, maxBytes);
  // memberlist up to 0.6.0 crashes on an empty payload, so well-behaved nodes never send one.
  if (plain.length === 0) throw new DecodeError("empty", "empty compressed payload");
  return plain;
}

/**
 * Compresses `plain` into a wrapper that starts with its type byte. An empty `plain` crashes
 * memberlist up to 0.6.0.
 */
export function compress(plain: Uint8Array): Uint8Array {
  const compressed: Compressed = { algorithm: LZW_ALGORITHM, body: encodeLzw(plain) };
  const writer = new Writer(new Uint8Array(1 + COMPRESSED.sizeOf(compressed)));
  writer.uint8(TYPE_BYTE.compress);
  COMPRESSED.write(writer, compressed);
  return writer.bytes;
}

/** @throws DecodeError `unsupported` */
export function checkAlgorithm(algorithm: number): void {
  if (algorithm === LZW_ALGORITHM) return;
  throw new DecodeError("unsupported", `unsupported compression algorithm ${algorithm}`);
}
