import { expect, test } from "vitest";
import { describeUnknown } from "./describe-value.ts";
import { Reader } from "./reader.ts";
import { fromHex } from "./test/vectors.ts";

test.each([
  ["d4 05 aa", 5, "aa"],
  ["d6 ff 00000001", -1, "00000001"],
  ["c7 03 07 010203", 7, "010203"],
  ["c8 0001 80 ee", -128, "ee"],
  ["c9 00000000 01", 1, ""],
])("the msgpack extension %s is shown with its type and bytes", (hex, $ext, $hex) => {
  const reader = new Reader(fromHex(hex.replaceAll(" ", "")));
  expect(describeUnknown(reader)).toEqual({ $ext, $hex });
  expect(reader.at).toBe(reader.end);
});
