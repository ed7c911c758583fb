import { expect, test } from "vitest";
import { OUTAGE_MS } from "../../../../core/kernel/index.ts";
import type { Address } from "../../../../core/kernel/index.ts";
import { setKeepsState } from "../group/voter-state.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import type { RingStatus } from "../wire.ts";
import { explainAbsence, missingSuccessors, missingWitnesses, otherSide } from "./absence.ts";

const AMNESIAC = { voterId: 9 };

function explain(step: LedRing, votes: Record<string, Partial<RingStatus>> = {}) {
  return explainAbsence(step, step.election({ a: {}, ...votes }), step.replicated);
}

test("a voter that is still starting has not lost its vote", () => {
  const step = new LedRing();
  expect(explain(step, { b: AMNESIAC, c: { ...AMNESIAC, isStarting: true } })).toBeUndefined();
});

test("a voter that has given up its replicated state is recognized under another name", () => {
  expect(explain(new LedRing(), { b: AMNESIAC, d: { formerVoterId: 3 } })?.loss).toEqual({
    cause: "restarted",
    names: ["b", "c"],
  });
});

test("no commit is lost if a closed voter's replicated state is not ahead", () => {
  expect(explain(new LedRing(), { b: AMNESIAC, c: { rule: "" } })).toMatchObject({
    loss: undefined,
  });
});

test("exits allow a recovery only with discovery, and count from the last exit", () => {
  const step = new LedRing();
  step.at(10).exit("b");
  step.at(20).exit("c");
  expect(explain(step)).toBeUndefined();
  step.list("");
  expect(explain(step)).toMatchObject({ since: 20, isByOperator: false });
});

test("the ring of a map waits for an absent disk although most voters have restarted", () => {
  const step = new LedRing("majority", "abcde");
  const votes = { b: AMNESIAC, c: AMNESIAC, d: AMNESIAC };
  setKeepsState(step.ring, true);
  expect(explain(step, votes)).toBeDefined();
  Object.assign(step.replicated.members[4]!.process!, { hasDisk: true });
  expect(explain(step, votes)).toBeUndefined();
});

test("a recovery must account for the voters of the previous view", () => {
  const step = new LedRing();
  step.replicated.prior = Array.from("ade", (name) => step.register(name));
  expect(explain(step, { b: AMNESIAC, c: AMNESIAC })).toBeUndefined();
});

test.for([
  ["c", []],
  ["", ["c"]],
  ["later", ["c"]],
] as const)(
  "a witness is awaited unless all its processes have exited without a disk: '%s'",
  ([id, missing]) => {
    const step = new LedRing();
    step.exit("c");
    const election = step.election({
      a: { witnesses: ["c"], processes: ["c"] },
      b: { witnesses: ["c"], processes: [id] },
    });
    expect(missingWitnesses(step, election)).toEqual(["c"]);
    step.list("");
    expect(missingWitnesses(step, election)).toEqual(missing);
  },
);

test.for<RingCase>([
  [
    "have exited",
    (step) => {
      for (const name of "bc") step.exit(name);
    },
  ],
  ["failed long before", (step) => (step.ring.leaderlessSince = step.at(OUTAGE_MS + 1).now)],
])("failed members may be the other side of a partition, unless they %s", ([, arrange]) => {
  const step = new LedRing();
  for (const name of "bc") step.down(name);
  expect(otherSide(step, step.election({ a: {} }))).toEqual(["b", "c"]);
  arrange(step);
  expect(otherSide(step, step.election({ a: {} }))).toEqual([]);
});

/** The seed `b` has left or exited, and `c` is unreachable. `a` would win a tie with `c`. */
function besideFormerSeed(how: "left" | "exited"): LedRing {
  const step = new LedRing();
  step.cluster.seeds.update(["2" as Address]);
  if (how === "left") step.down("b", how);
  else step.exit("b");
  step.down("c");
  return step;
}

test.for(["left", "exited"] as const)("a seed that has %s counts for the other side", (how) => {
  const step = besideFormerSeed(how);
  expect(otherSide(step, step.election({ a: {} }))).toEqual(["c"]);
});

test.for<RingCase>([
  ["it is no seed any more", ({ cluster }) => cluster.seeds.update([])],
  ["an operator has removed it", ({ cluster, now }) => cluster.dismiss("b", now)],
  ["no other member is missing", ({ cluster, now }) => cluster.dismiss("c", now)],
  ["this node has its address", ({ cluster }) => (cluster.address = "2" as Address)],
  ["discovery lists all instances", ({ cluster }) => cluster.instances.update(undefined)],
])("a seed that has left blocks no bootstrap if %s", ([, arrange]) => {
  const step = besideFormerSeed("left");
  arrange(step);
  expect(otherSide(step, step.election({ a: {} }))).toEqual([]);
});

test("a recovery waits only for successors that are outside its view, and have neither answered nor left", () => {
  const step = new LedRing();
  step.register("e");
  step.down("e", "left");
  const election = step.election({ b: { rule: "", witnesses: ["c", "d", "e", "f"] }, d: {} });
  expect(missingSuccessors(step, election, step.replicated)).toEqual(["f"]);
});
