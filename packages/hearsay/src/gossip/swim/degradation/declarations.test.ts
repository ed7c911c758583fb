/** Which declarations count. */
import { expect, test } from "vitest";
import { encodeTags } from "../tags.ts";
import { Declarations } from "./declarations.ts";

test.each([
  ["one of two", "F FI", "b"],
  ["nobody, if both of two declare", "FI FI", ""],
  ["a third, by name", "F FI FI F F", "b"],
  ["network failures first", "FI FI GH F F F", "ca"],
  ["nobody, if most members declare", "FI FI FH F F", ""],
  ["nobody, if a member lacks support", "FH F m", ""],
])("counted, in any order of arrival: %s", (_, letters, expected) => {
  const members = letters.split(" ").map((hs, i) => ({
    name: "abcdef".charAt(i),
    state: "alive" as const,
    meta: encodeTags(new Map([["hs", hs]])),
  }));
  for (const order of [members, members.toReversed()]) {
    const declarations = new Declarations();
    for (const [i, member] of order.entries()) {
      declarations.handleMember(member);
      declarations.settle(i + 1);
    }
    expect(declarations.names).toEqual(new Set(expected));
  }
});
