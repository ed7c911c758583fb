import { expect, test } from "vitest";
import type { Address, InstanceListing, Instant } from "../../../../core/kernel/index.ts";
import { LedRing } from "../test/led-ring.ts";
import type { RingCase } from "../test/led-ring.ts";
import { bootstrapObstacle, isDroppedByExactList, recoveryObstacle } from "./discovery-check.ts";

const ADDRESS_OF_C = "3" as Address;

function obstacles(step: LedRing) {
  const election = step.election({ b: {} });
  return [
    bootstrapObstacle(step, election)?.type,
    recoveryObstacle(step, election, 0 as Instant)?.type,
  ];
}

test("a ring neither starts nor recovers before discovery has answered", () => {
  const step = new LedRing();
  step.cluster.instances.update(undefined);
  expect(obstacles(step)).toEqual(["noList", "noList"]);
});

test.for<[string, Partial<InstanceListing>, string | undefined, string | undefined]>([
  ["b", {}, undefined, undefined],
  ["bc", {}, "unanswered", "unanswered"],
  ["b", { overdue: [ADDRESS_OF_C] }, "unanswered", "unanswered"],
  ["bc", { refusing: [ADDRESS_OF_C] }, "unanswered", "unanswered"],
  ["", { hasSelf: false }, "staleList", "staleList"],
  ["b", { hasSelf: false }, undefined, "staleList"],
  ["b", { asOf: 0 as Instant }, undefined, "staleList"],
])(
  "if b answers, the list '%s' with %j blocks a bootstrap as %s and a recovery as %s",
  ([names, more, ...expected]) => {
    const step = new LedRing().at(30_000);
    step.list(names, more);
    expect(obstacles(step)).toEqual(expected);
  },
);

test.for<RingCase>([
  ["refuses connections", (step) => step.list("bc", { refusing: [ADDRESS_OF_C] })],
  ["was removed", (step) => step.cluster.dismiss("c", step.now)],
])("a listed instance that has exited must answer unless it %s", ([, arrange]) => {
  const step = new LedRing().at(1);
  step.list("bc");
  step.exit("c");
  step.down("c");
  expect(obstacles(step)).toEqual(["unanswered", "unanswered"]);
  arrange(step);
  expect(obstacles(step)).toEqual([undefined, undefined]);
});

test.for<[Partial<InstanceListing>, boolean]>([
  [{}, true],
  [{ isExact: false }, false],
  [{ hasSelf: false }, false],
  [{ overdue: [ADDRESS_OF_C] }, false],
])("only an exact list proves that a member cannot bootstrap elsewhere: %j", ([more, isExempt]) => {
  const step = new LedRing();
  step.list("bc");
  step.list("b", { isExact: true, ...more });
  expect(isDroppedByExactList(step, step.election({ b: {} }), "c")).toBe(isExempt);
});

test("a list without this node drops no instance, and a new order is no change", () => {
  const step = new LedRing();
  expect([
    step.list("bc"),
    step.list("cb"),
    step.list("b", { hasSelf: false }),
    step.cluster.instances.has(ADDRESS_OF_C),
  ]).toEqual([true, false, true, true]);
});

test.for<RingCase>([
  ["its member has left", (step) => (step.register("d"), step.down("d", "left"))],
  ["a member list shows a leave", (step) => step.hearOf("d", "left")],
])(
  "a bootstrap does not wait for a listed address that refuses connections if %s",
  ([, arrange]) => {
    const step = new LedRing().withoutState();
    const addresses = ["4" as Address];
    const election = step.election({ a: {} });
    step.list("", { addresses, refusing: addresses });
    expect(bootstrapObstacle(step, election)).toBeDefined();
    arrange(step);
    expect(bootstrapObstacle(step, election)).toBeUndefined();
    step.list("", { addresses });
    expect(bootstrapObstacle(step, election), "a new process may be there").toBeDefined();
  },
);
