import { expect, test } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { MAX_TICKS } from "../limits.ts";
import { LedRing } from "../test/led-ring.ts";
import { indexState } from "./grant-index.ts";
import { nextGrants } from "./next-grants.ts";
import { takenTick } from "./tick-memory.ts";
import { noteTry, refuseTries } from "./try-claims.ts";

function changesOf(step: LedRing, view = step.replicated.members) {
  return Object.fromEntries(nextGrants(step, step.lead, step.replicated, view).changes);
}

test("a lock goes to the oldest claim of a member that answers, with a token above the floor", () => {
  const step = new LedRing();
  step.lead.floor = 200;
  ["c", "b", "a"].forEach((name, ms) => step.at(ms).claim(name, "lock:x"));
  step.claim("c", "lock:y", { id: 2 });
  expect(changesOf(step)).toMatchObject({
    "lock:x": { run: 13, token: 201 },
    "lock:y": { token: 202 },
  });
  step.silence("c");
  expect(changesOf(step)["lock:x"]?.run).toBe(12);
});

test("a lock stays with a silent holder, and passes on after a release or an eviction", () => {
  const step = new LedRing();
  for (const name of "cb") step.claim(name, "lock:x");
  step.grant("c", "lock:x");
  step.silence("c");
  expect(changesOf(step)).toStrictEqual({});
  expect(changesOf(step, step.replicated.members.slice(0, 2))["lock:x"]?.run).toBe(12);
  step.follower("c").claims.delete(1);
  expect(changesOf(step)["lock:x"]?.run).toBe(12);
  step.lead.followers.delete("c");
  expect(changesOf(step)).toStrictEqual({});
});

test.for(["lock:x", "job:x", "tick:x"])(
  "%s goes to no member that has asked for its removal",
  (key) => {
    const step = new LedRing();
    const follower = step.follower("b");
    follower.settings = { ...follower.settings, isEligible: false };
    step.claim("b", key);
    expect(changesOf(step)).toStrictEqual({});
    step.claim("c", key);
    expect(changesOf(step)[key]?.run).toBe(13);
  },
);

test("a tick is taken when its winner confirms it or is evicted, and is free if the winner returns it", () => {
  const step = new LedRing();
  const claim = step.claim("c", "tick:x");
  const taken = { "tick:x": { ...step.grant("c", "tick:x"), isTaken: true } };
  expect(changesOf(step)).toStrictEqual({});
  expect(changesOf(step, step.replicated.members.slice(0, 2))).toEqual(taken);
  claim.token = 100;
  expect(changesOf(step)).toEqual(taken);
  step.follower("c").claims.delete(1);
  expect(changesOf(step)).toStrictEqual({ "tick:x": undefined });
});

test("a tick is not granted after its ttlMs, from before the ring's memory, or if another replicated state has it", () => {
  const step = new LedRing();
  step.claim("b", "tick:x");
  expect(changesOf(step.at(999))["tick:x"]).toMatchObject({ run: 12, grantedAtMs: 999 });
  expect(changesOf(step.at(1000))).toEqual({});
  step.lead.offeredTicks = [takenTick("tick:x", 1000)];
  expect(changesOf(step.at(1))["tick:x"]).toMatchObject({ run: 0, isTaken: true });
  step.ring.memory.since = step.now;
  expect(changesOf(step)).toEqual({});
});

test("a tick is forgotten after three times its ttlMs, and only together with another change", () => {
  const step = new LedRing();
  step.grant("b", "tick:x", { isTaken: true });
  indexState(step, step.lead, step.replicated);
  expect(changesOf(step.at(3000))).toStrictEqual({});
  step.claim("b", "lock:x");
  expect([2999, 3000].map((ms) => "tick:x" in changesOf(step.at(ms)))).toEqual([false, true]);
});

test("after a loss of commits, locks wait and ticks do not", () => {
  const step = new LedRing();
  step.lead.grantsAt = 500 as Instant;
  step.claim("a", "lock:x");
  step.claim("b", "tick:x");
  expect([Object.keys(changesOf(step)), step.lead.reviewAt]).toEqual([["tick:x"], 500]);
  expect(changesOf(step.at(500))).toHaveProperty("lock:x");
});

test.for([3, "arbiter"] as const)(
  "nothing is granted without a quorum or reserved tokens: %s",
  (rule) => {
    const step = new LedRing(rule);
    step.ring.arbitration.leader = {
      term: 1,
      round: 1,
      coordinator: "a",
      run: 11,
      seats: [1],
      ceiling: 100,
    };
    step.silence("c");
    step.claim("b", "lock:x");
    expect(changesOf(step)).toEqual({});
  },
);

