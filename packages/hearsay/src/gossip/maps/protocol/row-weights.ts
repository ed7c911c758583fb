/**
 * Estimates the memory use ("weight") of a map's rows. The estimate is the same in every JavaScript
 * engine, so that recordings can be replayed.
 *
 * The constants are the sizes in V8 with 64-bit pointers, rounded up.
 * `node/platform/map-memory.slow.test.ts` compares them with the memory use of a real process.
 * @module
 */
import { packedWeight } from "../../crdt/index.ts";
import type { Row, Sibling } from "../../crdt/index.ts";
import type { KindLabel } from "./kinds/map-kind.ts";

/** The memory use in bytes of the rows of one kind of map. */
export interface RowWeights {
  /**
   * The bytes of a row, including its key, a value of this length if any, and its entries in the
   * tables and the index.
   */
  bytesOf(key: string, length: number | undefined): number;
  /** The bytes of a row's expiry time and its entry in the expiry queue. */
  readonly expiryBytes: number;
  /** The size of the encoded value, or `undefined` for a tombstone. */
  lengthOf(row: Row<unknown>): number | undefined;
  /** The number of replaced writes that a row lists. */
  namedBy(row: Row<unknown>): number;
}

// All weights in this file are estimates of the sizes of V8's objects.
/** The overhead of a `Uint8Array` and its buffer, without the contents. */
const ARRAY_BYTES = 208;
const [EXPIRY_BYTES, PACKED_EXPIRY_BYTES] = [384, 32];
/** The size of a row's reference to one earlier write. */
const NAMED_BYTES = 192;

/** The size of a packed row's stamp, its sequence number and its entry in the fingerprint tree. */
const PACKED_ROW_BYTES = 56;
/** The size of a packed tombstone's entry in the queue of deleted keys. */
const DELETED_KEY_BYTES = 16;

/** The minimum weight of a row of any kind. */
export const MIN_ROW_BYTES: number = PACKED_ROW_BYTES + /* @__PURE__ */ packedWeight("", 0);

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

/**
 * The weight of a key that is stored as a string with up to two bytes per character, and of a value
 * that is stored in its own array.
 */
function objectWeight(key: string, length: number | undefined): number {
  return 2 * key.length + (length === undefined ? 0 : ARRAY_BYTES + length);
}
