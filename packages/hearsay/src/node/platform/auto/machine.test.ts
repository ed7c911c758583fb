/** What a node reads from its machine, on machines that are made up. */
import fs from "node:fs";
import os from "node:os";
import { afterEach, expect, test, vi } from "vitest";
import { parseAddress } from "../../../core/kernel/index.ts";
import { advertisableAddress } from "../../../runtime/platform/advertised-address.ts";
import { nodePorts } from "../node-ports.ts";
import { choose } from "./choose.ts";
import { withNetworkDefaults } from "../../../runtime/platform/network-defaults.ts";
import { platformOf } from "./platforms.ts";

afterEach(() => void vi.restoreAllMocks());

function machineWith(...addresses: string[]): void {
  const test0 = addresses.map((address) => ({ address, internal: false }));
  vi.spyOn(os, "networkInterfaces").mockReturnValue({ test0 } as never);
}

test("the private address is announced, and the public one is named as another choice", () => {
  machineWith("203.0.113.7", "10.0.0.7");
  const bound = parseAddress("0.0.0.0:7000");
  expect(advertisableAddress(bound)).toBe("10.0.0.7:7000");
  expect(nodePorts().otherAddresses?.(bound)).toEqual(["203.0.113.7:7000"]);
});

test.each([
  [["[2001:db8::1]:7946", "[2001:db8::2]"], "[::]:7946"],
  [["[2001:db8::1]:7946", "192.0.2.1"], "0.0.0.0:7946"],
])("with the seeds %j, a machine with both families would bind %s", (seeds, bind) => {
  machineWith("10.0.0.7", "2001:db8::7");
  expect(withNetworkDefaults({ name: "a", seeds, secret: false }).bind).toBe(bind);
});

test.each(["/.dockerenv", "/run/.containerenv"])("in production, %s marks a container", (file) => {
  const launch = { env: { NODE_ENV: "production" }, script: undefined, cwd: import.meta.dirname };
  const exists = vi.spyOn(fs, "existsSync").mockReturnValue(false);
  expect(choose({ secret: false }, launch).choice.reason).toBe("no variable names a platform");
  exists.mockImplementation((path) => path === file);
  expect(() => choose({}, launch)).toThrow(/^this is a container/u);
});

test("Render's instances without a private name are refused", () => {
  expect(platformOf({ RENDER_SERVICE_ID: "srv-1" }, () => false)).toMatchObject({
    discovery: "local",
    refusal: expect.stringContaining("cannot reach each other"),
  });
});

test("a private space of Heroku gives a DNS name and an address, although it has DYNO", () => {
  const env = {
    DYNO: "web.1",
    HEROKU_DNS_FORMATION_NAME: "web.test",
    HEROKU_PRIVATE_IP: "10.0.0.7",
  };
  expect(platformOf(env, () => false)).toEqual({
    reason: "this is a private space of Heroku (HEROKU_DNS_FORMATION_NAME)",
    discovery: "dns:web.test",
    ip: "10.0.0.7",
  });
});
