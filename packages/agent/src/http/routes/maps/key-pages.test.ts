import fc from "fast-check";
import { expect, it } from "vitest";
import { FakeNode } from "../../../test/fake-node.ts";
import { KeyPage } from "./key-pages.ts";
import type { PageQuery } from "./key-pages.ts";

function pageOf(keys: Set<string>, query: PageQuery, node = new FakeNode()): KeyPage<string> {
  return new KeyPage(
    node,
    (prefix) => [...keys].filter((key) => key.startsWith(prefix)),
    query,
    (key) => (keys.has(key) ? key : undefined),
  );
}

const itemsOf = (page: KeyPage<string>): string[] =>
  [...page.items.items].filter((key) => key !== undefined);

it("pages have each lasting key with the prefix once and in order, while others come and go", () => {
  const texts = fc.array(fc.string({ unit: fc.constantFrom("a", "b", "é"), maxLength: 4 }), {
    size: "medium",
  });
  fc.assert(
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

it("many listings share their room, and each is whole after several passes with pauses", () => {
  const keys = new Set(Array.from({ length: 3000 }, (_, i) => String((i * 7919) % 3000)));
  const others = Array.from({ length: 200 }, () => pageOf(keys, {}).items.items[Symbol.iterator]());
  for (const other of others) expect(other.next()).toEqual({ done: false, value: undefined });
  let passes = 0;
  const page = new KeyPage(new FakeNode(), () => (passes++, keys), {}, String);
  const items = itemsOf(page);
  for (const other of others) other.return?.();
  expect(items).toEqual([...keys].sort());
  expect(passes).toBe(5);
});

it("a listing fails if its node ends meanwhile", () => {
  const node = Object.defineProperty(new FakeNode(), "local", {
    get: () => {
      throw new Error("the node is not running");
    },
  });
  expect(() => itemsOf(pageOf(new Set(["a"]), {}, node))).toThrow("not running");
});
