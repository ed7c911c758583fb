/**
 * Decodes the sequence of msgpack values that a client of Serf's RPC protocol sends.
 *
 * A value is decoded only once it is complete. Memory is therefore allocated for the bytes that
 * have arrived, not for the size that a client announces: five bytes can announce an array with
 * millions of entries. Fields are decoded as Go decodes them: strings and bytes are
 * interchangeable, 0 and 1 are booleans, and nil is the empty value of any type.
 * @module
 */
import { bool, bytes, float64, list, Reader, text } from "hearsay/codec";
import { named, skipValue, StreamReader, struct, textMap } from "hearsay/internal";
import type { Field } from "hearsay/codec";
import type { StructTable } from "hearsay/internal";
import { DecodeError } from "hearsay/kernel";
import { nextTurn } from "../turns.ts";

/**
 * The maximum size, in bytes, of one value from an RPC client. A larger value is refused, and
 * closes the connection. The limit is far above Serf's largest event, and small enough to be
 * decoded without blocking the event loop.
 */
export const MAX_RPC_VALUE_BYTES = 64 * 1024;

/**
 * The maximum number of entries in a list or a map from an RPC client. A longer list or map is
 * refused, and closes the connection. The limit bounds the time for which decoding blocks the event
 * loop.
 */
const MAX_RPC_ENTRIES = 4096;

/**
 * A value larger than this is decoded in its own event-loop iteration. Typical commands are
 * smaller.
 */
const SMALL_VALUE_BYTES = 1024;

/** The kinds of fields in requests. */
export const RPC_FIELDS: {
  readonly text: Field<string>;
  readonly payload: Field<Uint8Array | undefined>;
  readonly flag: Field<boolean>;
  readonly count: Field<number>;
  readonly names: Field<readonly string[]>;
  readonly texts: Field<ReadonlyMap<string, string>>;
} = {
  text: text(MAX_RPC_VALUE_BYTES),
  payload: bytes(MAX_RPC_VALUE_BYTES),
  flag: bool(),
  count: float64(),
  names: list(text(MAX_RPC_VALUE_BYTES), MAX_RPC_ENTRIES),
  texts: textMap(MAX_RPC_ENTRIES, MAX_RPC_VALUE_BYTES),
};

/** Defines a header or a body with the given fields. Its decoding errors name the field. */
export function rpcStruct<T extends object>(fields: { [K in keyof T]: Field<T[K]> }): Field<T> {
  const table = Object.entries<Field<unknown>>(fields).map(([name, field]) => {
    const read = (reader: Reader): unknown => {
      try {
        return field.read(reader);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        throw new DecodeError(error.reason, `${name}: ${error.message}`);
      }
    };
    return [name, named(name, { ...field, read })];
  });
  return struct<T>(Object.fromEntries(table) as StructTable<T>);
}

/**
 * Yields the bytes of each value in a separate step.
 * @param onPartial called before the generator waits for the rest of a value
 * @throws DecodeError at the first bytes that are not a valid value, and any error that the stream
 * throws
 */
export async function* valuesOf(
  chunks: AsyncIterable<Uint8Array>,
  onPartial: () => void = () => {},
): AsyncGenerator<Reader, void, unknown> {
  const waiting = new StreamReader(Infinity);
  for await (const chunk of chunks) {
    waiting.push(chunk);
    while (waiting.available > 0) {
      await nextTurn();
      const value = waiting.tryRead(wholeValue, MAX_RPC_VALUE_BYTES);
      if (value === undefined) break;
      // Yield to the event loop between scanning a large value and decoding it, as both are slow.
      if (value.length > SMALL_VALUE_BYTES) await nextTurn();
      yield new Reader(value);
    }
    if (waiting.available > 0) onPartial();
  }
}

/**
 * Returns the bytes of the next value. They are copied, because the reader moves the bytes in its
 * buffer.
 */
function wholeValue(reader: Reader): Uint8Array {
  const start = reader.at;
  skipValue(reader);
  return reader.bytes.slice(start, reader.at);
}
