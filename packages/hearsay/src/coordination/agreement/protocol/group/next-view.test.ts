import { expect, test } from "vitest";
import { NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { LedRing } from "../test/led-ring.ts";
import { CHECKPOINTS_KEY } from "../consensus/checkpoints.ts";
import { isPlaceholder, placeholderOf, setRecord } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { nextView } from "./next-view.ts";

const next = (step: LedRing) => nextView(step, step.lead, step.replicated);

/** `(c)` is a placeholder, and `c?` has no vote. */
function namesOf(step: LedRing): string {
  return next(step)
    .map((one) => (isPlaceholder(one) ? `(${one.name})` : one.name + (one.isVoter ? "" : "?")))
    .join(" ");
}

test.for([
  ["majority", "abc", "a b c", "a b (c)"],
  ["majority", "abcd", "a b c d", "a b d"],
  ["oldest", "abc", "a b c?", "a b"],
  [3, "abc", "a b c?", "a b c?"],
] as const)(
  "under %s, %s with a silent c is %s until the lease ends, and then %s",
  ([rule, names, ...views]) => {
    const step = new LedRing(rule, names);
    step.lead.leasesEndAt.set(13, 6000 as Instant);
    step.silence("c");
    expect([5999, 6000].map((ms) => namesOf(step.at(ms)))).toEqual(views);
  },
);

test.for([false, true])(
  "an exited member is removed at once, unless it has external work: %s",
  (hasExternalWork) => {
    const step = new LedRing();
    step.lead.inheritedEndAt = 6000 as Instant;
    Object.assign(step.replicated.members[2]!.process!, { hasExternalWork });
    step.cluster.onExit("c", "c", step.now);
    expect([namesOf(step), step.lead.reviewAt]).toEqual(
      hasExternalWork ? ["a b c?", 6000] : ["a b", Infinity],
    );
  },
);

test("a newcomer gets its weight when all members have accepted the view with it", () => {
  const step = new LedRing();
  step.register("d");
  step.replicated.members = next(step);
  Object.assign(step.replicated.position, { version: 2 });
  for (const name of "abcd") {
    expect(next(step)[3]).toMatchObject({ isVoter: true, weight: 1, settledWeight: 0 });
    step.follower(name).version = 2;
  }
  expect(next(step)[3]?.settledWeight).toBe(1);
});

test.for<[string, (step: LedRing) => unknown]>([
  ["is silent", (step) => step.silence("d")],
  ["is not eligible", (step) => step.configure("d", { isEligible: false })],
  ["has exited", (step) => step.cluster.onExit("d", "d", step.now)],
  ["has a copy of a member's disk", (step) => (step.follower("d").voterId = 2)],
  [
    "lacks the checkpoint",
    (step) => step.replicated.records.set("", new TextEncoder().encode("1.1 ")),
  ],
])("a follower that %s is not admitted", ([, change]) => {
  const step = new LedRing();
  step.register("d");
  change(step);
  expect(namesOf(step)).toBe("a b c");
});

test("a process on the disk of an absent member takes over that member's vote", () => {
  const step = new LedRing();
  step.lead.followers.delete("c");
  step.register("d");
  step.follower("d").voterId = 3;
  expect(namesOf(step)).toBe("a b c? d");
});

test.for([
  ["map", true, true],
  ["map", false, false],
  ["program", true, false],
] as const)(
  "only the closing leader of a map evicts before a lease ends: %s, closing %s",
  ([kind, isClosing, evicts]) => {
    const step = new LedRing("majority", "abcd");
    Object.assign(step.ring, { kind, reported: { ...step.ring.reported, isClosing } });
    step.lead.inheritedEndAt = NEVER;
    step.silence("d");
    expect(nextView(step, step.lead, step.replicated)).toHaveLength(evicts ? 3 : 4);
  },
);

test.for<[string, (step: LedRing) => unknown, Partial<ViewMember>]>([
  ["voter id", (step) => (step.follower("c").voterId = 9), { voterId: 9 }],
  ["weight", (step) => step.configure("c", { weight: 2 }), { weight: 2, settledWeight: 1 }],
  [
    "vote",
    ({ replicated }) => Object.assign(replicated.members[2]!, { isVoter: false }),
    { isVoter: true },
  ],
])("the view updates the %s of a member that answers", ([, arrange, expected]) => {
  const step = new LedRing();
  arrange(step);
  expect(nextView(step, step.lead, step.replicated)[2]).toMatchObject(expected);
});

test("an absent member does not become the only voter", () => {
  const step = new LedRing("majority", "ab");
  step.lead.inheritedEndAt = NEVER;
  step.down("b");
  step.lead.followers.delete("b");
  step.configure("a", { isEligible: false });
  expect(nextView(step, step.lead, step.replicated)).toEqual(step.replicated.members);
});

test.for([
  ["s.1", false],
  ["s.2", true],
  ["s.3", true],
] as const)(
  "with the base s.2, an evicted voter that has kept %s is admitted: %s",
  ([kept, isAdmitted]) => {
    const step = new LedRing();
    step.replicated.members = [...step.replicated.members, placeholderOf(step.register("d"))];
    setRecord(step.replicated, {
      key: CHECKPOINTS_KEY,
      value: new TextEncoder().encode("s.2 s.3"),
    });
    step.configure("d", { kept });
    expect(nextView(step, step.lead, step.replicated).some(({ run }) => run === 14)).toBe(
      isAdmitted,
    );
  },
);
