import { expect, test } from "vitest";
import { StreamReader } from "./stream-reader.ts";

test("`save` copies the unread bytes, and consumes none", () => {
  const reader = new StreamReader(16);
  reader.push(Uint8Array.of(1, 2, 3));
  reader.take(1);
  const saved = reader.save();
  expect(reader.take(2)).toEqual(Uint8Array.of(2, 3));
  reader.push(Uint8Array.of(7, 8, 9));
  expect(saved).toEqual(Uint8Array.of(2, 3));
});
