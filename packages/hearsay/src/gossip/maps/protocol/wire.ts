/**
 * The messages with which two replicas compare their rows.
 *
 *     rows       02 · head · range message, or nothing
 *     head       [sender, time, replica, to, id, early horizon, asks, asks context,
 *                 context or nil, total, can pipeline, pipeline, age of the time, own clock,
 *                 size limits, has withheld]
 *     pipeline   [id, sent, received, is idle]
 *     limits     [bytes of a key, bytes of a value]
 *
 * See `RowComparison`.
 * @module
 */
import {
  bool,
  int,
  NO_BYTES,
  optional,
  Reader,
  record,
  text,
  uint32,
  viewedBytes,
  Writer,
} from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { LAST_WALL_MS, writeField } from "../../anti-entropy/index.ts";
import { compactRowsField, contextField, deltaField, rowsField } from "../../crdt/index.ts";
import type { CrdtLimits, Delta, DotRuns, Row, ValueField } from "../../crdt/index.ts";
import { DecodeError, Slab } from "../../../core/kernel/index.ts";
import { MAX_NAME_BYTES } from "../../swim/index.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { SUM_NAME_BYTES } from "./counter/sum-names.ts";

/** A comparison message about the rows of a map. */
export interface RowMessage extends RowHead {
  /** A message of a `RangeComparison`, or `undefined` if nothing differs. */
  readonly ranges: Uint8Array | undefined;
}

interface RowHead {
  /** The name of the sending node. */
  readonly sender: string;
  /** The sender's cluster time, in milliseconds since 1970. */
  readonly wallMs: number;
  /** @internal See `ClockReading`. */
  readonly ageMs?: number | undefined;
  /** @internal */
  readonly ownMs?: number | undefined;
  /** The sender's replica id. */
  readonly replica: string;
  /**
   * The id of the replica that this message answers, or "" in the first message. The receiver
   * ignores an answer that is addressed to an earlier process of its node.
   */
  readonly to: string;
  /** A random id, chosen by the node that begins the comparison. */
  readonly comparisonId: number;
  /**
   * Tombstones from before this time are garbage-collected early, because there were too many. The
   * value is 0 if that has never happened.
   */
  readonly earlyMs: number;
  /** Whether the sender expects an answer even if nothing differs. */
  readonly asks: boolean;
  /**
   * Whether the sender requests the receiver's context, which is the set of writes that the
   * receiver has seen.
   */
  readonly asksContext: boolean;
  /** The writes that the sender has seen, if the receiver has requested them. */
  readonly context: DotRuns | undefined;
  /**
   * The name of the total into which a counter has compacted its old sums. The receiver compacts
   * the same sums before it compares any row.
   */
  readonly total?: string | undefined;
  /**
   * This field is never read. It keeps the later fields at their positions.
   * @internal
   */
  readonly canPipeline?: boolean | undefined;
  /** @internal */
  readonly pipeline?: PipelineHead | undefined;
  /**
   * The largest rows that the sender accepts. The sender includes the limits once it has refused a
   * larger row.
   * @internal
   */
  readonly sizeLimits?: SizeLimits | undefined;
  /** Whether this message omits a row that exceeds the receiver's `sizeLimits`. @internal */
  readonly hasWithheld?: boolean | undefined;
}

export type SizeLimits = Pick<CrdtLimits, "maxKeyBytes" | "maxValueBytes">;

/** The position of a message in a `Pipeline`. */
export interface PipelineHead {
  /** A random id, chosen by the side that starts the pipeline. */
  readonly id: number;
  /** The number of messages with ranges that the sender has sent, including this message. */
  readonly sent: number;
  /** The number of messages with ranges that the sender has merged. */
  readonly received: number;
  /** Whether the sender has answered all requests in the messages that it has merged. */
  readonly isIdle: boolean;
}

/** The first byte of a message about rows. */
const ROW_TAG = 2;

/**
 * The maximum size, in bytes, of a replica id. A longer id is invalid (`tooLarge`). Nodes generate
 * ids of up to eleven bytes.
 */
const MAX_REPLICA_BYTES = 64;
/** The maximum size of the tag and the head that precede the range message. */
export const ROW_HEAD_BYTES: number = MAX_NAME_BYTES + 2 * MAX_REPLICA_BYTES + SUM_NAME_BYTES + 84;

/** The largest delta that is cached after decoding. The value exceeds the size of a packet. */
const LATEST_BYTES = 2048;
const DELTAS = /* @__PURE__ */ new Slab();

