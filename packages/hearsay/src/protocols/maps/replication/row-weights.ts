/**
 * How much memory the rows of a map take: the same estimate in every engine, so that recordings replay.
 *
 * The constants are those of V8 with pointers of 64 bits, rounded up. `platform/map-memory.slow.test.ts` compares them with a process.
 * @module
 */
import type { Row, Sibling } from "../crdt/index.ts";
import type { KindLabel } from "./kinds/map-kind.ts";

/** Bytes in memory, for one kind of map. */
export interface RowWeights {
  /** A row without key and value, with its places in the tables and in the index. */
  readonly rowBytes: number;
  /** Bytes of the encoded value; `undefined` for a deletion. */
  lengthOf(row: Row<unknown>): number | undefined;
  /** Earlier writes that a row names. */
  namedBy(row: Row<unknown>): number;
}

// All weights in this file are our estimates of V8's objects.
/** An array of bytes and its buffer, without the bytes. */
const ARRAY_BYTES = 208;
/** The time in a row, and its place in the queue of values that expire. */
const EXPIRY_BYTES = 384;
/** An earlier write that a row names. */
const NAMED_BYTES = 192;

const SIBLINGS: RowWeights = {
  rowBytes: 544,
  lengthOf: ({ value }) => (value as Sibling<Uint8Array> | undefined)?.value?.length,
  namedBy: ({ value }) => (value as Sibling<Uint8Array> | undefined)?.after.length ?? 0,
};

export const ROW_WEIGHTS: Readonly<Record<KindLabel, RowWeights>> = {
  "last-writer-wins": {
    rowBytes: 256,
    lengthOf: ({ value }) => (value as Uint8Array | undefined)?.length,
    namedBy: () => 0,
  },
  "observed-remove": SIBLINGS,
  set: SIBLINGS,
  counter: { rowBytes: 256, lengthOf: () => 0, namedBy: () => 0 },
};

export function rowWeight(weights: RowWeights, row: Row<unknown>): number {
  const plain = plainWeight(weights, row.key, weights.lengthOf(row), row.expires !== undefined);
  return plain + NAMED_BYTES * weights.namedBy(row);
}

/** Of a row that names no earlier writes. A character takes up to two bytes. */
export function plainWeight(
  { rowBytes }: RowWeights,
  key: string,
  length: number | undefined,
  expires: boolean,
): number {
  const value = length === undefined ? 0 : ARRAY_BYTES + length;
  return rowBytes + 2 * key.length + value + (expires ? EXPIRY_BYTES : 0);
}
