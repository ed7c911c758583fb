import { expect, test } from "vitest";
import type { Address, Instant, NodeSignal } from "../../../../core/kernel/index.ts";
import { haltOf } from "../grants/halt.ts";
import type { QuorumRule } from "../quorums.ts";
import { placeholderOf } from "../replicated-state.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import {
  callsForLostMembers,
  callsSeeds,
  isTooEarly,
  lostSeedObstacle,
  missingCallers,
  reportedLosses,
  seedObstacle,
} from "./seed-check.ts";

/** The members a, b, c, ... have the addresses 1, 2, 3, ... */
function withSeeds(step: LedRing, ...addresses: string[]): LedRing {
  step.cluster.address = "1" as Address;
  step.cluster.seeds.update(addresses as Address[]);
  return step;
}

/** `a` is the fourth of five voters, and follows `b`. */
function fourthVoter(): LedRing {
  return withSeeds(new LedRing("majority", "bcdae").following("b"), "9");
}

test.for<RingCase>([
  ["it is the leader", (step) => (step.ring.role = { type: "leader", lead: step.lead })],
  ["an older voter is dead", (step) => step.down("c")],
  ["an older voter has exited", (step) => step.exit("c")],
  ["an older voter is a seed", (step) => withSeeds(step, "3")],
  [
    "an older voter was evicted",
    ({ replicated }) =>
      (replicated.members = replicated.members.with(0, placeholderOf(replicated.members[0]!))),
  ],
  [
    "it waits for another member's disk",
    (step) => {
      const { position } = step.replicated;
      step.withoutState().cluster.noteOfflineState("r", { name: "b", rule: "majority", position });
    },
  ],
  [
    "it lacks the ring's state, and the seeds that it has met are gone",
    (step) => step.withoutState().cluster.seeds.startWait(step.now),
  ],
  [
    "silent seeds block the ring",
    ({ ring }) => (ring.obstacle = { type: "silentSeeds", addresses: [] }),
  ],
])("the fourth oldest voter calls the seeds only if %s", ([, arrange]) => {
  const step = fourthVoter();
  expect(callsSeeds(step)).toBe(false);
  arrange(step);
  expect(callsSeeds(step)).toBe(true);
});

test.for<[string, boolean]>([
  ["bcade", true],
  ["bcdae", false],
])("if all voters are seeds, the three oldest of %s call", ([names, calls]) => {
  const step = new LedRing("majority", names).following("b");
  expect(callsSeeds(withSeeds(step, "1", "2", "3", "4", "5"))).toBe(calls);
});

test.for<[QuorumRule | "listed-majority", boolean, boolean, boolean]>([
  ["majority", true, true, true],
  ["oldest", true, true, true],
  ["none", true, true, true],
  [2, true, true, false],
  ["listed-majority", true, true, true],
])("with the policy %s, a node calls: %s, waits: %s, counts: %s", ([policy, ...expected]) => {
  const step = withSeeds(new LedRing(policy === "listed-majority" ? "majority" : policy), "9");
  step.ring.dropsUnlisted = policy === "listed-majority";
  step.cluster.seeds.startWait(step.now);
  const election = step.election({ a: {} });
  const counts = seedObstacle(step, election.answers.size) !== undefined;
  expect([callsSeeds(step), isTooEarly(step, election), counts]).toEqual(expected);
});

test.for<[string, boolean, string[], boolean]>([
  ["majority", false, ["9"], true],
  ["listed-majority", true, ["9"], false],
  ["listed-majority and no resolved seed", true, [], true],
])(
  "with %s, a node that has met no member may have to wait for a call",
  ([, dropsUnlisted, seeds, waits]) => {
    const step = withSeeds(new LedRing("majority"), ...seeds);
    step.ring.dropsUnlisted = dropsUnlisted;
    expect(isTooEarly(step, step.election({ a: {} }))).toBe(waits);
  },
);

