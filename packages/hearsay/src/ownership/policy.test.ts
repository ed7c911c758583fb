import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { judgeSide, mayAgree, nextAgreed } from "./policy.ts";
import type { RingPolicy, Sides } from "./policy.ts";

const AGREED = ["ann", "bob", "cem", "dan", "eve"];

function seeing(present: readonly string[], left: readonly string[] = [], agreed = AGREED): Sides {
  const absent = AGREED.filter((name) => !present.includes(name) && !left.includes(name));
  return { present: new Set(present), left: new Set(left), absent: new Set(absent), agreed };
}

const whyOf = (policy: RingPolicy, sides: Sides): string | undefined =>
  judgeSide(policy, sides)?.why;

describe("a side of a cut network", () => {
  test("goes on with the majority of the agreed members, and with half of them if the oldest is there", () => {
    expect(whyOf("majority", seeing(["cem", "dan", "eve"]))).toBeUndefined();
    expect(whyOf("majority", seeing(["ann", "bob"]))).toBe("minority");
    const four = AGREED.slice(0, 4);
    expect(whyOf("majority", seeing(["ann", "dan"], [], four))).toBeUndefined();
    expect(whyOf("majority", seeing(["bob", "cem"], [], four))).toBe("minority");
  });

  test("does not win a majority by members that join it", () => {
    expect(whyOf("majority", seeing(["ann", "bob", "new", "newer", "newest"]))).toBe("minority");
  });

  test("does not wait for members that have left", () => {
    expect(whyOf("majority", seeing(["ann", "bob"], ["cem", "dan"]))).toBeUndefined();
    expect(whyOf("none", seeing(["ann", "bob", "eve"], ["cem", "dan"]))).toBeUndefined();
    expect(whyOf("none", seeing(["ann", "bob"], ["cem", "dan"]))).toBe("memberMissing");
  });

  test("goes on with the oldest member, unless that one is alone", () => {
    expect(whyOf("oldest", seeing(["ann", "eve"]))).toBeUndefined();
    expect(whyOf("oldest", seeing(["bob", "cem", "dan"]))).toBe("withoutOldest");
    expect(whyOf("oldest", seeing(["ann"]))).toBe("withoutOldest");
    expect(whyOf("oldest", seeing(["bob", "cem", "dan", "eve"]))).toBeUndefined();
    expect(whyOf("oldest", seeing(["ann"], [], ["ann", "bob"]))).toBeUndefined();
    expect(whyOf("oldest", seeing(["bob"], [], ["ann", "bob"]))).toBe("withoutOldest");
  });

  test("names how many members it sees, and whom it misses", () => {
    const words = judgeSide("majority", seeing(["ann", "bob"]))?.words;
    expect(words).toBe("this node sees 2 of 5 agreed members, without cem, dan, eve");
    const { why, words: advice } = judgeSide({ quorum: 3 }, seeing(["ann"])) ?? {};
    expect([why, advice]).toEqual(["noQuorum", "this node sees 1 members, and the quorum is 3"]);
  });

  test("does not act before there is a list", () => {
    const sides = { ...seeing(["ann"]), agreed: undefined };
    expect(whyOf("majority", sides)).toBe("notAgreed");
    expect(whyOf({ quorum: 1 }, sides)).toBeUndefined();
    expect(whyOf("all", sides)).toBeUndefined();
  });
});

test("the first list is written by a side that may act by all members ever seen", () => {
  const before = (present: readonly string[]) => ({ ...seeing(present), agreed: undefined });
  expect(mayAgree("majority", before(["ann", "bob"]))).toBe(false);
  expect(mayAgree("majority", before(["cem", "dan", "eve"]))).toBe(true);
  expect(mayAgree("oldest", before(["ann", "bob"]))).toBe(true);
  expect(mayAgree("none", before(["ann", "bob", "cem", "dan"]))).toBe(false);
  expect(mayAgree("none", before(AGREED))).toBe(true);
});

test("never two sides at once, whoever crashes, leaves or joins on either", () => {
  const fate = fc.record({
    side: fc.constantFrom(0, 1, 2),
    state: fc.constantFrom("here", "here", "left", "crashed"),
  });
  const newcomers = fc.array(fc.constantFrom(0, 1, 2), { maxLength: 6 });
  const policies = fc.constantFrom<RingPolicy>("majority", "oldest", "none");
  const members = fc.array(fate, { minLength: 1, maxLength: 7 });
  fc.assert(
    fc.property(policies, members, newcomers, (policy, fates, joined) => {
      const agreed = fates.map((_, i) => `m${i}`);
      const acting = [0, 1, 2].filter((side) => {
        const inState = (state: string): string[] => {
          return agreed.filter((_, i) => fates[i]?.side === side && fates[i]?.state === state);
        };
        const here = inState("here");
        for (const [i, at] of joined.entries()) if (at === side) here.push(`new${i}`);
        if (here.length === 0) return false;
        return judgeSide(policy, seeing(here, inState("left"), agreed)) === undefined;
      });
      expect(acting.length).toBeLessThan(2);
    }),
    { numRuns: sized(500, 2000) },
  );
});

test("the next list keeps the order of age, and newcomers come last", () => {
  expect(nextAgreed(seeing(["zoe", "eve", "ann", "new"]))).toEqual(["ann", "eve", "new", "zoe"]);
  expect(nextAgreed(seeing(AGREED))).toBeUndefined();
  expect(nextAgreed({ ...seeing(["b", "a"]), agreed: undefined })).toEqual(["a", "b"]);
});
