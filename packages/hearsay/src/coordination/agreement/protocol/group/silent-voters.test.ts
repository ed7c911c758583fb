import { expect, test } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { UNLISTED_MS } from "../instance-list.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { isPlaceholder, placeholderOf } from "../replicated-state.ts";
import { nextView } from "./next-view.ts";

/** The names of the next voters, with placeholders in upper case. */
function nextVoters(step: LedRing): string {
  return nextView(step, step.lead, step.replicated)
    .filter(({ isVoter }) => isVoter)
    .map((one) => (isPlaceholder(one) ? one.name.toUpperCase() : one.name))
    .join("");
}

test.for([
  ["majority", "abc", "abc", "abC"],
  ["majority", "abcd", "abcd", "abd"],
  ["majority", "ac", "a", "a"],
  ["oldest", "abc", "ab", "ab"],
] as const)(
  "under %s, c's silence changes the voters %s to %s, and after its lease to %s",
  ([rule, names, during, after]) => {
    const step = new LedRing(rule, names);
    step.silence("c");
    step.lead.inheritedEndAt = 100 as Instant;
    expect([nextVoters(step.at(99)), nextVoters(step.at(100))]).toEqual([during, after]);
  },
);

test.for<RingCase>([
  ["has exited", (step) => step.exit("c")],
  ["was removed", (step) => step.cluster.dismiss("c", step.now)],
  ["has closed the ring", ({ lead }) => lead.closed.add("c")],
  ["is replaced", (step) => step.register("d")],
  [
    "is long unlisted",
    (step) => {
      step.ring.dropsUnlisted = true;
      step.list("bc");
      step.list("b");
      step.at(UNLISTED_MS).list("b");
    },
  ],
])("a voter that %s leaves no placeholder", ([, arrange]) => {
  const step = new LedRing();
  step.down("c");
  step.lead.followers.delete("c");
  expect(nextVoters(step)).toBe("abC");
  arrange(step);
  expect(nextVoters(step)).not.toMatch(/c/iu);
});

test("a voter that answers again replaces its placeholder", () => {
  const step = new LedRing("majority", "ab");
  step.replicated.members = [...step.replicated.members, placeholderOf(step.register("c"))];
  expect(nextVoters(step)).toBe("abc");
});

test("below a fixed quorum, absent members keep their votes", () => {
  const step = new LedRing(3);
  step.down("c");
  step.lead.followers.delete("c");
  expect(nextVoters(step)).toBe("abc");
});

test("a member without a vote does not regain it before it registers", () => {
  const step = new LedRing();
  Object.assign(step.replicated.members[2]!, { isVoter: false });
  step.lead.followers.delete("c");
  expect(nextVoters(step)).toBe("ab");
});

test("without a policy, an absent member stays until it is declared dead", () => {
  const step = new LedRing("all");
  step.lead.followers.delete("c");
  expect(nextVoters(step.at(10_000))).toBe("abc");
  step.down("c");
  expect(nextVoters(step)).toBe("ab");
});