/**
 * The codecs of one node. Maps of the same kind and limits share a codec, which is several times as
 * large as an empty map.
 */
export class MapCodecs {
  readonly #known = new Map<string, MapCodec<unknown>>();

  of(
    { name, label, value }: Pick<MapKind, "name" | "label" | "value">,
    limits: CrdtLimits,
  ): MapCodec<unknown> {
    const key = JSON.stringify([name, limits]);
    const viewed = label === "last-writer-wins" ? viewedBytes : undefined;
    const codec = this.#known.get(key) ?? new MapCodec(value, limits, viewed);
    this.#known.set(key, codec);
    return codec;
  }
}

/** Encodes and decodes messages and deltas. */
export class MapCodec<V> {
  /** The encoding of rows that are sent without a context. */
  readonly rows: Field<readonly Row<V>[]>;
  /** The same encoding as `rows`, but decoded values may be views of the message. @internal */
  readonly viewedRows: Field<readonly Row<V>[]>;
  /** The compact encoding of rows. As with `viewedRows`, decoded values may be views. @internal */
  readonly compactRows: Field<readonly Row<V>[]>;
  readonly delta: Field<Delta<V>>;
  readonly context: Field<DotRuns>;
  readonly #head: Field<RowHead>;
  /**
   * The latest decoded delta, if it is small. It is cached because an offer is decoded twice: once
   * to merge it, and once to confirm it.
   */
  #latest: { readonly bytes: Uint8Array; readonly delta: Delta<V> } | undefined;

  /** @param viewed decodes values without a copy, for a map that copies them itself */
  constructor(value: ValueField<V>, limits: CrdtLimits, viewed?: ValueField<V>) {
    this.delta = deltaField(value, limits);
    this.context = contextField(limits);
    this.rows = rowsField(value, limits);
    this.viewedRows = viewed === undefined ? this.rows : rowsField(viewed, limits);
    this.compactRows = compactRowsField(viewed ?? value, limits);
    this.#head = record<RowHead>(
      {
        sender: text(MAX_NAME_BYTES),
        wallMs: int(0, LAST_WALL_MS),
        replica: text(MAX_REPLICA_BYTES),
        to: text(MAX_REPLICA_BYTES),
        comparisonId: uint32(),
        earlyMs: int(0, LAST_WALL_MS),
        asks: bool(),
        asksContext: bool(),
        context: optional(this.context),
        total: optional(text(SUM_NAME_BYTES)),
        canPipeline: optional(bool()),
        pipeline: optional(
          record<PipelineHead>({
            id: uint32(),
            sent: uint32(),
            received: uint32(),
            isIdle: bool(),
          }),
        ),
        ageMs: optional(int(0, LAST_WALL_MS)),
        ownMs: optional(int(0, LAST_WALL_MS)),
        sizeLimits: optional(
          record<SizeLimits>({ maxKeyBytes: uint32(), maxValueBytes: uint32() }),
        ),
        hasWithheld: optional(bool()),
      },
      7,
    );
  }

  writeRowMessage(message: RowMessage): Uint8Array {
    const { ranges = NO_BYTES } = message;
    const writer = new Writer(new Uint8Array(1 + this.#head.sizeOf(message) + ranges.length));
    writer.uint8(ROW_TAG);
    this.#head.write(writer, message);
    writer.raw(ranges);
    return writer.bytes;
  }

  /** @throws DecodeError */
  readRowMessage(bytesRead: Uint8Array): RowMessage {
    if (bytesRead[0] !== ROW_TAG) throw new DecodeError("unknownType", "not a message about rows");
    const reader = new Reader(bytesRead, 1);
    const head = this.#head.read(reader);
    return { ...head, ranges: reader.left === 0 ? undefined : reader.view(reader.left) };
  }

  writeDelta(delta: Delta<V>): Uint8Array {
    return writeField(this.delta, delta, DELTAS);
  }

  /** @throws DecodeError */
  readDelta(bytesRead: Uint8Array): Delta<V> {
    if (this.#latest?.bytes === bytesRead) return this.#latest.delta;
    const delta = this.delta.read(new Reader(bytesRead));
    this.#latest = bytesRead.length > LATEST_BYTES ? undefined : { bytes: bytesRead, delta };
    return delta;
  }

  writeContext(context: DotRuns): Uint8Array {
    return writeField(this.context, context);
  }
}
