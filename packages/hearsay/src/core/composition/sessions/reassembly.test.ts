import { expect, test } from "vitest";
import type { Instant, PeerId } from "../../kernel/index.ts";
import { Reassembly } from "./reassembly.ts";

test("pieces are copied and joined by peer and flow, and a complete message leaves nothing", () => {
  const reassembly = new Reassembly();
  // A piece is a view of a buffer that the link reuses.
  const bytes = new Uint8Array(1);
  const add = (peer: number, flow: number, byte: number, isLast: boolean) =>
    reassembly.add(peer as PeerId, { flow, bytes: bytes.fill(byte), isLast }, 0 as Instant)?.join();
  add(1, 1, 1, false);
  add(1, 2, 2, false);
  add(2, 1, 3, false);
  add(1, 1, 4, false);
  expect([add(1, 1, 5, true), add(1, 1, 6, true)]).toEqual(["1,4,5", "6"]);
  expect([reassembly.has(1 as PeerId), add(1, 2, 7, true)]).toEqual([true, "2,7"]);
  expect([reassembly.has(1 as PeerId), add(2, 1, 8, true)]).toEqual([false, "3,8"]);
});
