import { expect, test } from "vitest";
import type { Instant } from "../../../../core/kernel/index.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { expireLease, noteHeartbeat, renewOwnLease } from "./follower-leases.ts";
import { countRound, leaseEndOf, scheduleExtraRound, sendHeartbeats } from "./leases.ts";
import {
  hasQuorum,
  isAnswering,
  isSilent,
  meetsFixedQuorum,
} from "../consensus/follower-quorums.ts";
import { addClaim } from "./own-claims.ts";

const HEARTBEAT = {
  type: "heartbeat",
  ring: "r",
  term: 1,
  round: 1,
  stamp: 1000,
  version: 1,
  leaseMs: 5000,
  graceMs: 6000,
} as const;

test.for([
  ["majority", "ab"],
  [3, "abc"],
] as const)("under %s, leases follow the answers of %s", ([rule, names]) => {
  const step = new LedRing(rule);
  const { lead } = step;
  step.follower("b").latest = { stamp: 77, at: step.at(100).now };
  sendHeartbeats(step, lead);
  step.sent();
  // The round has begun before these stamps, so it cannot confirm them.
  step.follower("b").latest = { stamp: 99, at: step.at(200).now };
  step.follower("c").offers.splice(0, 1, { stamp: 99, at: step.now, round: 2 });
  for (const name of names) {
    expect(step.sent()).toEqual([]);
    step.follower(name).round = 1;
    countRound(step, lead, 1);
  }
  expect(step.sent()).toMatchObject([
    { to: "a" },
    { to: "b", stamp: 77, leaseMs: 5000, graceMs: 6000 },
  ]);
  expect(leaseEndOf(lead, 12)).toBe(6100);
  lead.inheritedEndAt = 7000 as Instant;
  expect(leaseEndOf(lead, 12)).toBe(7000);
});

test("each of several overlapping rounds renews the lease", () => {
  const step = new LedRing();
  for (const ms of [0, 500, 1000]) {
    step.follower("b").latest = { stamp: ms, at: step.at(ms).now };
    sendHeartbeats(step, step.lead);
  }
  const ends = [1, 2, 3].map((round) => {
    for (const name of "ab") step.follower(name).round = round;
    countRound(step, step.lead, round);
    return leaseEndOf(step.lead, 12);
  });
  expect(ends).toEqual([6000, 6500, 7000]);
});

test("a leader must resign after four heartbeats without a quorum", () => {
  const step = new LedRing();
  for (const ms of [0, 500, 1000, 1500, 1999])
    expect(sendHeartbeats(step.at(ms), step.lead)).toBe("continue");
  expect(sendHeartbeats(step.at(2000), step.lead)).toBe("resign");
});

test("a quorum counts only voters, in both views, and the oldest voter breaks a tie", () => {
  const step = new LedRing("majority", "abcde");
  const decides = (names: string) => hasQuorum(step, step.lead, ({ name }) => names.includes(name));
  Object.assign(step.replicated.members[4]!, { isVoter: false });
  expect(["ab", "bc", "bce", "bcd"].filter(decides)).toEqual(["ab", "bcd"]);
  step.replicated.prior = step.replicated.members.slice(1, 4);
  expect(["ab", "bc", "bcd"].filter(decides)).toEqual(["bcd"]);
});

test.for([{ stamp: undefined }, { stamp: 2001 }, { stamp: -3000 }, { version: 2 }])(
  "a heartbeat with %o grants no lease",
  (change) => {
    const step = new LedRing().at(2000);
    step.ring.leaseUntil = undefined;
    renewOwnLease(step, { ...HEARTBEAT, ...change });
    expect(step.ring.leaseUntil).toBeUndefined();
  },
);

test("a lease counts from its stamp, and an older stamp does not shorten it", () => {
  const step = new LedRing().at(2000);
  for (const stamp of [1000, 500]) renewOwnLease(step, { ...HEARTBEAT, stamp });
  expireLease(step.at(5999), step.now);
  expect(step.ring.leaseUntil).toBe(6000);
  expireLease(step.at(6000), step.now);
  expect([step.ring.leaseUntil, step.events]).toEqual([undefined, [{ type: "ringChanged" }]]);
});

