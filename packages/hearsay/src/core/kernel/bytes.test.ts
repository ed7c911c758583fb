import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { isBytes, viewOfBytes } from "./bytes.ts";

const foreign = runInNewContext("Uint8Array.of(1, 2, 3)") as Uint8Array;

test("bytes of any realm are recognized, and nothing else is", () => {
  for (const bytes of [foreign, Buffer.of(1), new Uint8Array()]) expect(isBytes(bytes)).toBe(true);
  const imitation = { [Symbol.toStringTag]: "Uint8Array" };
  for (const other of [null, "a", [1], new Int8Array(), foreign.buffer, imitation])
    expect(isBytes(other)).toBe(false);
});

test("a buffer or a view of any realm gives its bytes", () => {
  expect([foreign.buffer, new DataView(foreign.buffer, 1), {}, null].map(viewOfBytes)).toEqual([
    Uint8Array.of(1, 2, 3),
    Uint8Array.of(2, 3),
    undefined,
    undefined,
  ]);
});
