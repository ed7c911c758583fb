import * as fc from "fast-check";
import { expect, it } from "vitest";
import { FakeNode } from "../../../test/fake-node.ts";
import { KeyPage } from "./key-pages.ts";
import type { PageQuery } from "./key-pages.ts";

function pageOf(keys: Set<string>, query: PageQuery, node = new FakeNode()): KeyPage<string> {
  return new KeyPage(
    node,
    {
      sortedKeys: (prefix, after) =>
        [...keys]
          .filter((key) => key.startsWith(prefix) && (after === undefined || key > after))
          .sort(),
    },
    query,
    (key) => (keys.has(key) ? key : undefined),
  );
}

const itemsOf = (page: KeyPage<string>): string[] =>
  [...page.items.items].filter((key) => key !== undefined);

it("pages have each lasting key with the prefix once and in order, while others come and go", async () => {
  const texts = fc.array(fc.string({ unit: fc.constantFrom("a", "b", "é"), maxLength: 4 }), {
    size: "medium",
  });
  await fc.assert(
    fc.property(
      texts,
      texts,
      fc.integer({ min: 1, max: 5 }),
      fc.constantFrom("", "a"),
      (lasting, others, limit, prefix) => {
        const keys = new Set(lasting);
        const passing = others.filter((key) => !keys.has(key));
        const seen: string[] = [];
        let after: string | undefined;
        do {
          const page = pageOf(keys, { prefix, limit, after });
          const items = itemsOf(page);
          seen.push(...items);
          after = page.next;
          if (after === undefined) expect(items.length).toBeLessThanOrEqual(limit);
          else expect([items.length, items.at(-1)]).toEqual([limit, after]);
          for (const key of passing) if (!keys.delete(key)) keys.add(key);
        } while (after !== undefined);
        const wanted = [...new Set(lasting)].filter((key) => key.startsWith(prefix)).sort();
        expect(seen.filter((key) => lasting.includes(key))).toEqual(wanted);
        expect(seen).toEqual([...new Set(seen)].sort());
      },
    ),
  );
});

it("a full last page has no next", () => {
  const page = pageOf(new Set(["b", "a"]), { limit: 2 });
  expect([itemsOf(page), page.next]).toEqual([["a", "b"], undefined]);
});

it("a page reads only one key beyond its limit", () => {
  let reads = 0;
  function* sortedKeys(): Generator<string> {
    while (reads < 1000) yield String(1000 + reads++);
  }
  const page = new KeyPage(new FakeNode(), { sortedKeys }, { limit: 3 }, String);
  expect([itemsOf(page), page.next, reads]).toEqual([["1000", "1001", "1002"], "1002", 4]);
});

it("a listing fails if its node ends meanwhile", () => {
  const node = Object.defineProperty(new FakeNode(), "local", {
    get: () => {
      throw new Error("the node is not running");
    },
  });
  expect(() => itemsOf(pageOf(new Set(["a"]), {}, node))).toThrow("not running");
});
