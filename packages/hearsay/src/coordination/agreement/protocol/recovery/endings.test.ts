import { expect, test } from "vitest";
import type { Address, Instant } from "../../../../core/kernel/index.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { absenteeOf, endingOf } from "./endings.ts";

/** The fate of `c`, in an election that `a`, `b` and the live newcomers have answered. */
function endingOfC(step: LedRing, more: object = {}) {
  const names = ["a", "b", ...[..."de"].filter((name) => step.cluster.live.has(name))];
  const { answers } = step.election(Object.fromEntries(names.map((name) => [name, more])));
  return endingOf(step, absenteeOf(step.replicated.members[2]!), answers);
}

const drop = (step: LedRing, untilMs = 20_100): void => {
  step.list("bc");
  for (const ms of [100, untilMs]) step.at(ms).list("b");
};

test.for<[string, string | undefined, string | undefined, RingCase[1]]>([
  ["is silent", undefined, undefined, (step) => (step.down("c"), step.at(1e6))],
  ["refuses connections", undefined, undefined, (step) => step.cluster.refused("c")],
  [
    "was removed",
    "dismissed",
    "dismissed",
    (step) => (step.down("c"), step.cluster.dismiss("c", step.now)),
  ],
  [
    "has another cluster name",
    undefined,
    "foreign",
    (step) => (step.down("c"), step.hearOf("c", "otherCluster")),
  ],
  ["has exited", undefined, "exited", (step) => step.exit("c")],
  [
    "has exited, and there is a list",
    "exited",
    "exited",
    (step) => (step.list("b"), step.exit("c")),
  ],
  ["has crashed", undefined, "crashed", (step) => (step.crash("c"), step.at(6000))],
  ["has a successor", undefined, "replaced", (step) => (step.down("c"), step.replace("c", "d"))],
  ["is unlisted", undefined, "unlisted", (step) => drop(step)],
])(
  "a voter that %s counts as %s under majority, and as %s by default",
  ([, explicit, listed, arrange]) => {
    const steps = [new LedRing(), new LedRing().listedMajority()];
    for (const step of steps) arrange(step);
    expect(steps.map((step) => endingOfC(step)?.fate)).toEqual([explicit, listed]);
  },
);

test.for<RingCase>([
  ["less than a lease has passed", (step) => step.at(6999)],
  ["this node had no lease then", ({ ring }) => (ring.leasedUntil = 1000 as Instant)],
  ["the verdict was retracted", ({ cluster, now }) => cluster.onCrash("c", "", now)],
  ["the member has returned", (step) => step.register("c")],
  ["another process has crashed", ({ cluster }) => cluster.onCrash("c", "c2", 1000 as Instant)],
  ["all other members have crashed at once", (step) => (step.at(1500).crash("b"), step.at(9000))],
  [
    "the voter has a disk",
    ({ replicated }) => Object.assign(replicated.members[2]!.process!, { hasDisk: true }),
  ],
])("a crash counts from the time of its FIN, unless %s", ([, arrange]) => {
  const step = new LedRing().listedMajority();
  step.at(1000).crash("c");
  expect(endingOfC(step.at(7000))).toEqual({ fate: "crashed", proof: "lease", since: 1000 });
  arrange(step);
  expect(endingOfC(step)).toBeUndefined();
});

test("a successor confirms a crash at once", () => {
  const step = new LedRing().listedMajority();
  step.at(1000).crash("c");
  step.at(2000).replace("c", "d");
  expect(endingOfC(step)).toMatchObject({ fate: "crashed", since: 1000 });
});

test("a process replaces a voter only when the voter is dead, and the process has started", () => {
  const step = new LedRing().listedMajority();
  step.at(500).replace("c", "d");
  expect(endingOfC(step)).toBeUndefined();
  step.down("c");
  expect(endingOfC(step, { isStarting: true })).toBeUndefined();
  expect(endingOfC(step)).toEqual({ fate: "replaced", since: 500 });
});

test("this node replaces a witness whose address it knows only from a member list", () => {
  const step = new LedRing().listedMajority().withoutState();
  const fate = () =>
    endingOf(step, { name: "e", processes: ["e"] }, step.election({ a: {} }).answers)?.fate;
  step.cluster.address = "1" as Address;
  expect(fate()).toBeUndefined();
  step.hearOf("e", "dead", "a");
  expect(fate()).toBe("replaced");
});

test("a namesake in another cluster does not remove a voter", () => {
  const step = new LedRing().listedMajority();
  step.down("c");
  step.hearOf("c", "otherCluster", "e");
  expect(endingOfC(step)).toBeUndefined();
});

test("a voter that has left counts as removed if the cluster is being divided", () => {
  const step = new LedRing().listedMajority();
  step.down("c", "left");
  expect(endingOfC(step)).toBeUndefined();
  step.down("b");
  step.hearOf("b", "otherCluster");
  expect(endingOfC(step)?.fate).toBe("foreign");
});

test.for<RingCase>([
  ["the list is too early", (step) => step.list("b", { askedAt: 20_099 as Instant })],
  ["the list lacks this node", (step) => step.list("b", { hasSelf: false })],
  ["it is listed again", (step) => step.list("bc")],
  ["its lease may last", ({ ring }) => (ring.leaderlessSince = 14_101 as Instant)],
])("a voter is given up 20 seconds after it left the list, unless %s", ([, arrange]) => {
  const step = new LedRing().listedMajority();
  drop(step);
  expect(endingOfC(step)?.fate).toBe("unlisted");
  arrange(step);
  expect(endingOfC(step)).toBeUndefined();
});
