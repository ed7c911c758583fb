/**
 * How much memory the rows of a map take: the same estimate in every engine, so that recordings replay.
 *
 * The constants are those of V8 with pointers of 64 bits, rounded up. `node/platform/map-memory.slow.test.ts` compares them with a process.
 * @module
 */
import { packedWeight } from "../../crdt/index.ts";
import type { Row, Sibling } from "../../crdt/index.ts";
import type { KindLabel } from "./kinds/map-kind.ts";

/** Bytes in memory, for one kind of map. */
export interface RowWeights {
  /**
   * The bytes of a row, including its key, a value of this length if any, and its entries in the
   * tables and the index.
   */
  bytesOf(key: string, length: number | undefined): number;
  /** The bytes of a row's expiry time and its entry in the expiry queue. */
  readonly expiryBytes: number;
  /** Bytes of the encoded value; `undefined` for a deletion. */
  lengthOf(row: Row<unknown>): number | undefined;
  /** The number of replaced writes that a row lists. */
  namedBy(row: Row<unknown>): number;
}

// All weights in this file are our estimates of V8's objects.
/** An array of bytes and its buffer, without the bytes. */
const ARRAY_BYTES = 208;
const [EXPIRY_BYTES, PACKED_EXPIRY_BYTES] = [384, 32];
/** An earlier write that a row names. */
const NAMED_BYTES = 192;

/** The stamp and the number of a packed row, and its place in the tree of fingerprints. */
const PACKED_ROW_BYTES = 56;
/** The place of a packed deletion in the queue of deleted keys. */
const DELETED_KEY_BYTES = 16;

/** No row of any kind weighs less. */
export const LEAST_ROW_BYTES: number = PACKED_ROW_BYTES + /* @__PURE__ */ packedWeight("", 0);

const SIBLINGS: RowWeights = {
  bytesOf: (key, length) => 544 + objectWeight(key, length),
  expiryBytes: EXPIRY_BYTES,
  lengthOf: ({ value }) => (value as Sibling<Uint8Array> | undefined)?.value?.length,
  namedBy: ({ value }) => (value as Sibling<Uint8Array> | undefined)?.after.length ?? 0,
};

export const ROW_WEIGHTS: Readonly<Record<KindLabel, RowWeights>> = {
  "last-writer-wins": {
    bytesOf: (key, length) =>
      PACKED_ROW_BYTES +
      packedWeight(key, length ?? 0) +
      (length === undefined ? DELETED_KEY_BYTES : 0),
    expiryBytes: PACKED_EXPIRY_BYTES,
    lengthOf: ({ value }) => (value as Uint8Array | undefined)?.length,
    namedBy: () => 0,
  },
  "observed-remove": SIBLINGS,
  set: SIBLINGS,
  counter: {
    bytesOf: (key, length) => 256 + objectWeight(key, length),
    expiryBytes: EXPIRY_BYTES,
    lengthOf: () => 0,
    namedBy: () => 0,
  },
};

export function rowWeight(weights: RowWeights, row: Row<unknown>): number {
  const plain = plainWeight(weights, row.key, weights.lengthOf(row), row.expires !== undefined);
  return plain + NAMED_BYTES * weights.namedBy(row);
}

/** The weight of a row that lists no replaced writes. */
export function plainWeight(
  weights: RowWeights,
  key: string,
  length: number | undefined,
  expires: boolean,
): number {
  return weights.bytesOf(key, length) + (expires ? weights.expiryBytes : 0);
}

/** A key as a string, whose characters take up to two bytes, and a value as an array of its own. */
function objectWeight(key: string, length: number | undefined): number {
  return 2 * key.length + (length === undefined ? 0 : ARRAY_BYTES + length);
}
