/** The hand-written codec of deltas produces and accepts the same bytes as `record`. */
import { expect, test } from "vitest";
import { bool, Reader, Writer } from "../../core/codec/index.ts";
import { resolveCrdtLimits } from "./limits.ts";
import { compactRowsField, deltaField } from "./wire.ts";

const FIELD = deltaField(bool, resolveCrdtLimits(undefined));
const DELTA = {
  context: [
    ["a", [1, 2, 5, 9]],
    ["b", [3, 3]],
  ],
  floor: 7,
  rows: [{ key: "k", replica: "b", number: 3, order: 4, value: true }],
} as const;
const [A, B] = [
  [0xa1, 0x61, 0x94, 0, 1, 1, 4],
  [0xa1, 0x62, 0x92, 2, 0],
];
const ROWS = [0x91, 0x95, 0xa1, 0x6b, 1, 3, 4, 0xc3];

function read(...bytes: number[]): unknown {
  const reader = new Reader(Uint8Array.from(bytes));
  const delta = FIELD.read(reader);
  expect(reader.left).toBe(0);
  return delta;
}

test("a delta has the bytes that all versions read and write", () => {
  const bytes = [0x93, 0x92, 0x92, ...A, 0x92, ...B, 7, ...ROWS];
  const writer = new Writer(new Uint8Array(FIELD.sizeOf(DELTA)));
  FIELD.write(writer, DELTA);
  expect([...writer.bytes]).toEqual(bytes);
  expect(read(...bytes)).toEqual(DELTA);
});

test("fields of later versions are skipped, and missing ones are read as zero", () => {
  expect(read(0x94, 0x92, 0x93, ...A, 0x91, 1, 0x92, ...B, 7, ...ROWS, 0xc3)).toEqual(DELTA);
  expect(read(0x91, 0x91, 0x91, 0xa1, 0x61)).toEqual({ ...FIELD.zero, context: [["a", []]] });
  expect(read(0xc0)).toEqual(FIELD.zero);
  expect(FIELD.isEmpty(FIELD.zero)).toBe(false);
});

test.for([1, 200])("compact rows of %i replicas take exactly their announced size", (count) => {
  const field = compactRowsField(bool, resolveCrdtLimits(undefined));
  const rows = Array.from({ length: 2 * count }, (_, i) => {
    return { key: `${i}`, replica: `replica ${i % count}`, number: i + 1, order: 4, value: true };
  });
  const writer = new Writer(new Uint8Array(field.sizeOf(rows)));
  field.write(writer, rows);
  const reader = new Reader(writer.bytes);
  expect([field.read(reader), reader.left]).toEqual([rows, 0]);
});