test.for([
  ["all", "program", true],
  ["all", "map", false],
  ["arbiter", "program", false],
] as const)("with %s, the ring of a %s calls and waits: %s", ([rule, kind, uses]) => {
  const step = withSeeds(new LedRing(rule), "9");
  step.ring.kind = kind;
  step.cluster.seeds.startWait(step.now);
  expect([callsSeeds(step), isTooEarly(step, step.election({ a: {} }))]).toEqual([uses, uses]);
});

test.for([[[]], [["9"]]])("with all, a node that reaches none of %j does not wait", ([seeds]) => {
  const step = withSeeds(new LedRing("all"), ...seeds!);
  expect(isTooEarly(step, step.election({ a: {} }))).toBe(false);
});

test.for([5999, 6000])("only the first event starts the wait of 5 s: %i ms", (ms) => {
  const step = withSeeds(new LedRing().withoutState(), "1");
  step.cluster.seeds.startWait(1000 as Instant);
  step.cluster.handle({ type: "peerUp", peer: 4 } as NodeSignal, "d", 3000 as Instant);
  const election = step.at(ms).election({ a: {} });
  const { words } = haltOf(step);
  expect(words.includes("first 5 s")).toBe(ms < 6000);
  expect(isTooEarly(step.at(7000), election), "the answers are too old").toBe(ms < 6000);
});

test.for<[string, boolean, boolean]>([
  ["", false, false],
  ["", true, true],
  ["majority", false, true],
])(
  "an answer with the rule '%s' and isStarting %s leaves the wait: %s",
  ([rule, isStarting, waits]) => {
    const step = withSeeds(new LedRing(), "2");
    expect(isTooEarly(step, step.election({ a: {}, b: { rule, isStarting } }))).toBe(waits);
  },
);

function blockers(step: LedRing): readonly string[] | undefined {
  const obstacle = seedObstacle(step, 2);
  return obstacle?.type === "silentSeeds" ? obstacle.addresses : undefined;
}

test.for<RingCase>([
  ["refuses", ({ cluster }) => cluster.seeds.onDialEnded("3" as Address, false)],
  ["has exited", (step) => step.exit("c")],
  ["was removed", (step) => step.cluster.dismiss("c", step.now)],
  ["is alive again", (step) => step.register("c")],
  ["has left", (step) => (step.register("c"), step.down("c", "left"))],
  ["is no longer a seed", (step) => withSeeds(step, "1", "2", "9")],
])("two silent seeds block two members, until one of the seeds %s", ([, arrange]) => {
  const step = withSeeds(new LedRing(), "1", "2", "3", "9");
  step.down("c");
  expect(blockers(step)).toEqual(["3", "9"]);
  arrange(step);
  expect(blockers(step)).toBeUndefined();
});

test.for<RingCase>([
  ["a later dial times out", ({ cluster }) => cluster.seeds.onDialEnded("4" as Address, true)],
  ["a member starts there, and fails", (step) => (step.register("d"), step.down("d"))],
])("a refusal no longer counts if %s", ([, arrange]) => {
  const step = withSeeds(new LedRing(), "4", "9");
  step.cluster.seeds.onDialEnded("4" as Address, false);
  arrange(step);
  expect(blockers(step)).toEqual(["4", "9"]);
});

test("an older member that has refused a connection is not awaited as a caller", () => {
  const step = withSeeds(new LedRing().withoutState(), "1");
  step.cluster.seeds.onMemberInWait("b", 3000);
  step.cluster.seeds.onMemberInWait("c", 4000);
  expect(missingCallers(step, step.election({ a: {} }))).toEqual(["c"]);
  step.cluster.refused("c");
  expect(missingCallers(step, step.election({ a: {} }))).toEqual([]);
});

