import { expect, test } from "vitest";
import { named, omittable, Reader, struct, Writer } from "../../core/codec/index.ts";
import { PUSH_NODE_STATE } from "./wire.ts";
import type { PushNodeState } from "./wire.ts";

interface Outer {
  readonly row: PushNodeState;
}

test("a member's row works as a field of another message, and is never omitted", () => {
  const { zero } = PUSH_NODE_STATE;
  expect(zero).toMatchObject({ name: "", port: 0, incarnation: 0, state: 0 });
  const outer = { row: { ...zero, addr: Uint8Array.of(10, 0, 0, 1) } };
  const writer = struct<Outer>({ row: omittable("Row", PUSH_NODE_STATE) });
  const bytes = new Uint8Array(writer.sizeOf(outer));
  writer.write(new Writer(bytes), outer);
  const reader = struct<Outer>({ row: named("Row", PUSH_NODE_STATE) });
  expect(reader.read(new Reader(bytes))).toEqual(outer);
});
