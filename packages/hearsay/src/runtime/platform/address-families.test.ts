import { expect, test } from "vitest";
import type { Address } from "../../core/kernel/index.ts";
import { withoutOwnAliases, withoutUnusableIpv6 } from "./address-families.ts";
import { pretendOwnAddresses } from "./test/own-addresses.ts";

const NAME = ["::1", "192.0.2.1", "2001:db8::1", "fe80::9"];

test.each([
  [["192.0.2.9"], ["192.0.2.1"]],
  [
    ["192.0.2.9", "::1", "fe80::9"],
    ["::1", "192.0.2.1"],
  ],
  [
    ["192.0.2.9", "::1", "fd00::9"],
    ["::1", "192.0.2.1", "2001:db8::1"],
  ],
])("a host with the addresses %j uses %j of a name", (own, usable) => {
  pretendOwnAddresses(...own);
  expect(withoutUnusableIpv6(NAME)).toEqual(usable);
});

test("a name keeps all its addresses if the system does not list its own", () => {
  pretendOwnAddresses();
  expect(withoutUnusableIpv6(NAME)).toEqual(NAME);
});

test("a name without IPv4 keeps its addresses on a host without IPv6", () => {
  pretendOwnAddresses("192.0.2.9");
  expect(withoutUnusableIpv6(["2001:db8::1"])).toEqual(["2001:db8::1"]);
});

// Nothing listens on the port of tcpmux.
const LOOPBACK = ["[::1]:1", "127.0.0.1:1"] as Address[];

test("a node omits the refusing address of the other family from its own name", async () => {
  expect(await withoutOwnAliases(LOOPBACK, "[::1]:1" as Address)).toEqual(["[::1]:1"]);
});

test.each(["[::1]:2", "[2001:db8::9]:1"])(
  "a node at %s keeps a refusing address, which may be a seed that has not started",
  async (bound) => {
    expect(await withoutOwnAliases(LOOPBACK, bound as Address)).toEqual(LOOPBACK);
  },
);
