/** The read methods of the CRDTs. */
import { expect, test } from "vitest";
import { bool, int, omittable, optional, struct, text } from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { PNCounter } from "./counters.ts";
import { GSet } from "./g-set.ts";
import { HybridClock } from "./hlc.ts";
import { CRDT_DEFAULTS } from "./limits.ts";
import { ORMap } from "./or-map.ts";
import { ORSet } from "./or-set.ts";
import { RowField } from "./row-field.ts";
import { CausalStability } from "./stability.ts";
import { VersionedMap } from "./versioned-map.ts";
import { contextField } from "./wire.ts";

function orMap(replica: string): ORMap<string> {
  return new ORMap({ replica, clock: new HybridClock(), value: text });
}

test("a grow-only set has each element once, whoever has added it", () => {
  const [a, b] = [new GSet({ replica: "a" }), new GSet({ replica: "b" })];
  a.add("x");
  for (const element of ["x", "y"]) a.merge(b.add(element));
  expect([a.size, a.has("x"), a.has("y"), a.has("z")]).toEqual([2, true, true, false]);
});

test("an element of an observed-remove set has a row for each concurrent addition", () => {
  const [a, b] = [new ORSet({ replica: "a" }), new ORSet({ replica: "b" })];
  a.add("x");
  a.merge(b.add("x"));
  expect(a.rowsAt("x").map(({ replica }) => replica)).toEqual(["a", "b"]);
  a.delete("x");
  expect(a.rowsAt("x")).toEqual([]);
});

test("the size of a versioned map does not count deleted keys", () => {
  const map = new VersionedMap({ replica: "a", value: text });
  for (const key of ["x", "y", "z"]) map.set(key, "1");
  map.delete("y");
  expect(map.size).toBe(2);
});

test("a write of an observed-remove map replaces the rows that its writer had seen, and no other", () => {
  const [a, b, c] = [orMap("a"), orMap("b"), orMap("c")];
  const seen = a.set("x", "seen", 1000);
  b.merge(seen, 1000);
  a.merge(c.set("x", "concurrent", 1000), 1000);
  const deletion = b.draft("x", undefined, 2000);
  expect([a.replaces(deletion), a.replacedBy(deletion)]).toEqual([true, seen.rows]);
  expect([c.replaces(deletion), c.replacedBy(deletion)]).toEqual([false, []]);
});

test("forgetting up to the middle deletion of an observed-remove map frees half of them", () => {
  const map = orMap("a");
  const keys = ["p", "q", "r", "s"];
  for (const key of [...keys, "kept"]) map.set(key, "1", 500);
  for (const [i, key] of keys.entries()) map.delete(key, 1000 * (i + 1));
  expect(map.middleDeletionMs(5000)).toBe(3000);
  expect([map.forget(3000, 5000), map.tombstones]).toEqual([2, 2]);
});

test("a counter forgets no emptied sum early", () => {
  const [a, b] = [new PNCounter({ replica: "a" }), new PNCounter({ replica: "b" })];
  const added = b.increment(5);
  a.merge(added);
  for (const row of added.rows) a.deleteAgain(row, 1000);
  expect([a.forget(a.middleDeletionMs()), a.forget(1001)]).toEqual([0, 1]);
});

test("restored stability has the reports that count, and those that wait", () => {
  const upTo = (last: number) => [["a", [1, last]]] as const;
  const original = new CausalStability();
  original.setReplicas(["b"]);
  original.report("b", upTo(2));
  original.stable(upTo(3));
  original.report("b", upTo(5));
  const restored = new CausalStability();
  restored.restore(structuredClone(original.save()));
  expect([restored.stable(upTo(4)), restored.stable(upTo(6))]).toEqual([upTo(2), upTo(5)]);
});

test("as omittable fields, an empty context is left out, and a row never is", () => {
  const sizeOf = <T>(field: Field<T>, value: T): number =>
    struct<{ value: T }>({ value: omittable("V", field) }).sizeOf({ value });
  const context = contextField(CRDT_DEFAULTS);
  expect(sizeOf(context, [])).toBe(1);
  expect(sizeOf(context, [["a", [1, 1]]])).toBeGreaterThan(1);
  const row = new RowField(8, text(8), optional(bool()), optional(int()));
  expect(sizeOf(row, row.zero)).toBeGreaterThan(1);
});
