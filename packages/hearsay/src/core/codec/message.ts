/**
 * Builds the kernel's `MessageType` from a table of field descriptors.
 *
 *     memberlistMessage   type byte · struct                 00 82 a4 "Node" … a5 "SeqNo" …
 *     applicationMessage  08 · kind · struct                 08 03 84 a2 "CC" …
 *     channelMessage      08 · channel letter · kind · record    08 6d 01 92 … …
 *
 * @module
 */
import { checkInteger, invariant, optionError, wiring } from "../kernel/index.ts";
import type { Channel, Message, MessageType } from "../kernel/index.ts";
import { NO_BYTES } from "./field.ts";
import type { Field } from "./field.ts";
import { lazily } from "./lazy-field.ts";
import { Reader } from "./reader.ts";
import { checkTable, namedSlots, RecordField, slots, StructField } from "./struct.ts";
import type { RecordTable, StructTable } from "./struct.ts";
import { TYPE_BYTE } from "./type-byte.ts";
import { Writer } from "./writer.ts";

/**
 * A message type that can also be read from a stream, where the end of the message is not known in
 * advance.
 */
export interface WireMessage<M extends Message = Message> extends MessageType<M> {
  /**
   * Reads the body at the cursor, and moves the cursor past the body.
   * @throws DecodeError `truncated` if the body continues beyond the available bytes
   */
  read(reader: Reader): M;
}

/**
 * Defines a memberlist message, with `fields` in the order of their Go declaration. `sizeOf` is an
 * optional faster way to compute its size, and `fast` creates a hand-written codec that replaces
 * the table.
 *
 * @example
 *     const NACK: WireMessage<Nack> = memberlistMessage<Nack>(TYPE_BYTE.nack, "nack", {
 *       seq: named("SeqNo", uint32()),
 *     });
 */
export function memberlistMessage<M extends Message>(
  typeByte: number,
  type: M["type"],
  fields: StructTable<M>,
  sizeOf?: (message: M) => number,
  fast?: (table: Field<M>) => FastBody<M>,
): WireMessage<M> {
  const table = lazily(() => new StructField<M>(type, namedSlots(fields)));
  return new TableMessage<M>(type, [typeByte], fast?.(table) ?? table, sizeOf);
}

/**
 * Defines a message of an application on top of memberlist, such as Serf. `kind` is the message's
 * first byte, and must be lower than all channel letters.
 */
export function applicationMessage<M extends Message>(
  kind: number,
  type: M["type"],
  fields: StructTable<M>,
): WireMessage<M> {
  const body = lazily(() => new StructField<M>(type, namedSlots(fields)));
  return new TableMessage<M>(type, [TYPE_BYTE.user, kind], body);
}

/** A hand-written codec for a frequent message. It must produce the same bytes as the table. */
export type FastBody<M> = Pick<Field<M>, "read" | "write" | "sizeOf">;

/**
 * Defines a tenant's message, which is sent inside memberlist's user message. Add new fields at the
 * end of `fields`: older nodes skip unknown fields, and missing fields decode to zero values.
 * @param fast creates a hand-written codec that replaces the table
 * @throws HearsayError `ERR_OPTION`
 */
export function channelMessage<M extends Message>(
  channel: Channel,
  kind: number,
  type: M["type"],
  fields: RecordTable<M>,
  fast?: (table: Field<M>) => FastBody<M>,
  /**
   * The number of trailing fields that later versions added. They are omitted when they are empty.
   */
  added = 0,
): WireMessage<M> {
  if (typeof channel !== "string")
    throw optionError(
      "channel",
      'a letter such as "q", from channel() of "hearsay/kernel"',
      channel,
    );
  checkInteger("kind", kind, 0, 0xff);
  checkTable(fields);
  const prefix = [TYPE_BYTE.user, channel.charCodeAt(0), kind];
  const table = lazily(() => new RecordField<M>(type, slots(fields), added));
  return new TableMessage<M>(type, prefix, fast === undefined ? table : fast(table));
}

// All messages share one writer and one reader, which is safe because encoding and decoding never
// nest.
const WRITER = /* @__PURE__ */ new Writer(NO_BYTES);
const READER = /* @__PURE__ */ new Reader(NO_BYTES);

class TableMessage<M extends Message> implements WireMessage<M> {
  readonly type: M["type"];
  readonly prefix: readonly number[];
  readonly sizeOf: (message: M) => number;
  readonly #body: FastBody<M>;

  constructor(
    type: M["type"],
    prefix: readonly number[],
    body: FastBody<M>,
    sizeOf = (message: M): number => prefix.length + body.sizeOf(message),
  ) {
    this.type = type;
    this.prefix = prefix;
    this.sizeOf = sizeOf;
    this.#body = body;
    // Mark this object as wiring: all nodes of a process share it, so restoring a node's state must
    // not write to it.
    wiring(this);
  }

  encodeInto(message: M, target: Uint8Array, offset: number): number {
    WRITER.moveTo(target, offset);
    for (const byte of this.prefix) WRITER.uint8(byte);
    this.#body.write(WRITER, message);
    if (WRITER.at > target.length) invariant(false, `no room for ${this.type}: call sizeOf first`);
    return WRITER.at;
  }

  /** Bytes after the body are ignored, as in memberlist. */
  decode(bytes: Uint8Array, start: number, end: number): M {
    READER.moveTo(bytes, start, end);
    return this.#body.read(READER);
  }

  read(reader: Reader): M {
    return this.#body.read(reader);
  }
}
