import { expect, test } from "vitest";
import * as machine from "./test/machine.ts";
import { plant, PLANTED_FAULTS } from "./test/planted-faults.ts";
import { search } from "./test/search.ts";

test.for(PLANTED_FAULTS)("the model check finds it if $name", async (fault) => {
  expect(search(fault.scope, await plant(fault)).violation?.property).toBe(fault.breaks);
  expect(search(fault.scope, machine).violation).toBeUndefined();
});
