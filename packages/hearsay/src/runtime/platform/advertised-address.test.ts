/** The address that a node advertises, with invented tables of interfaces. */
import { describe, expect, test } from "vitest";
import { parseAddress } from "../../core/kernel/index.ts";
import { chooseAddress } from "./advertised-address.ts";
import { defaultInterface } from "./default-route.ts";

describe("the address to tell others", () => {
  const info = (address: string, internal = false) => ({
    address,
    internal,
    netmask: "",
    mac: "",
    cidr: null,
    ...(address.includes(":")
      ? { family: "IPv6" as const, scopeid: 0 }
      : { family: "IPv4" as const }),
  });
  const lo = [info("127.0.0.1", true), info("::1", true)];
  test.each([
    ["one address stays", "10.0.0.7:7946", [info("10.0.0.9")], "10.0.0.7:7946"],
    ["a private one", "0.0.0.0:7946", [info("192.168.1.5")], "192.168.1.5:7946"],
    ["private before public", "0.0.0.0:1", [info("8.8.4.4"), info("172.16.0.1")], "172.16.0.1:1"],
    ["the first public one", "0.0.0.0:1", [info("8.8.4.4"), info("9.9.9.9")], "8.8.4.4:1"],
    ["no link-local one", "0.0.0.0:1", [info("169.254.1.1"), info("8.8.4.4")], "8.8.4.4:1"],
    ["nothing but loopback", "0.0.0.0:1", [], "127.0.0.1:1"],
    ["of the same family", "[::]:1", [info("10.0.0.1"), info("fd00::2")], "[fd00::2]:1"],
    [
      "IPv6 without a zone",
      "[::]:1",
      [info("fe80::1%eth0"), info("2001:db8::1")],
      "[2001:db8::1]:1",
    ],
    ["IPv4 where there is no IPv6", "[::]:1", [info("10.0.0.1")], "10.0.0.1:1"],
    ["IPv6 loopback", "[::]:1", [], "[::1]:1"],
  ])("%s", (_name, bound, eth0, expected) => {
    expect(chooseAddress(parseAddress(bound), { lo, eth0 }, undefined).address).toBe(expected);
  });

  const choose = (interfaces: Record<string, string>, routed?: string): string[] => {
    const table = Object.entries(interfaces).map(([name, address]) => [name, [info(address)]]);
    const bound = parseAddress("0.0.0.0:1");
    const { address, others } = chooseAddress(bound, Object.fromEntries(table), routed ?? "none");
    return [address, ...others].map((one) => one.slice(0, -2));
  };

  test("is that of the default route before others, and bridges of containers come last", () => {
    const docker = { docker0: "172.17.0.1", "br-3f2a": "172.18.0.1", virbr0: "192.168.122.1" };
    expect(choose({ ...docker, eth0: "203.0.113.7" }, "eth0")[0]).toBe("203.0.113.7");
    expect(choose({ ...docker, eth0: "203.0.113.7" })[0]).toBe("203.0.113.7");
    expect(choose({ tun0: "10.8.0.2", ...docker, eth0: "10.0.0.7" }, "eth0")).toEqual([
      "10.0.0.7",
      "10.8.0.2",
      "172.17.0.1",
      "172.18.0.1",
      "192.168.122.1",
    ]);
    // A bridge that the machine itself is on.
    expect(choose({ "br-lan": "192.168.1.5", eth1: "10.0.0.7" }, "br-lan")[0]).toBe("192.168.1.5");
    // A private network beside the public one is not left for it.
    expect(choose({ eth0: "203.0.113.7", eth1: "10.0.0.7" }, "eth0")[0]).toBe("10.0.0.7");
    expect(choose(docker)[0]).toBe("172.17.0.1");
  });
});

describe("the default route", () => {
  const none = "0".repeat(32);
  const route = (address: string, bits: string, metric: string, name: string): string => {
    return `${address} ${bits} ${none} 00 ${none} ${metric} 00000001 00000000 00000003     ${name}`;
  };

  test("is read from Linux's tables, the lowest metric first", () => {
    const table = [
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT",
      "docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0",
      "wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0",
      "eth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0",
    ];
    expect(defaultInterface(4, () => `${table.join("\n")}\n`)).toBe("eth0");
    const six = [
      route(none, "00", "00000400", "eth1"),
      route(none, "00", "00000064", "eth0"),
      route(none, "00", "00000001", "lo"),
      route(`fd${"0".repeat(30)}`, "40", "00000001", "wg0"),
    ];
    expect(defaultInterface(6, () => six.join("\n"))).toBe("eth0");
  });

  test("is unknown where there is none, or no table", () => {
    expect(defaultInterface(4, () => "")).toBeUndefined();
    expect(
      defaultInterface(4, () => {
        throw new Error("ENOENT");
      }),
    ).toBeUndefined();
  });
});
