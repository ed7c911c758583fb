import { expect, test } from "vitest";
import { NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { advanceLeader } from "../group/leader.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { fenceOf, reviewDoubt } from "./fence.ts";
import { expireLease, reviewSolitude } from "./follower-leases.ts";
import { haltOf } from "./halt.ts";
import { countRound } from "./leases.ts";
import { hasReadLease } from "./read-lease.ts";

/** `c` is silent, and the last list is 11 s old. */
function unlisted(): LedRing {
  const step = new LedRing().listedMajority();
  step.list("bc");
  step.silence("c");
  return step.at(11_001);
}

test.for<RingCase>([
  ["the list is recent", (step) => step.at(11_000)],
  ["no member is silent", (step) => step.register("c")],
  ["the member has crashed", (step) => step.crash("c")],
  ["the member has left", (step) => step.down("c", "left")],
  ["the member has a successor", (step) => (step.down("c"), step.replace("c", "d"))],
  ["the member is long unlisted", (step) => (step.at(300_001).list("b"), step.at(400_000))],
  [
    "the provider drops no running instance",
    ({ cluster }) => cluster.instances.update(undefined, false),
  ],
  ["the policy is majority", ({ ring }) => (ring.dropsUnlisted = false)],
])("a leader that lacks a member needs a list that names it, unless %s", ([, arrange]) => {
  const step = unlisted();
  expect(fenceOf(step)).toEqual({ cause: "unlisted", names: ["c"] });
  arrange(step);
  expect(fenceOf(step)).toBeUndefined();
});

test("a list without this node does not lift the fence, and neither does an eviction", () => {
  const step = unlisted();
  step.list("bc", { hasSelf: false });
  step.replicated.members = step.replicated.members.slice(0, 2);
  step.down("c");
  expect(fenceOf(step)?.names).toEqual(["c"]);
  expect(haltOf(step).words).toContain(
    "may have dropped this node, so c (at 3) may have continued",
  );
});

test("a fenced leader commits nothing, grants no lease, and has no read lease", () => {
  const step = unlisted();
  const { ring, lead } = step;
  for (const name of "ab") Object.assign(step.follower(name), { round: 1, readStamp: step.now });
  Object.assign(lead, { round: 1, heartbeatAt: NEVER });
  ring.isCommitted = false;
  const act = () => {
    countRound(step, lead, 1);
    advanceLeader(step, lead);
    return [ring.isCommitted, lead.leasedRound === 1, hasReadLease(step)];
  };
  expect(act()).toEqual([false, false, false]);
  expect(lead.confirmedRound, "the leader does not resign").toBe(1);
  step.list("bc");
  expect(act().slice(1)).toEqual([true, true]);
  expect(ring.replicated?.position.version, "it has committed, and has published again").toBe(2);
});

test.for([
  [5500, false, 0],
  [5501, false, 1],
  [11_001, false, 0],
  [11_001, true, 1],
] as const)(
  "with a list of %i ms and a silent member (%s), a leader asks %i times",
  ([ms, isSilent, count]) => {
    const step = unlisted().at(ms);
    if (!isSilent) step.register("c");
    reviewDoubt(step);
    expect(step.eventsOf("listWanted")).toHaveLength(count);
  },
);

test.for([
  [1499, false],
  [1500, true],
] as const)("a list that comes %i ms after the fence leaves a doubt: %s", ([ms, isDoubted]) => {
  const step = unlisted();
  expect(reviewDoubt(step)).toBe(false);
  step.at(step.now + ms).list("bc");
  expect(reviewDoubt(step)).toBe(isDoubted);
});

test("a follower that wakes from a block with an old list doubts all members", () => {
  const step = unlisted().following("b");
  expect(reviewDoubt(step)).toBe(false);
  expireLease(step, 0 as Instant);
  expect([reviewDoubt(step), step.ring.doubt?.names]).toEqual([true, ["b", "c"]]);
});

test("a node that has lost its address does not use its tie-break", () => {
  const step = new LedRing("majority", "ab").listedMajority();
  step.cluster.isAddressLost = true;
  expect(fenceOf(step)).toBeUndefined();
  step.silence("b");
  expect(fenceOf(step)?.cause).toBe("addressLost");
});

test.for<RingCase>([
  ["has answered a later round", (step) => (step.follower("b").round = 8)],
  ["is declared dead", (step) => step.down("b")],
])("after a long block, a leader acts when the other member %s", ([, arrange]) => {
  const step = new LedRing("majority", "ab").listedMajority();
  step.lead.round = step.follower("b").round = 7;
  expireLease(step.at(2500), 0 as Instant);
  expect(fenceOf(step)).toBeUndefined();
  expireLease(step.at(2501), 0 as Instant);
  expect(fenceOf(step)?.cause).toBe("blocked");
  arrange(step);
  expect(fenceOf(step)).toBeUndefined();
});

test.for<RingCase>([
  ["another member is live", (step) => step.replace("b", "b")],
  ["another member is silent", (step) => (step.replace("b", "b"), step.down("b"))],
  [
    "work can outlive the process",
    ({ cluster }) => Object.assign(cluster, { hasExternalWork: true }),
  ],
  ["the policy is majority", ({ ring }) => (ring.dropsUnlisted = false)],
])("the lease of the only member has no end, until %s", ([, arrange]) => {
  const step = new LedRing("majority", "a").listedMajority();
  reviewSolitude(step);
  expect(step.ring.leaseUntil).toBe(NEVER);
  arrange(step);
  reviewSolitude(step.at(60_000));
  expect(step.ring.leaseUntil).toBe(65_000);
});
