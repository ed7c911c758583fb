import { MessageChannel } from "node:worker_threads";
import { expect, test } from "vitest";
import { pooledCopyOf } from "./pooled-copy.ts";

const copies = (count: number, size: number) =>
  Array.from({ length: count }, (_, i) => pooledCopyOf(new Uint8Array(size).fill(i)));

test("small copies share buffers, and any typed array can view them", () => {
  const small = copies(100, 13);
  expect(new Set(small.map(({ buffer }) => buffer)).size).toBeLessThanOrEqual(2);
  expect(small.filter(({ byteOffset }) => byteOffset % 8 !== 0)).toEqual([]);
  expect(small.map((copy) => [...new Set(copy)])).toEqual(small.map((_, i) => [i]));
});

test("a copy above 1 KiB has a buffer of its own", () => {
  expect(pooledCopyOf(Buffer.alloc(1025)).buffer.byteLength).toBe(1025);
});

test("transferring the buffer of one copy does not empty the others", () => {
  const small = copies(3, 10);
  const { port1 } = new MessageChannel();
  expect(() => port1.postMessage(small[1], [small[1]!.buffer as ArrayBuffer])).toThrow(
    expect.objectContaining({ name: "DataCloneError" }),
  );
  port1.close();
  expect(small.map(({ length }) => length)).toEqual([10, 10, 10]);
});