test.for([
  ["majority", { run: 12, isRecalled: true }],
  ["all", { run: 13, token: 150 }],
] as const)("work with a greater token ends the current grant: %s", ([rule, expected]) => {
  const step = new LedRing(rule);
  step.claim("b", "job:x");
  step.grant("b", "job:x");
  step.claim("c", "job:x", { token: 100 });
  expect(changesOf(step)).toEqual({});
  step.claim("c", "job:x", { token: 150 });
  expect(changesOf(step)["job:x"]).toMatchObject(expected);
  step.lead.strangersFloor = 101;
  expect(changesOf(step)["job:x"]).toMatchObject({ run: 12, isRecalled: true });
});

test.for([false, true])(
  "a grant passes to its holder's next claim unless it is recalled: %s",
  (isRecalled) => {
    const step = new LedRing();
    step.claim("b", "lock:x");
    step.grant("c", "lock:x", { isRecalled });
    step.at(1).claim("c", "lock:x", { id: 2, replaces: 1 });
    expect(changesOf(step)["lock:x"]).toMatchObject({ run: isRecalled ? 12 : 13, token: 101 });
  },
);

test.for([false, true])(
  "a job is recalled only for an earlier member that rebalances: %s",
  (rebalances) => {
    const step = new LedRing();
    for (const name of "abc") step.claim(name, "job:x", { rebalances });
    const first = changesOf(step)["job:x"]?.run;
    for (const name of "abc") {
      const { run } = step.grant(name, "job:x");
      expect("job:x" in changesOf(step)).toBe(rebalances && run !== first);
    }
  },
);

test.for(["is silent", "has not registered with the leader"])(
  "a job that rebalances is not recalled from a holder that %s",
  (how) => {
    const step = new LedRing();
    for (const name of "abc") step.claim(name, "job:x", { rebalances: true });
    step.grant("c", "job:x");
    if (how === "is silent") step.silence("c");
    else step.lead.followers.delete("c");
    expect(changesOf(step)).toStrictEqual({});
  },
);

test.for(["answers a later round", "is silent for a heartbeat"])(
  "a try is refused when the holder %s",
  (how) => {
    const step = new LedRing();
    for (const name of "bc") step.claim(name, "lock:x", { isTry: true });
    step.grant("b", "lock:x");
    noteTry(step.lead, "lock:x");
    refuseTries(step, step.lead, step.replicated, new Map());
    if (how.startsWith("answers")) step.follower("b").round++;
    else step.at(500);
    refuseTries(step, step.lead, step.replicated, new Map([["lock:x", undefined]]));
    expect([step.sent(), step.lead.extraRoundAt, step.lead.reviewAt]).toEqual([[], 0, 500]);
    refuseTries(step, step.lead, step.replicated, new Map());
    expect([step.sent(), step.follower("c").claims.size]).toMatchObject([
      [{ to: "c", type: "refusal" }],
      0,
    ]);
  },
);

test("the first member with external work gets no grant before all members know of it", () => {
  const step = new LedRing();
  Object.assign(step.replicated.members[1]!, {
    settledWeight: 0,
    process: { id: "b", hasDisk: false, hasExternalWork: true },
  });
  step.claim("b", "lock:x");
  step.follower("c").version = 0;
  expect(changesOf(step)).toEqual({});
  step.follower("c").version = 1;
  expect(changesOf(step)).toHaveProperty("lock:x");
});

test("a ring that is full of ticks refuses further ticks, and still grants locks", () => {
  const step = new LedRing();
  for (let i = 1; i < MAX_TICKS; i++)
    step.replicated.grants.set(`tick:${i}`, takenTick(`tick:${i}`, 1000));
  ["tick:x", "tick:y", "lock:x"].forEach((key, i) => step.claim("b", key, { id: i + 1 }));
  expect([Object.keys(changesOf(step)), step.sent()]).toMatchObject([
    ["tick:x", "lock:x"],
    [{ type: "refusal", id: 2 }],
  ]);
});

test("a holder's next claim does not jump the queue unless it replaces the held claim", () => {
  const step = new LedRing();
  step.claim("b", "lock:x");
  step.grant("c", "lock:x");
  step.at(1).claim("c", "lock:x", { id: 2 });
  expect(changesOf(step)["lock:x"]?.run).toBe(12);
});

test("the token of adopted work becomes the last token", () => {
  const step = new LedRing("all");
  step.claim("b", "job:x", { token: 150 });
  expect(nextGrants(step, step.lead, step.replicated, step.replicated.members).lastToken).toBe(150);
});
