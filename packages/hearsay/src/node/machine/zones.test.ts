import { expect, test } from "vitest";
import type { Membership } from "../../gossip/swim/index.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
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

test.each(["rack", false] as const)("zoneTag may be %j", (zoneTag) => {
  expect(resolveNodeOptions({ name: "a", zoneTag }).zoneTag).toBe(zoneTag);
});

test.each(["", true, 1])("zoneTag may not be %j", (zoneTag) => {
  expect(() => resolveNodeOptions({ name: "a", zoneTag: zoneTag as string })).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", option: "zoneTag" }),
  );
});
