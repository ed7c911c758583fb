import { expect, test } from "vitest";
import { countVotes } from "../consensus/vote-count.ts";
import { onVoteRequest, onStatus } from "../group/candidate.ts";
import { onAnnounce } from "../group/follower.ts";
import { NO_POSITION } from "../replicated-state.ts";
import { onMemberUp, onRingMessage } from "../ring-inputs.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { sendRoster } from "./dormant-peers.ts";
import { decideRecovery } from "./recovery.ts";

/** `a` has a dormant ring, and discovery lists all three members. */
function dormant(): LedRing {
  const step = new LedRing().withoutState();
  Object.assign(step.ring, { isDormant: true, dropsUnlisted: true });
  step.list("bc");
  return step;
}

function hear(step: LedRing, from: string, roster: string, wantsReply = false): void {
  const message = { type: "dormant", ring: "r", term: 0, wantsReply } as const;
  onRingMessage(step, from, { ...message, roster: Array.from(roster) });
}

/** Whether `a` and `b` may bootstrap the ring while `c` is listed and dead. */
function startsWithoutC(step: LedRing): boolean {
  step.down("c");
  const election = step.election({ a: { position: NO_POSITION }, b: { position: NO_POSITION } });
  return decideRecovery(step, election, countVotes(step, election)!).result !== undefined;
}

function rostersOf(step: LedRing): object[] {
  sendRoster(step);
  return step.sent();
}

test("a dormant ring sends its roster to the listed members, and again after each change", () => {
  const step = dormant();
  step.register("d");
  const first = { type: "dormant", roster: ["a", "b", "c"], wantsReply: true };
  expect(rostersOf(step)).toMatchObject([
    { to: "b", ...first },
    { to: "c", ...first },
  ]);
  expect(rostersOf(step)).toEqual([]);
  step.down("c");
  expect(rostersOf(step)).toMatchObject([{ to: "b", roster: ["a", "b"] }]);
});

test("a roster does not wake the ring, and gets a reply only if it asks for one", () => {
  const step = dormant();
  rostersOf(step);
  hear(step, "b", "abc");
  hear(step, "c", "abc", true);
  expect(rostersOf(step)).toMatchObject([{ to: "c", wantsReply: false }]);
  expect(step.ring.isDormant).toBe(true);
  onMemberUp(step, "b");
  expect(rostersOf(step)).toMatchObject([{ to: "b" }]);
});

test.for<RingCase>([
  ["is awake", ({ ring }) => (ring.isDormant = false)],
  ["has another policy", ({ ring }) => (ring.dropsUnlisted = false)],
  ["belongs to a map", ({ ring }) => (ring.kind = "map")],
])("a ring that %s sends no roster", ([, arrange]) => {
  const step = dormant();
  arrange(step);
  expect(rostersOf(step)).toEqual([]);
});

test.for<[string, boolean]>([
  ["abc", true],
  ["abcd", true],
  ["abcde", false],
  ["acd", false],
])("a and b are a quorum of the silent member's roster %s: %s", ([roster, starts]) => {
  const step = dormant();
  expect(startsWithoutC(step), "without a roster").toBe(false);
  hear(step, "c", roster);
  expect(startsWithoutC(step)).toBe(starts);
});

test.for<RingCase>([
  [
    "this node has voted for the silent member",
    (step) => {
      const request = { type: "canvass", ring: "r", rule: "majority", attempt: 1 } as const;
      onVoteRequest(step, "c", { ...request, term: 2, position: NO_POSITION });
    },
  ],
  [
    "another member has voted in a later term",
    (step) => {
      const election = { ...step.election({}), term: 0, pending: new Set(["b"]) };
      Object.assign(step.ring, { role: { type: "candidate", election }, attempts: 1 });
      onStatus(step, "b", step.status("b", { term: 2, position: NO_POSITION }));
    },
  ],
  ["the ring has had a leader", (step) => onAnnounce(step, "b", step.announcement())],
])("a roster no longer counts if %s", ([, arrange]) => {
  const step = dormant();
  hear(step, "c", "abc");
  arrange(step);
  expect(startsWithoutC(step.leaderless())).toBe(false);
});
