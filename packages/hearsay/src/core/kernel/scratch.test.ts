import { expect, test } from "vitest";
import { borrowScratch, returnScratch } from "./scratch.ts";

const borrow = (count: number, size: number) =>
  Array.from({ length: count }, () => borrowScratch(size));

test("a buffer is reused only after it was returned, and at most 1 MiB of one size is kept", () => {
  const first = borrow(40, 60_000);
  const buffers = new Set(first.map(({ buffer }) => buffer));
  expect(buffers.size).toBe(40);
  for (const bytes of first) returnScratch(bytes);
  const second = borrow(40, 65_536);
  expect(second.filter(({ buffer }) => buffers.has(buffer))).toHaveLength(15);
  expect(new Set(second.map(({ buffer }) => buffer)).size).toBe(40);
});

test.each([0, 1, 2048, 140_000])("an array of %i bytes is never reused", (size) => {
  const bytes = borrowScratch(size);
  returnScratch(bytes);
  expect([bytes.buffer.byteLength, borrowScratch(size).buffer === bytes.buffer]).toEqual([
    size,
    false,
  ]);
});

test("an array from a checkpoint, whose buffer is too short for its class, is not reused", () => {
  returnScratch(new Uint8Array(5000));
  expect(borrowScratch(8192).length).toBe(8192);
});