test("addresses of the other IP family count only if no seed has this node's family", () => {
  expect(blockers(withSeeds(new LedRing(), "2", "[8]", "[9]"))).toBeUndefined();
  expect(blockers(withSeeds(new LedRing(), "[8]", "[9]"))).toEqual(["[8]", "[9]"]);
});

test.for([
  [["7", "8", "9"], "addresses 7, 8, 9"],
  [["8", "9"], "this node has not agreed"],
] as const)(
  "before its own election has ended, one of three members with the silent seeds %j says: %s",
  ([seeds, words]) => {
    const step = withSeeds(new LedRing().withoutState(), ...seeds).leaderless();
    const ring = { ...step.ring, committed: undefined };
    step.cluster.seeds.waitEndsAt = 0 as Instant;
    expect(haltOf({ ...step, ring }).words).toContain(words);
  },
);

/** `a` and `c` are the seeds of four members. After a minute, `a` loses `c` and these members. */
function afterLoss(others: string, arrange?: (step: LedRing) => unknown): LedRing {
  const step = withSeeds(new LedRing("majority", "abcd").withoutState(), "1", "3");
  arrange?.(step.at(57_000));
  step.at(60_000);
  for (const name of `${others}c`) step.down(name);
  step.cluster.noteLoss("c", "a", step.now);
  return step.at(600_000);
}

function lostSeedsOf(step: LedRing, names: string): readonly string[] | undefined {
  const election = step.election(Object.fromEntries(Array.from(names, (name) => [name, {}])));
  const obstacle = lostSeedObstacle(step, election);
  return obstacle?.type === "silentSeeds" ? obstacle.lost : undefined;
}

test.for<RingCase>([
  ["a member returns", (step) => step.register("b")],
  [
    "the seed refuses connections",
    ({ cluster }) => cluster.seeds.onDialEnded("3" as Address, false),
  ],
  ["the seed has exited", (step) => step.exit("c")],
  ["the seed was removed", (step) => step.cluster.dismiss("c", step.now)],
  ["it is no longer a seed", (step) => withSeeds(step, "1")],
])("a minority waits for a lost seed until %s", ([, arrange]) => {
  const step = afterLoss("bd");
  expect(lostSeedsOf(step, "a")).toEqual(["c"]);
  arrange(step);
  expect(lostSeedsOf(step, step.cluster.live.has("b") ? "ab" : "a")).toBeUndefined();
});

test("a member that joined shortly before the loss of a seed is not in its electorate", () => {
  const step = afterLoss("bd", ({ cluster, now }) => {
    for (const [i, name] of ["e", "f"].entries())
      cluster.handle({ type: "peerUp", peer: 5 + i } as NodeSignal, name, now);
  });
  expect(lostSeedsOf(step, "aef")).toEqual(["c"]);
});

test("a member that joined shortly before the loss of a seed counts for the other side", () => {
  const step = afterLoss("d", ({ cluster, now }) =>
    cluster.handle({ type: "peerUp", peer: 5 } as NodeSignal, "e", now),
  );
  expect(lostSeedsOf(step, "abe")).toBeUndefined();
  expect(lostSeedsOf(step, "ab")).toEqual(["c"]);
});

test("a candidate waits for the suspects that it has not asked", () => {
  const step = withSeeds(new LedRing().withoutState(), "2");
  step.cluster.onSuspected("c", step.now);
  expect(reportedLosses(step, "majority").suspects).toEqual(["c"]);
  const election = step.election({ a: {}, b: { suspects: ["c", "z"] } });
  expect(lostSeedObstacle(step, election)).toMatchObject({ lost: ["c", "z"] });
  election.asked.add("c");
  expect(lostSeedObstacle(step, election)).toMatchObject({ lost: ["z"] });
});

test("a member that has left after the loss of a seed still counts for its side", () => {
  const step = afterLoss("d");
  step.down("b", "left");
  expect(lostSeedsOf(step, "a")).toBeUndefined();
});

