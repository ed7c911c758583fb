import { expect, test } from "vitest";
import { text } from "../../core/codec/index.ts";
import { HybridClock } from "./hlc.ts";
import { LWWMap } from "./lww-map.ts";
import { joinSaved } from "./snapshot.ts";

function mapOf(replica: string): LWWMap<string> {
  return new LWWMap({ replica, value: text, clock: new HybridClock() });
}

test("two joined snapshots restore the latest write of each key, and the writes that either has seen", () => {
  const [ann, bob, restored] = [mapOf("ann"), mapOf("bob"), mapOf("cy")];
  // Only the contexts tell of the first writes.
  for (const key of ["ann's", "ann's", "changed", "deleted"]) ann.set(key, "old", 1000);
  for (const key of ["changed", "changed"]) bob.set(key, "new", 2000);
  bob.delete("deleted", 2000);

  const joined = joinSaved(ann.save(), bob.save());
  restored.restore(joined);
  expect(Object.fromEntries(restored.entries())).toEqual({ "ann's": "old", changed: "new" });
  expect(joined.context).toEqual([...ann.context(), ...bob.context()]);
});

test("joined snapshots have the higher floor", () => {
  const low = { ...mapOf("ann").save(), floor: 3 };
  const high = { ...low, floor: 7 };
  expect([joinSaved(low, high).floor, joinSaved(high, low).floor]).toEqual([7, 7]);
});
