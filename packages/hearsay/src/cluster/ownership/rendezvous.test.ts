import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Rendezvous } from "./rendezvous.ts";
import type { WeightedMember } from "./rendezvous.ts";

const equal = (...names: string[]): WeightedMember[] => names.map((name) => ({ name, weight: 1 }));
const numbered = (count: number): WeightedMember[] =>
  equal(...Array.from({ length: count }, (_, i) => `node-${i}`));

const candidates = fc.uniqueArray(
  fc.record({ name: fc.string(), weight: fc.constantFrom(0.5, 1, 1, 1, 3) }),
  { selector: ({ name }) => name, minLength: 2, maxLength: 12 },
);

test("owners are part of the protocol: every version and every engine names these", () => {
  const members = new Rendezvous([...equal("ann", "bob", "cem"), { name: "dée", weight: 2.5 }]);
  const keys = ["", "report", "backup", "user:17", "Ключ", "🗝"];
  expect(keys.map((key) => members.owners(key, 4).join(" "))).toMatchInlineSnapshot(`
    [
      "dée ann cem bob",
      "cem dée ann bob",
      "cem dée bob ann",
      "dée ann cem bob",
      "dée cem bob ann",
      "dée bob cem ann",
    ]
  `);
});

test("the order of the members does not matter, and the first of the owners is the owner", async () => {
  await fc.assert(
    fc.property(candidates, fc.string(), fc.integer({ min: 1, max: 14 }), (members, key, count) => {
      const owners = new Rendezvous(members).owners(key, count);
      expect(new Rendezvous([...members].reverse()).owners(key, count)).toEqual(owners);
      expect(new Rendezvous(members).owner(key)).toBe(owners[0]);
      expect(new Set(owners).size).toBe(Math.min(count, members.length));
    }),
  );
});

test("when a member goes, its keys go to those next in line, and no other key moves", async () => {
  await fc.assert(
    fc.property(candidates, fc.string(), fc.nat(), (members, key, choice) => {
      const gone = members[choice % members.length] as WeightedMember;
      const before = new Rendezvous(members).owners(key, members.length);
      const after = new Rendezvous(members.filter((member) => member !== gone));
      const expected = before.filter((name) => name !== gone.name);
      expect(after.owners(key, members.length)).toEqual(expected);
    }),
  );
});

test("members get equal shares, and next in line is anybody alike (chi-square, 10 members)", () => {
  const keys = 20_000;
  const members = new Rendezvous(numbered(10));
  const first = new Map<string, number>();
  const pairs = new Map<string, number>();
  for (let i = 0; i < keys; i++) {
    const [owner, next] = members.owners(`${i}`, 2) as [string, string];
    first.set(owner, (first.get(owner) ?? 0) + 1);
    pairs.set(`${owner} ${next}`, (pairs.get(`${owner} ${next}`) ?? 0) + 1);
  }
  const chiSquare = (counts: Map<string, number>, cells: number): number => {
    expect(counts.size).toBe(cells);
    const expected = keys / cells;
    return [...counts.values()].reduce((sum, n) => sum + (n - expected) ** 2 / expected, 0);
  };
  // Exceeded by one in a thousand of all hash functions that are good.
  expect(chiSquare(first, 10)).toBeLessThan(27.9);
  expect(chiSquare(pairs, 90)).toBeLessThan(135);
});

test("shares follow the weights", () => {
  const weights = { a: 1, b: 2, c: 5 };
  const members = Object.entries(weights).map(([name, weight]) => ({ name, weight }));
  const rendezvous = new Rendezvous(members);
  const counts = { a: 0, b: 0, c: 0 };
  for (let i = 0; i < 16_000; i++) counts[rendezvous.owner(`${i}`) as "a" | "b" | "c"]++;
  for (const { name, weight } of members) {
    expect(Math.abs(counts[name as "a"] / (2000 * weight) - 1)).toBeLessThan(0.08);
  }
});

test("without members there is no owner", () => {
  expect(new Rendezvous([]).owner("key")).toBeUndefined();
  expect(new Rendezvous([]).owners("key", 3)).toEqual([]);
});