test.for([false, true])(
  "a majority without a running seed waits, unless it drops unlisted members: %s",
  (drops) => {
    const step = withSeeds(afterLoss(""), "3");
    step.ring.dropsUnlisted = drops;
    expect(lostSeedsOf(step, "abd")).toEqual(drops ? undefined : ["c"]);
  },
);

/** `a` and `b` lose `c`, `d` and `e`, none of which is a seed. */
function afterLostMajority(seed = "1", arrange?: (step: LedRing) => unknown): LedRing {
  const step = withSeeds(new LedRing("majority", "abcde").withoutState(), seed);
  step.ring.dropsUnlisted = true;
  step.at(40_000).cluster.onSuspected("c", step.now);
  arrange?.(step);
  step.at(60_000);
  for (const name of "cde") {
    step.down(name);
    step.cluster.noteLoss(name, "a", step.now);
  }
  return step.at(600_000);
}

test.for<RingCase>([
  ["a member returns", (step) => step.register("c")],
  ["a member has exited", (step) => step.exit("c")],
  ["a member was removed", (step) => step.cluster.dismiss("c", step.now)],
  ["the policy makes the other side wait", ({ ring }) => (ring.dropsUnlisted = false)],
])("a minority with all seeds waits for the lost majority until %s", ([, arrange]) => {
  const step = afterLostMajority();
  expect(lostSeedsOf(step, "ab")).toEqual(["c", "d", "e"]);
  arrange(step);
  expect(lostSeedsOf(step, "ab")).toBeUndefined();
});

test("members that joined after the first suspicion do not outnumber the lost majority", () => {
  const step = afterLostMajority("1", ({ cluster, now }) => {
    for (const [i, name] of ["f", "g"].entries())
      cluster.handle({ type: "peerUp", peer: 6 + i } as NodeSignal, name, now);
  });
  expect(lostSeedsOf(step, "abfg")).toEqual(["c", "d", "e"]);
});

test("members that fail more than a minute apart are no lost majority", () => {
  const step = withSeeds(new LedRing("majority", "abcde").withoutState(), "1");
  for (const [i, name] of ["c", "d", "e"].entries()) {
    step.at(61_000 * (i + 1)).down(name);
    step.cluster.noteLoss(name, "a", step.now);
  }
  expect(step.cluster.lostMajority).toEqual([]);
});

test.for<[number, boolean]>([
  [2000, true],
  [60_000, false],
])(
  "after it meets a seed with an uptime of %i ms, a minority waits and calls: %s",
  ([ms, waits]) => {
    const step = afterLostMajority("2");
    step.cluster.noteJoin("b", () => ms);
    expect([lostSeedsOf(step, "ab") !== undefined, callsForLostMembers(step)]).toEqual([
      waits,
      waits,
    ]);
  },
);

test("a member without the ring calls the seeds if all its witnesses have failed", () => {
  const step = withSeeds(new LedRing().withoutState(), "9");
  step.cluster.onAnnouncement("b", { ...step.announcement(), witnesses: ["b", "c"] });
  step.down("b");
  expect(callsForLostMembers(step)).toBe(false);
  step.down("c");
  expect(callsForLostMembers(step)).toBe(true);
});

test("a member that does not vote calls the seeds if the voters are unreachable", () => {
  const step = withSeeds(new LedRing("majority", "bca").following("b"), "9");
  const { members } = step.replicated;
  step.replicated.members = members.with(2, { ...members[2]!, isVoter: false });
  expect([callsSeeds(step), callsSeeds(step.leaderless())]).toEqual([false, true]);
});

test("a candidate waits for the lost seeds that an answer names", () => {
  const step = withSeeds(new LedRing().withoutState(), "2", "9");
  const obstacle = lostSeedObstacle(step, step.election({ a: {}, b: { lostSeeds: ["z"] } }));
  expect(haltOf({ ...step, ring: { ...step.ring, obstacle } }).missing).toEqual(["z"]);
});
