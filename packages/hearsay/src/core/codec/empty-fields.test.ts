import { expect, test } from "vitest";
import { parseAddress } from "../kernel/index.ts";
import { address, bool, bytes, fixedBytes, float64, int, list, textMap } from "./field.ts";
import type { Field } from "./field.ts";
import { Reader } from "./reader.ts";
import { omittable, record, struct } from "./struct.ts";
import { Writer } from "./writer.ts";

/** A struct whose only field may be left out. */
function written<T>(field: Field<T>, value: T): { bytes: number[]; read(): T } {
  const outer = struct<{ value: T }>({ value: omittable("V", field) });
  const writer = new Writer(new Uint8Array(outer.sizeOf({ value })));
  outer.write(writer, { value });
  expect(writer.at).toBe(writer.bytes.length);
  return { bytes: [...writer.bytes], read: () => outer.read(new Reader(writer.bytes)).value };
}

test.each<[string, Field<unknown>, unknown, unknown]>([
  ["bool", bool(), false, true],
  ["float64", float64(), 0, 0.5],
  ["bytes", bytes(4), undefined, Uint8Array.of(0)],
  ["bytes, not nil", bytes(4), new Uint8Array(0), Uint8Array.of(0)],
  ["fixedBytes", fixedBytes(1), new Uint8Array(0), Uint8Array.of(0)],
  ["textMap", textMap(4, 4), new Map(), new Map([["", ""]])],
  ["list", list(int(), 4), [], [0]],
])("an omittable %s is left out only when it is empty", (_, field, empty, other) => {
  expect(written(field, empty).bytes).toEqual([0x80]);
  expect(written(field, other).read()).toEqual(other);
});

test("an address and a record are never left out, like Go's structs", () => {
  const at = parseAddress("10.0.0.1:1");
  expect(written(address(), at).read()).toBe(at);
  const inner = record<{ count: number }>({ count: int() });
  expect(written(inner, { count: 0 }).bytes).toEqual([0x81, 0xa1, 0x56, 0x91, 0]);
});
