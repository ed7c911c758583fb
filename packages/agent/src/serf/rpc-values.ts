/**
 * The values that a client of Serf's command line protocol sends, one msgpack value after the other.
 *
 * A value is decoded once it is whole. So memory is taken for what has come, not for what a client announces: five bytes can announce
 * an array of millions.
 * @module
 */
import { Decoder } from "@msgpack/msgpack";
import { skipValue, StreamReader } from "hearsay/codec";
import type { Reader } from "hearsay/codec";

/** Bytes of one value from a client. A larger one ends the connection. */
export const MAX_RPC_VALUE_BYTES = 256 * 1024;

/** One for all: each takes memory of its own. */
const decoder = new Decoder();

/** @throws an error at the first thing that is no value, and what the stream throws */
export async function* valuesOf(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<unknown, void, unknown> {
  const waiting = new StreamReader(Infinity);
  for await (const chunk of chunks) {
    waiting.push(chunk);
    for (;;) {
      const bytes = waiting.tryRead(wholeValue, MAX_RPC_VALUE_BYTES);
      if (bytes === undefined) break;
      yield decoder.decode(bytes);
    }
  }
}

/** The bytes of the next value: a copy, because the reader moves its own. */
function wholeValue(reader: Reader): Uint8Array {
  const start = reader.at;
  skipValue(reader);
  return reader.bytes.slice(start, reader.at);
}
