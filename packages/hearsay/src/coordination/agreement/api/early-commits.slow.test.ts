import { expect, test } from "vitest";
import type { FaultKind } from "./test/faults.ts";
import * as machine from "./test/machine.ts";
import { plant } from "./test/planted-faults.ts";
import type { PlantedFault } from "./test/planted-faults.ts";
import { search } from "./test/search.ts";
import type { Scope } from "./test/search.ts";

// Only followers that name their process commit early, and those of the model do so with discovery.
const LISTED = { rule: "majority", nodes: 3, hasDiscovery: true } as const;
const FAILURES: FaultKind[] = ["cut", "split", "pause", "reset", "crash", "leave"];

const SCOPES: Scope[] = [
  { ...LISTED, slow: "b", faults: [["release"], FAILURES] },
  { ...LISTED, faults: [["cut", "delay"], ["release a"], ["crash a"]] },
  { ...LISTED, rule: "oldest", nodes: 4, faults: [["release a"], ["split", "crash"]] },
];

test.for(SCOPES)("all properties hold while a lock passes among $nodes nodes, %#", (scope) => {
  const { violation, reached } = search(scope, machine);
  expect(violation?.transcript).toBeUndefined();
  expect(reached).toContain("grant moves");
});

const FAULTS: PlantedFault[] = [
  {
    name: "a follower commits without a quorum",
    file: "consensus/early-commit.ts",
    right: "isQuorumOf(rule, PAIR, voters.length, hasOldest)",
    wrong: "true",
    scope: { ...LISTED, nodes: 5, faults: [["release a"], ["split ab"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a follower commits with half of the voters",
    file: "consensus/early-commit.ts",
    right: "2 * PAIR === voters.length",
    wrong: "false",
    scope: { ...LISTED, nodes: 4, losesNothing: true, faults: [["release a"], ["crash ab"]] },
    breaks: "no commit is lost",
  },
];

test.for(FAULTS)("the model check finds it if $name", async (fault) => {
  expect(search(fault.scope, await plant(fault)).violation?.property).toBe(fault.breaks);
  expect(search(fault.scope, machine).violation).toBeUndefined();
});
