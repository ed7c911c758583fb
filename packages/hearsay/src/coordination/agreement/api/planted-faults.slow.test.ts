import { expect, test } from "vitest";
import { isNightly } from "../../../../../../scripts/gate.mjs";
import * as machine from "./test/machine.ts";
import { plant, PLANTED_FAULTS } from "./test/planted-faults.ts";
import { search } from "./test/search.ts";

test.for(PLANTED_FAULTS)("the model check finds it if $name", async (fault) => {
  expect(search(fault.scope, await plant(fault)).violation?.property).toBe(fault.breaks);
});

// A search that finds nothing visits all states, which takes much longer.
test.runIf(isNightly).for(PLANTED_FAULTS)("it finds nothing unless $name", ({ scope }) => {
  expect(search(scope, machine).violation).toBeUndefined();
});
