import { expect, test } from "vitest";
import { LedRing } from "../test/led-ring.ts";
import { addClaim } from "./own-claims.ts";
import { lostTokenBound, lowestToken, renewTokens } from "./token-clock.ts";

test.for([
  ["majority", 100_000],
  ["all", 400_000],
] as const)("under %s, tokens start at %i ms when the clock shows 400000", ([rule, ms]) => {
  expect(Math.floor(lowestToken(new LedRing(rule).at(400_000)) / 1024)).toBe(ms);
});

test.for<(step: LedRing) => unknown>([
  ({ replicated }) => (replicated.lastToken = 9000 * 1024),
  ({ replicated }) => Object.assign(replicated.position, { historyId: 9000 * 1024 }),
  ({ ring }) => (ring.floor = 9000 * 1024),
  ({ ring }) => (ring.term = 9000),
  ({ ring }) => (ring.wallOrigin = 10_000),
])(
  "lost tokens are bounded by the clock, or by a known token plus the time without a leader (%#)",
  (change) => {
    const step = new LedRing().at(500);
    change(step);
    expect(lostTokenBound(step, step.replicated)).toBe(10_500 * 1024);
  },
);

test("a recovery renews all tokens, except those of ticks and of work that runs on this node", () => {
  const step = new LedRing();
  step.grant("a", "lock:held");
  step.grant("b", "tick:x");
  step.grant("b", "job:x");
  addClaim(step, step.claim("a", "lock:held"));
  addClaim(step, step.claim("a", "lock:awaited", { id: 2 }));
  step.grant("a", "lock:awaited", { claim: 2 });
  expect(renewTokens(step, step.replicated, 500)).toBe(502);
  expect(Array.from(step.replicated.grants.values(), ({ token }) => token)).toEqual([
    100, 100, 501, 502,
  ]);
});
