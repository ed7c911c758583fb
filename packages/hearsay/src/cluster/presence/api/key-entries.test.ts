import * as fc from "fast-check";
import { expect, test } from "vitest";
import { KeyEntries } from "./key-entries.ts";

const poolOf = (metaOf: (i: number) => string) =>
  Array.from({ length: 600 }, (_, i) => ({
    member: "abc".charAt(i / 200),
    ref: i % 200,
    meta: metaOf(i),
  }));

test.each([
  ["distinct", poolOf(String)],
  ["mostly equal", poolOf((i) => (i === 300 ? "other" : ""))],
])("each version keeps its %s metas in the order of member and ref", async (_, pool) => {
  const toggled = fc.tuple(fc.nat(599), fc.constantFrom(1, 1, 2, 200, 400), fc.constantFrom(1, 7));
  const property = fc.property(fc.array(toggled, { minLength: 8 }), (batches) => {
    let entries = new KeyEntries();
    const model = new Set<object>();
    const versions = batches.map(([first, count, stride]) => {
      for (let i = 0; i < count; i++) {
        const entry = pool[(first + i * stride) % pool.length] as (typeof pool)[number];
        if (model.delete(entry)) entries = entries.without(entry);
        else entries = (model.add(entry), entries.with(entry));
      }
      return { entries, metas: pool.filter((one) => model.has(one)).map(({ meta }) => meta) };
    });
    for (const { entries: one, metas } of versions) {
      expect([one.size, one.mapMetas(String)]).toEqual([metas.length, metas]);
      expect(versions.map((other) => one.hasSameMetas(other.entries))).toEqual(
        versions.map((other) => JSON.stringify(other.metas) === JSON.stringify(metas)),
      );
    }
  });
  await fc.assert(property, { numRuns: 15 });
});

test("a change among 5,000 entries reads few of them", () => {
  let reads = 0;
  const entryOf = (ref: number, meta = "") =>
    new Proxy({ member: "a", ref, meta }, { get: (...args) => (reads++, Reflect.get(...args)) });
  let entries = new KeyEntries();
  for (let ref = 0; ref < 5000; ref++) entries = entries.with(entryOf(ref));
  reads = 0;
  const rest = entries.without(entryOf(2500));
  expect(rest.with(entryOf(2500, "new")).hasSameMetas(entries)).toBe(false);
  expect(rest.with(entryOf(5000)).hasSameMetas(rest.with(entryOf(5001)))).toBe(true);
  expect(reads).toBeLessThan(1000);
});
