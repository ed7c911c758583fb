import { expect, test } from "vitest";
import { toBytes, toStored } from "./stored-value.ts";

test("every byte and every length survives storage, and only short values become strings", () => {
  for (let length = 0; length <= 256; length++) {
    const bytes = Uint8Array.from({ length }, (_, i) => 255 - length + 9 * i);
    const stored = toStored(bytes);
    expect([typeof stored === "string", stored?.length]).toEqual([length <= 32, length]);
    expect(toBytes(stored)).toEqual(bytes);
  }
  expect(toBytes(toStored(undefined))).toBeUndefined();
});
