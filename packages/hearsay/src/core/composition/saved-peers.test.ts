import { expect, test } from "vitest";
import { parseAddress } from "../kernel/index.ts";
import { PeerTable } from "./peer-table.ts";

test("a peer that was released before the table was saved is freed by the restored table", () => {
  const table = new PeerTable();
  const kept = table.intern("a", parseAddress("10.0.0.1:1"));
  const released = table.intern("b", parseAddress("10.0.0.2:1"));
  table.release(released);
  const restored = new PeerTable();
  restored.restore(structuredClone(table.save()));
  expect(restored.nameOf(released)).toBe("b");
  restored.sweep();
  expect([restored.has(kept), restored.has(released)]).toEqual([true, false]);
});
