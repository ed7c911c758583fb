import { expect, test } from "vitest";
import { list, uint32 } from "../../core/codec/index.ts";
import { DecodeError } from "../../core/kernel/index.ts";
import { readCompactRanges, writeCompactRanges } from "./compact-range-wire.ts";
import { ALL_POSITIONS } from "./range-wire.ts";

const ENTRIES = list(uint32(), 16);
const { last: LAST } = ALL_POSITIONS;
const RANGES = [
  [0, LAST],
  [0, 255],
  [256, 511],
  [512, 600],
  [1, 256],
  [LAST - 1, LAST],
  [LAST, LAST],
] as const;
const versions = Uint8Array.of(0, 0, 1, 2, 3, 4, 5, 6);
const MESSAGE = {
  strategy: 3,
  gives: false,
  wants: true,
  sums: RANGES.map(([from, last], i) => ({ from, last, high: 0xffff - i, low: LAST - i })),
  have: RANGES.map(([from, last]) => ({ from, last, versions })),
  ask: [{ ...ALL_POSITIONS, versions }],
  whole: [],
  rest: [],
  entries: [7],
};

test("aligned and unaligned ranges survive the encoding, and every truncation is refused", () => {
  const bytes = writeCompactRanges(MESSAGE, ENTRIES, 1000).subarray(1);
  expect(readCompactRanges(bytes, ENTRIES)).toEqual(MESSAGE);
  for (let end = 0; end < bytes.length; end++) {
    expect(() => readCompactRanges(bytes.subarray(0, end), ENTRIES)).toThrow(DecodeError);
  }
});

test.each([
  [[1, 2], "exceeds the last position"],
  [[0, 0, 0, 0, 1, 0, 0, 0, 0, 1], "ends before its start"],
])("the sums %j are refused", (sums, message) => {
  expect(() => readCompactRanges(Uint8Array.of(0xc3, 0xc3, 1, ...sums), ENTRIES)).toThrow(message);
});
