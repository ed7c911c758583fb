import fs from "node:fs";
import os from "node:os";
import { afterEach, expect, test, vi } from "vitest";
import type { Address } from "../../core/kernel/index.ts";
import { hostNetworks } from "./networks.ts";

afterEach(() => void vi.restoreAllMocks());

const TASK = { eth0: "172.18.0.2", eth1: "10.0.1.2", eth2: "10.0.2.2" };

function play(ips: Record<string, string>, hosts = "", isDocker = false): void {
  const interfaces = Object.entries(ips).map(([name, address]) => [name, [{ address }]]);
  vi.spyOn(os, "networkInterfaces").mockReturnValue(Object.fromEntries(interfaces));
  vi.spyOn(os, "hostname").mockReturnValue("task");
  vi.spyOn(fs, "existsSync").mockReturnValue(isDocker);
  vi.spyOn(fs, "readFileSync").mockImplementation((path) => (path === "/etc/hosts" ? hosts : ""));
}

test.each([
  ["a Swarm task with one overlay", TASK, "10.0.1.2\ttask", true, "10.0.1.2:0", false],
  ["a Swarm task with two", TASK, "10.0.1.2 task\n10.0.2.2 task", true, "10.0.1.2:0", true],
  ["a machine", TASK, "10.0.1.2 other # task\n10.0.2.2 task.lan task", false, "10.0.2.2:0", true],
  ["a public name", { a: "10.0.0.2", b: "192.0.2.2" }, "192.0.2.2 task", false, "10.0.0.2:0", true],
  ["a laptop", { docker0: "172.17.0.1", wlan0: "192.168.1.2" }, "", false, "192.168.1.2:0", false],
])("the likeliest address of %s", (_, ips, hosts, isDocker, address, isAmbiguous) => {
  play(ips, hosts, isDocker);
  const networks = hostNetworks("0.0.0.0", undefined);
  expect([networks?.addresses[0], networks?.isAmbiguous]).toEqual([address, isAmbiguous]);
});

test("a node has no choice if it binds one address, or if its family has only one", () => {
  play({ eth0: "10.0.0.2", eth1: "fd00::2" });
  expect(hostNetworks("10.0.0.2", undefined)).toBeUndefined();
  expect(hostNetworks("0.0.0.0", undefined)).toBeUndefined();
  expect(hostNetworks("::", undefined)?.addresses).toEqual(["[fd00::2]:0", "10.0.0.2:0"]);
  expect(hostNetworks("::", "10.0.0.2:0" as Address)?.addresses[0]).toBe("10.0.0.2:0");
});
