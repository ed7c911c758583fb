import { expect, test } from "vitest";
import type { Membership } from "../../protocols/membership/swim/index.ts";
import { zonesOf } from "./zones.ts";

const tags = new Map(Object.entries({ region: "eu", az: "eu-1", rack: "r7" }));
const membership = { metaOf: () => new Uint8Array(1), member: () => ({ tags }) };

test.each([
  [undefined, "eu-1"],
  ["rack", "r7"],
  [false, ""],
] as const)("with zoneTag %s, the zone of a member is %j", (zoneTag, zone) => {
  expect(zonesOf(membership as unknown as Membership, zoneTag)("a")).toBe(zone);
});
