/** The sockets are in memory: no test listens beyond loopback. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createNode } from "../entry/index.ts";
import { VirtualCluster } from "../entry/sim.ts";
import { HearsayNode, MemoryNetwork, resolveNodeOptions } from "../api/index.ts";
import type { NodeOptions } from "../api/index.ts";
import { nodePorts } from "./ports.ts";

const SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
const CODE = { type: "HearsayWarning", code: "HEARSAY_SECRET_UNUSED" };

let warnings: unknown[][];

beforeEach(() => {
  warnings = [];
  vi.stubEnv("HEARSAY_SECRET", SECRET);
  vi.stubEnv("HEARSAY_SECRET_FILE", undefined);
  vi.spyOn(process, "emitWarning").mockImplementation((...args) => void warnings.push(args));
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

async function run(bind: string, options: Partial<NodeOptions> = {}): Promise<void> {
  const transport = () => new MemoryNetwork({ defer: queueMicrotask }).transport(bind);
  const resolved = resolveNodeOptions({ name: "login", bind, ...options });
  const node = new HearsayNode(resolved, { ...nodePorts(), transport });
  await node.start();
  await node.stop();
}

test.each([
  ["0.0.0.0:7946", {}],
  ["[::]:7946", {}],
  ["192.0.2.1:7946", {}],
  ["192.0.2.1:7946", { secret: false }],
  ["192.0.2.1:7946", { encryption: { keys: [new Uint8Array(16)], verifyOutgoing: false } }],
] as const)("an unencrypted node on %s warns once, without the secret", async (bind, options) => {
  await run(bind, options);
  expect(warnings).toEqual([[expect.stringContaining(`"login" listens on ${bind}`), CODE]]);
  expect(warnings[0]?.[0]).toContain("the option `secret`");
  expect(JSON.stringify(warnings)).not.toContain(SECRET);
});

test("a secret in a file counts too, and without a variable there is no warning", async () => {
  vi.stubEnv("HEARSAY_SECRET", undefined);
  await run("192.0.2.1:7946");
  expect(warnings).toEqual([]);
  vi.stubEnv("HEARSAY_SECRET_FILE", "secret.txt");
  await run("192.0.2.1:7946");
  expect(warnings).toEqual([[expect.stringContaining("HEARSAY_SECRET_FILE is set"), CODE]]);
});

test("loopback, encrypted and simulated nodes do not warn", async () => {
  await run("127.0.0.1:7946");
  await run("[::1]:7946");
  await run("0.0.0.0:7946", { secret: SECRET });
  await run("0.0.0.0:7946", { encryption: { keys: [new Uint8Array(16)] } });
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(() => cluster.launch({ name: "simulated" }));
  expect(warnings).toEqual([]);
});

test.each([
  ["0.0.0.0:7946", 1],
  ["203.0.113.77:7946", 0],
])("the program's transport at %s causes %i warnings", async (address, count) => {
  const transport = new MemoryNetwork({ defer: queueMicrotask }).transport(address);
  const node = createNode({ name: "a", transport });
  await node.start();
  await node.stop();
  expect(warnings).toHaveLength(count);
});
