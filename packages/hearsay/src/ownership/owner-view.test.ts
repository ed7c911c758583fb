import { expect, test } from "vitest";
import { makeView } from "./owner-view.ts";
import type { OwningMember } from "./owner-view.ts";

const rules = {
  tags: new Map([["role", "worker"]]),
  weightTag: undefined,
  policy: "majority",
} as const;

function member(name: string, state: OwningMember["state"], role = "worker"): OwningMember {
  return { name, state, tags: new Map([["role", role]]) };
}

const whyOf = (members: readonly OwningMember[]): string | undefined => {
  const known = { agreed: ["ann", "bob", "cem"], lost: new Set<string>() };
  return makeView(members, rules, known).refusal?.why;
};

test("a node that has not heard of an agreed member owns nothing", () => {
  const [ann, bob] = [member("ann", "alive"), member("bob", "suspect")];
  expect(whyOf([ann, bob])).toBe("memberMissing");
  expect(whyOf([ann, bob, member("cem", "dead")])).toBeUndefined();
  expect(whyOf([ann, bob, member("cem", "left")])).toBeUndefined();
  expect(whyOf([ann, bob, member("cem", "alive", "guest")])).toBeUndefined();
});

test("a member that is back counts as what it is now", () => {
  const ann = member("ann", "alive");
  expect(whyOf([member("bob", "left"), ann, member("bob", "dead"), member("cem", "dead")])).toBe(
    "minority",
  );
  expect(whyOf([member("bob", "dead"), ann, member("bob", "alive"), member("cem", "dead")])).toBe(
    undefined,
  );
});
