import { expect, test } from "vitest";
import { freeSpent, tryHandOut } from "./spent-buffers.ts";

const lengthAfterFree = (bytes: Uint8Array): number => (freeSpent(bytes), bytes.length);

test("a large array is freed only if it fills its buffer", () => {
  expect(lengthAfterFree(new Uint8Array(4096))).toBe(0);
  expect(lengthAfterFree(new Uint8Array(4095))).toBe(4095);
  expect(lengthAfterFree(new Uint8Array(8192).subarray(1))).toBe(8191);
});

test("a buffer is not freed after a view of it was handed out", () => {
  const bytes = new Uint8Array(4096);
  expect(tryHandOut(bytes.subarray(3, 4))).toBe(true);
  expect(lengthAfterFree(bytes)).toBe(4096);
});

test("a view that would pin more than 64 KiB is not handed out", () => {
  const bytes = new Uint8Array(100_000);
  expect(tryHandOut(bytes.subarray(65_537))).toBe(false);
  expect(tryHandOut(bytes.subarray(65_536))).toBe(true);
});
