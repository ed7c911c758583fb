/** No test listens beyond loopback: such a node never starts, or its sockets are in memory. */
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";
import { VirtualCluster } from "../../entry/sim.ts";
import type { HearsayNode } from "../../node/node.ts";
import { SILENT } from "../host/clock.ts";
import type { Logger } from "../host/clock.ts";
import { MemoryNetwork } from "../host/memory-network.ts";
import { withNetworkDefaults } from "./network-defaults.ts";
import { udpTcp } from "./udp-tcp.ts";

const SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
const PERMISSIONS = [
  { secret: SECRET },
  { secret: false },
  { encryption: { keys: [new Uint8Array(16)] } },
];
const REFUSAL = {
  code: "ERR_KEY",
  option: "secret",
  message: expect.stringMatching(/openssl rand.*add `secret: false`/u),
};
const WARNING = { type: "HearsayWarning", code: "HEARSAY_LOOPBACK" };

let warnings: unknown[][];

beforeEach(() => {
  warnings = [];
  vi.stubEnv("HEARSAY_SECRET", undefined);
  vi.stubEnv("HEARSAY_SECRET_FILE", undefined);
  vi.spyOn(process, "emitWarning").mockImplementation((...args) => void warnings.push(args));
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe.each([
  ["createNode", createNode],
  ["createGossip", createGossip],
])("%s", (_, make) => {
  const create = (options: object): HearsayNode =>
    (make as typeof createNode)({ name: "a", closeTimeoutMs: 0, ...options });
  const inMemory = (address: string) =>
    new MemoryNetwork({ defer: queueMicrotask }).transport(address);

  test.each([
    { bind: "0.0.0.0:7946" },
    { bind: "[::]" },
    { bind: "192.0.2.1:7946", seeds: ["127.0.0.1"] },
    { advertise: "192.0.2.1:7946" },
    { seeds: ["seed.example"] },
    { seeds: ["127.0.0.1", "192.0.2.1"] },
    { seeds: ["192.0.2.1"], bind: null },
    { discovery: ["192.0.2.1"] },
  ])("refuses the network without a secret, keys or secret: false: %j", async (options) => {
    expect(() => create(options)).toThrow(expect.objectContaining(REFUSAL));
    for (const permission of PERMISSIONS) await create({ ...options, ...permission }).stop();
    expect(warnings).toEqual([]);
  });

  test("without an address or a secret, says that it stays on loopback", async () => {
    await create({}).stop();
    expect(warnings).toEqual([[expect.stringMatching(/127.0.0.1:7946.*secret: false/u), WARNING]]);
    const warn = vi.fn<Logger["warn"]>();
    await create({ logger: { ...SILENT, warn } }).stop();
    expect(warn.mock.calls).toEqual([[{ code: WARNING.code }, warnings[0]?.[0]]]);
    expect(warnings).toHaveLength(1);
  });

  test("refuses a custom transport on loopback", async () => {
    const node = create({ transport: udpTcp({ bind: "127.0.0.1:0" }) });
    await expect(node.start()).rejects.toMatchObject(REFUSAL);
  });

  test("refuses a custom transport on the network, and releases its address", async () => {
    const network = new MemoryNetwork({ defer: queueMicrotask });
    const on = (options: object) =>
      create({ transport: network.transport("0.0.0.0:7946"), ...options });
    await expect(on({}).start()).rejects.toMatchObject(REFUSAL);
    for (const permission of PERMISSIONS) {
      const node = on(permission);
      await node.start();
      await node.stop();
    }
  });

  test.each(["203.0.113.77:7946", "127.0.0.1:0"])("needs no secret in memory at %s", async (at) => {
    const node = create({ transport: inMemory(at) });
    await node.start();
    await node.stop();
    expect(warnings).toEqual([]);
  });
});

test.each([
  [{}, "127.0.0.1:7946"],
  [{ seeds: [] }, "127.0.0.1:7946"],
  [{ seeds: ["127.0.0.1:7947", "localhost", "[::1]"] }, "127.0.0.1:7946"],
  [{ seeds: ["[::1]:7947"] }, "[::1]:7946"],
  [{ advertise: "127.0.0.2:7946" }, "127.0.0.2:7946"],
])("without a secret, a node with %j binds %s", (options, bind) => {
  expect(withNetworkDefaults(options).bind).toBe(bind);
  expect(warnings).toEqual([[expect.stringContaining(bind), WARNING]]);
});

test.each(PERMISSIONS)("with %j, a node without an address listens on the network", (options) => {
  expect(withNetworkDefaults(options).bind).toMatch(/^(?:0\.0\.0\.0|\[::\]):7946$/u);
});

test("a function may return seeds on the network, so it needs a secret", () => {
  expect(() => createGossip({ seeds: () => [] })).toThrow(expect.objectContaining(REFUSAL));
});

test("simulated nodes need no secret", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(() => cluster.launch({ name: "simulated", bind: "0.0.0.0:7946" }));
  await cluster.run(() => cluster.createGossip({ name: "gossip", seeds: ["simulated"] }).start());
  expect(warnings).toEqual([]);
});
