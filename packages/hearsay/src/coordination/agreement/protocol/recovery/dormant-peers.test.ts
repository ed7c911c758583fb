import { expect, test } from "vitest";
import { countVotes } from "../consensus/vote-count.ts";
import { onVoteRequest, onStatus } from "../group/candidate.ts";
import { onAnnounce } from "../group/follower.ts";
import { NO_POSITION } from "../replicated-state.ts";
import { onMemberLost, onMemberUp, onRingMessage } from "../ring-inputs.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { bootstrapObstacle } from "./discovery-check.ts";
import { isOnlyDormant, sendRoster } from "./dormant-peers.ts";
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

const MANY = "bcdefghijklmnopqrstu";

/** `a` has a dormant ring in a cluster of 21 listed members. */
function large(ring = "r"): LedRing {
  const step = new LedRing("majority", `a${MANY}`).withoutState();
  Object.assign(step.ring, { name: ring, isDormant: true, dropsUnlisted: true });
  step.list(MANY);
  return step;
}

test("in a large cluster, an empty roster goes once to five keepers, or from a keeper to all", () => {
  const counts = Array.from("rstuvwxyz", (ring) => {
    const step = large(ring);
    expect(rostersOf(step)).toEqual([]);
    const sent = rostersOf(step.at(step.ring.rosters.dueAt));
    expect(sent[0]).toMatchObject({ roster: [] });
    rostersOf(step);
    expect(rostersOf(step.at(step.ring.rosters.dueAt))).toEqual([]);
    return sent.length;
  });
  expect(new Set(counts)).toEqual(new Set([5, 20]));
});

test.for<[number, string, boolean]>([
  [10, "", true],
  [11, "", false],
  [11, "abc", false],
])(
  "in a large cluster, %i of 21 members with the roster '%s' are outvoted: %s",
  ([count, roster, starts]) => {
    const step = large();
    for (const name of MANY) hear(step, name, roster);
    rostersOf(step);
    rostersOf(step.at(step.ring.rosters.dueAt));
    for (const name of MANY.slice(-count)) {
      step.down(name);
      onMemberLost(step, name);
    }
    const names = Array.from(`a${MANY.slice(0, -count)}`);
    const election = step.election(Object.fromEntries(names.map((name) => [name, {}])));
    expect(isOnlyDormant(step, election, bootstrapObstacle(step, election)!)).toBe(starts);
  },
);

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