test("a voter bounds the leases of others by the slowest leader's timing", () => {
  const step = new LedRing();
  noteHeartbeat(step, { ...HEARTBEAT, graceMs: 9000 });
  noteHeartbeat(step.at(100), HEARTBEAT);
  expect(step.ring.leasesEndAt).toBe(9100);
});

test("a granted lock starts with the lease, and ends with the lease", () => {
  const step = new LedRing();
  step.ring.leaseUntil = undefined;
  step.grant("a", "lock:x");
  addClaim(step, step.claim("a", "lock:x"));
  renewOwnLease(step.at(1000), HEARTBEAT);
  expireLease(step.at(6000), step.now);
  expect(step.events).toMatchObject([
    { type: "claimGranted" },
    { type: "ringChanged" },
    { why: "leaseEnded" },
    { type: "ringChanged" },
  ]);
});

test("a follower is silent after four unanswered heartbeats, and extra rounds do not count", () => {
  const step = new LedRing();
  for (const ms of [0, 500, 1000, 1001, 1500]) {
    expect(isAnswering(step.follower("b"))).toBe(true);
    scheduleExtraRound(step.at(ms), step.lead, step.follower("b"));
    sendHeartbeats(step, step.lead);
  }
  expect([isAnswering(step.follower("b")), step.lead.round]).toEqual([false, 5]);
  expect(step.inquiries).toContain("b");
});

test("followers that are not eligible do not count towards a fixed quorum", () => {
  const step = new LedRing(3);
  step.configure("c", { isEligible: false });
  expect(meetsFixedQuorum(step, step.lead, isAnswering)).toBe(false);
});

test.for<RingCase>([
  [
    "have died",
    (step) => {
      for (const name of "bc") step.down(name);
    },
  ],
  ["have closed the ring", ({ lead }) => lead.closed.add("b").add("c")],
])("only without a policy, the quorum excludes members that %s", ([, arrange]) => {
  for (const rule of ["all", "majority"] as const) {
    const step = new LedRing(rule);
    for (const name of "bc") step.lead.followers.delete(name);
    expect(hasQuorum(step.at(6000), step.lead, isAnswering)).toBe(false);
    arrange(step);
    expect(hasQuorum(step, step.lead, isAnswering)).toBe(rule === "all");
  }
});

test("a member that never registers is silent after four heartbeats", () => {
  const step = new LedRing();
  step.lead.followers.delete("b");
  for (const ms of [0, 500, 1000, 1500]) {
    sendHeartbeats(step.at(ms), step.lead);
    expect([step.lead.isDue, isSilent(step, step.lead, step.replicated.members[1]!)]).toEqual([
      true,
      ms === 1500,
    ]);
  }
});

test.for([
  ["arbiter", true, [570, 1020, 1500, 2000, 2500]],
  ["arbiter", false, [620, 1120, 1620, 2120, 2620]],
  ["majority", true, [620, 1120, 1620, 2120, 2620]],
] as const)(
  "a single ring aligns its heartbeats only with the database, in small steps: %s, %s",
  ([rule, claimsRows, expected]) => {
    const step = new LedRing(rule);
    const { lead } = step;
    step.ring.claimsRows = claimsRows;
    lead.heartbeatAt = 120 as Instant;
    const times = expected.map(() => {
      lead.unconfirmedHeartbeats = 0;
      sendHeartbeats(step.at(lead.heartbeatAt), lead);
      return lead.heartbeatAt;
    });
    expect(times).toEqual(expected);
  },
);

test.for([
  ["confirmed", true, [570, 1020, 1500, 2000]],
  ["unconfirmed", false, [620, 1120, 1620, 2120]],
] as const)(
  "one of several rings aligns its heartbeats only after a confirmed round: %s",
  ([, isConfirmed, expected]) => {
    const step = new LedRing();
    const { lead } = step;
    step.cluster.beatingRings.add("r").add("other");
    Object.assign(lead, { heartbeatAt: 120, round: 1, confirmedRound: 0 });
    const times = expected.map(() => {
      if (isConfirmed) lead.confirmedRound = lead.round;
      sendHeartbeats(step.at(lead.heartbeatAt), lead);
      return lead.heartbeatAt;
    });
    expect(times).toEqual(expected);
  },
);
