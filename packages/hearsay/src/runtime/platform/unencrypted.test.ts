/** The sockets are in memory: no test listens beyond loopback. */
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";
import { VirtualCluster } from "../../entry/sim.ts";
import { HearsayNode } from "../../node/node.ts";
import { MemoryNetwork } from "../host/memory-network.ts";
import { resolveNodeOptions } from "../../node/options/resolve-options.ts";
import type { NodeOptions } from "../../node/options/node-options.ts";
import { nodePorts } from "../../node/platform/node-ports.ts";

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
] as const)("an unencrypted node on %s warns once, without the secret", async (bind, options) => {
  await run(bind, options);
  expect(warnings).toEqual([[expect.stringContaining(`"login" listens on ${bind}`), CODE]]);
  expect(warnings[0]?.[0]).toContain("the option `secret`");
  expect(JSON.stringify(warnings)).not.toContain(SECRET);
});

test("a node that does not use its keys is told so", async () => {
  await run("192.0.2.1:7946", {
    encryption: { keys: [new Uint8Array(16)], verifyOutgoing: false },
  });
  expect(warnings).toEqual([[expect.stringContaining("Remove `verifyOutgoing: false`"), CODE]]);
});

describe.each<[string, (options: Pick<NodeOptions, "name" | "transport" | "secret">) => unknown]>([
  ["createNode", createNode],
  ["createGossip", createGossip],
])("without a variable, %s", (_, create) => {
  async function troublesOf(
    bind: string,
    options: { secret?: string | false },
  ): Promise<unknown[]> {
    vi.stubEnv("HEARSAY_SECRET", undefined);
    const transport = new MemoryNetwork({ defer: queueMicrotask }).transport(bind);
    const troubles: unknown[] = [];
    const node = create({ name: "a", transport, ...options }) as HearsayNode;
    node.on("trouble", (event) => void troubles.push(event));
    await node.start();
    await node.stop();
    return troubles;
  }

  test("gives one warning beyond loopback, and no trouble event", async () => {
    expect(await troublesOf("0.0.0.0:7946", {})).toEqual([]);
    const message = expect.stringMatching(/"a" listens on 0.0.0.0:7946 .*`secret: false`/u);
    expect(warnings).toEqual([[message, { ...CODE, code: "HEARSAY_UNENCRYPTED" }]]);
  });

  test("is quiet with secret: false, with a secret, on loopback and in memory", async () => {
    await troublesOf("0.0.0.0:7946", { secret: false });
    await troublesOf("0.0.0.0:7946", { secret: SECRET });
    await troublesOf("127.0.0.1:7946", {});
    await troublesOf("203.0.113.77:7946", {});
    expect(warnings).toEqual([]);
  });
});

test("the agent's HEARSAY_SECRET=false is no unused secret", async () => {
  vi.stubEnv("HEARSAY_SECRET", "false");
  await run("0.0.0.0:7946", { secret: false });
  expect(warnings).toEqual([]);
});

test("a secret in a file counts too", async () => {
  vi.stubEnv("HEARSAY_SECRET", undefined);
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
  await cluster.run(() => cluster.createGossip({ name: "gossip" }).start());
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
