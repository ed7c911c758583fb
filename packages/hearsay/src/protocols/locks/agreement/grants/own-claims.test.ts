import { expect, test } from "vitest";
import { LedRing } from "../test/led-ring.ts";
import { addClaim, refuseClaim, releaseClaim, reviewClaims, sendSettings } from "./own-claims.ts";

type Change = (step: LedRing) => unknown;

function claiming(key: string, step = new LedRing()): LedRing {
  addClaim(step, step.claim("a", key));
  step.sent();
  return step;
}

function review(step: LedRing): string[] {
  reviewClaims(step);
  return step.events.splice(0).map((event) => ("why" in event ? event.why : event.type));
}

function holding(key: string, step = new LedRing()): LedRing {
  claiming(key, step).grant("a", key);
  expect(review(step)).toEqual(["claimGranted"]);
  return step;
}

const close: Change = ({ ring }) => (ring.wanted = { ...ring.wanted, isClosing: true });

test.for(["lock:x", "job:x", "tick:x"])(
  "%s is taken only on a committed grant for this claim",
  (key) => {
    const step = claiming(key);
    for (const other of [{ run: 12 }, { claim: 2 }]) {
      step.grant("a", key, other);
      expect(review(step)).toEqual([]);
    }
    step.grant("a", key);
    step.ring.isCommitted = false;
    expect(review(step)).toEqual([]);
    // Only a tick needs no lease.
    Object.assign(step.ring, { isCommitted: true, leaseUntil: undefined });
    expect(review(step)).toEqual(key === "tick:x" ? ["claimGranted"] : []);
  },
);

test.for<[string, Change]>([
  ["leaseEnded", ({ ring }) => (ring.leaseUntil = undefined)],
  ["moved", (step) => step.grant("b", "lock:x")],
  ["moved", (step) => step.grant("a", "lock:x", { token: 101 })],
  ["moved", (step) => step.grant("a", "lock:x", { isRecalled: true })],
  ["moved", ({ ledger }) => ledger.grants.clear()],
  ["ineligible", close],
])("a held lock ends once as %s, and only its holder releases it (%#)", ([why, change]) => {
  const step = holding("lock:x");
  refuseClaim(step, 1);
  change(step);
  expect([review(step), review(step), step.sent()]).toEqual([[why], [], []]);
});

test.for([99, 100])(
  "without a policy, a job yields unless the rival's token is lower: %i",
  (token) => {
    const step = holding("job:x", new LedRing("all"));
    step.grant("b", "job:x", { token });
    expect(review(step)).toEqual(token === 99 ? [] : ["moved"]);
  },
);

test.for<[string, Change]>([
  ["taken", (step) => step.grant("b", "tick:x", { isTaken: true })],
  ["late", (step) => step.at(1000)],
  ["uncovered", (step) => (step.ring.memory.since = step.at(1).now)],
  ["ineligible", close],
])("a waiting tick ends as %s, and is released", ([why, change]) => {
  const step = claiming("tick:x");
  step.grant("a", "tick:x");
  change(step);
  expect([review(step), step.sent()]).toMatchObject([[why], [{ type: "release", id: 1 }]]);
});

test("the winner confirms a tick, and keeps its claim until the ledger lists the tick as taken", () => {
  const step = holding("tick:x");
  review(step.at(2000));
  expect(step.sent()).toMatchObject([{ type: "claim", claim: { token: 100 } }]);
  step.grant("a", "tick:x", { isTaken: true });
  review(step);
  expect(step.sent()).toMatchObject([{ type: "release" }]);
});

test("a closing node asks for its removal only after its work has ended", () => {
  const step = holding("job:x");
  close(step);
  review(step);
  sendSettings(step);
  expect(step.sent()).toEqual([]);
  releaseClaim(step, 1);
  sendSettings(step);
  expect(step.sent()).toMatchObject([
    { type: "release" },
    { settings: { isEligible: false, isClosing: true } },
  ]);
  expect(step.ring.isRetired).toBe(true);
});
