import { expect, test } from "vitest";
import { NEVER } from "../../../core/kernel/index.ts";
import { markRecordsReported } from "./consensus/acceptor.ts";
import { campaign } from "./group/candidate.ts";
import { setRecord } from "./replicated-state.ts";
import { onSaveFailed } from "./group/voter-state.ts";
import { addClaim, sendSettings } from "./grants/own-claims.ts";
import {
  advance,
  deadlineOf,
  onExit,
  onMemberLost,
  onMemberUp,
  onRingCommand,
  onRingMessage,
} from "./ring-inputs.ts";
import { LedRing, SAMPLE_RECORD } from "./test/led-ring.ts";
import { makePromise } from "./grants/follower-leases.ts";

test.for(["campaignAt", "leaseUntil", "reviewAt", "heartbeatAt", "extraRoundAt"])(
  "a ring's deadline includes %s",
  (timer) => {
    const { ring, lead } = new LedRing();
    ring.campaignAt = lead.heartbeatAt = NEVER;
    Object.assign(timer in ring ? ring : lead, { [timer]: 7 });
    expect(deadlineOf(ring)).toBe(7);
  },
);

test.for([0, 2])("the leader of term 1 ignores an answer of term %i", (term) => {
  const step = new LedRing();
  onRingMessage(step, "b", { type: "accepted", ring: "r", term, version: 9, round: 0, stamp: 0 });
  expect(step.follower("b").version).toBe(1);
});

test("a leader with another policy is reported and not followed, but passes on its tokens", () => {
  const step = new LedRing().withoutState();
  onRingMessage(step, "b", step.announcement({ rule: "all" }));
  expect([step.events, step.sent()]).toEqual([
    [{ type: "ringRuleDiffers", member: "b", rule: "all" }],
    [],
  ]);
  onRingMessage(step, "b", step.announcement({ rule: "all", hasEnded: true }));
  expect(step.ring.floor).toBe(100);
});

test.for(["status", "canvass"] as const)(
  "without heartbeats, a %s shows that the leader has resigned",
  (type) => {
    const step = new LedRing("all");
    step.following("b");
    for (const from of "cb") {
      expect(step.ring.role.leader).toBe("b");
      onRingMessage(step, from, { ...step.status(from), type });
    }
    expect(step.ring.role.leader).toBeUndefined();
  },
);

test("a ring that is opened again while it closes stays open, and reports all records", () => {
  const step = new LedRing();
  step.ring.kind = "map";
  setRecord(step.replicated, SAMPLE_RECORD);
  markRecordsReported(step.ring);
  const options = { dropsUnlisted: true, takesStandbys: true, claimsRows: true };
  onRingCommand(step, { type: "close", ring: "r" });
  onRingCommand(step, {
    type: "open",
    ring: "r",
    rule: "majority",
    isEligible: true,
    weight: 2,
    wallMs: 0,
    isDormant: false,
    hasDisk: true,
    saved: undefined,
    ...options,
  });
  expect(step.ring).toMatchObject({
    ...options,
    wanted: { isClosing: false, weight: 2 },
    disk: { keepsState: true },
  });
  expect(step.eventsOf("recordsChanged")).toMatchObject([
    { records: [SAMPLE_RECORD], isWhole: true },
  ]);
});

test("closing ends all waiters of a lock, and then waits for the removal from the view", () => {
  const step = new LedRing().following("b");
  step.ring.campaignAt = NEVER;
  for (const id of [1, 2]) addClaim(step, step.claim("a", "lock:x", { id }));
  onRingCommand(step, { type: "close", ring: "r" });
  advance(step);
  expect([step.eventsOf("claimEnded").length, step.ring.hasLeft]).toEqual([2, false]);
  onSaveFailed(step);
  advance(step);
  expect(step.ring.hasLeft).toBe(true);
});

test("a closing newcomer that has a leader waits, because it may have been admitted", () => {
  const step = new LedRing().withoutState().following("b");
  onRingCommand(step, { type: "close", ring: "r" });
  advance(step);
  expect(step.ring.hasLeft).toBe(false);
});

test("a new checkpoint, weight or process is sent to the leader once", () => {
  const step = new LedRing();
  onRingCommand(step, { type: "keep", ring: "r", checkpoint: "s.1" });
  sendSettings(step);
  onRingCommand(step, { type: "wish", ring: "r", isEligible: true, weight: 2 });
  sendSettings(step);
  step.cluster.process = "a";
  sendSettings(step);
  sendSettings(step);
  expect(step.sent()).toMatchObject([
    { settings: { kept: "s.1" } },
    { settings: { kept: "s.1", weight: 2 } },
    { settings: { process: { id: "a", hasDisk: true } } },
  ]);
});

test("a lost follower is dropped, and gets an announcement when it returns", () => {
  const step = new LedRing();
  onMemberLost(step, "b");
  for (const name of "bc") onMemberUp(step, name);
  expect([step.inquiries, step.sent()]).toMatchObject([["b"], [{ to: "b", type: "announce" }]]);
});

test("an election does not wait for a lost member", () => {
  const step = new LedRing().leaderless();
  campaign(step);
  onMemberLost(step, "b");
  expect(step.ring.role.election?.pending).toEqual(new Set("ac"));
});

test("an exit drops that process, but not its successor with the same name", () => {
  const step = new LedRing();
  step.follower("c").run = 23;
  for (const name of "bc") step.exit(name);
  onExit(step);
  expect([...step.lead.followers.keys()]).toEqual(["a", "c"]);
});

test("an exit repeats a failed election at once", () => {
  const step = new LedRing().leaderless();
  Object.assign(step.ring, { failures: 1, campaignAt: 1000 });
  onExit(step);
  expect(step.ring.campaignAt).toBe(1);
});

test("a voter sends the vote that a promise has held back when the promise ends", () => {
  const step = new LedRing().leaderless();
  step.ring.campaignAt = NEVER;
  makePromise(step, { run: 12, process: "b", graceMs: 1200 }, 1);
  step.ring.promise!.vote = { candidate: "c", term: 1, attempt: 1 };
  advance(step.at(1199));
  expect(step.sent()).toEqual([]);
  advance(step.at(1200));
  expect(step.sent()).toMatchObject([{ to: "c", isVote: true }]);
});
