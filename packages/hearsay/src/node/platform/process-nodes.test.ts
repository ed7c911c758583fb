/** The nodes of a process that choose their own options, on loopback. */
import { mkdtempSync, rmSync } from "node:fs";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import * as entry from "../../entry/index.ts";
import { DEFAULT_PORT } from "../../runtime/options/network-options.ts";
import type { HearsayNode } from "../node.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { addressPort } from "../../core/kernel/index.ts";
import { nodePorts } from "./node-ports.ts";
import { newNode } from "./process-nodes.ts";
import { followFakeTime } from "./test/fake-time.ts";

let top: string;
let nodes: HearsayNode[];
let warnings: unknown[][];

beforeEach(() => {
  [top, nodes, warnings] = [mkdtempSync(join(tmpdir(), "hearsay-process-")), [], []];
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, top);
  vi.stubEnv("HEARSAY_DISCOVERY", "local");
  vi.stubEnv("HEARSAY_BIND", undefined);
  vi.stubGlobal(Symbol.for("hearsay.node"), undefined);
  vi.spyOn(process, "emitWarning").mockImplementation((...args) => void warnings.push(args));
});

afterEach(async () => {
  vi.useRealTimers();
  await Promise.all(nodes.map((node) => node.stop()));
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  rmSync(top, { recursive: true });
});

function kept(node: HearsayNode): HearsayNode {
  nodes.push(node);
  return node;
}

test("sharedNode starts one node, and a new one after its end", async () => {
  const node = kept(entry.sharedNode());
  expect(await node.ready()).toBe("first");
  expect(node.address).toMatch(/^127\.0\.0\.1:/u);
  expect(entry.sharedNode()).toBe(node);
  await node.close();
  expect(kept(entry.sharedNode())).not.toBe(node);
});

test("sharedNode takes its options once, and refuses other options later", async () => {
  const node = kept(entry.sharedNode({ tags: { role: "web" }, admit: () => true }));
  await node.ready();
  expect(node.local.tags.get("role")).toBe("web");
  expect(entry.sharedNode()).toBe(node);
  expect(entry.sharedNode({ admit: () => true, tags: { role: "web" } })).toBe(node);
  expect(() => entry.sharedNode({ tags: { role: "db" } })).toThrow(/exists with other options/u);
  expect(() => entry.sharedNode("web" as never)).toThrow(/options/u);
});

test("a shared node that is closed while it starts leaves no unhandled rejection", async () => {
  const node = entry.sharedNode();
  const ready = node.ready().catch((error: unknown) => error);
  await node.close();
  expect(await ready).toMatchObject({ code: "ERR_STATE" });
});

test("the program's first node is the default node, with one warning if it is never started", () => {
  followFakeTime();
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  const [first] = [
    kept(entry.createNode({ name: "a", discovery: "auto" })),
    kept(entry.createNode()),
  ];
  expect(entry.sharedNode()).toBe(first);
  vi.advanceTimersByTime(4999);
  expect(warnings).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(warnings).toEqual([
    [
      expect.stringContaining("called sharedNode(), but has not started the node a"),
      { type: "HearsayWarning", code: "ERR_STATE" },
    ],
  ]);
});

test.each([
  ["single", (node: HearsayNode) => node.single("report", () => {})],
  ["map", (node: HearsayNode) => node.map("flags")],
  ["ready", (node: HearsayNode) => node.ready().catch(() => {})],
])("%s() without start() causes one warning after 5 s", (method, use) => {
  vi.stubEnv("HEARSAY_DISCOVERY", undefined);
  followFakeTime();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const node = kept(entry.createNode({ ...LOOPBACK, name: "a" }));
  vi.advanceTimersByTime(60_000);
  void use(node);
  node.topic("news");
  vi.advanceTimersByTime(4999);
  expect(warnings).toEqual([]);
  vi.advanceTimersByTime(60_000);
  expect(warnings.map(([message]) => message)).toEqual([
    expect.stringMatching(new RegExp(`called ${method}\\(\\).*Call start\\(\\)`, "u")),
  ]);
});

test("a process that would exit earlier is warned at once, unless the node was started or stopped", async () => {
  vi.stubEnv("HEARSAY_DISCOVERY", undefined);
  const before = process.listeners("beforeExit");
  const [started, stopped] = ["a", "b", "c"].map((name) => {
    const node = kept(entry.createNode({ ...LOOPBACK, name }));
    node.on("join", () => {});
    return node;
  });
  await Promise.all([started?.start(), stopped?.stop()]);
  for (const listener of process.listeners("beforeExit")) {
    if (!before.includes(listener)) listener(0);
  }
  expect(warnings.map(([message]) => message)).toEqual([expect.stringContaining("the node c,")]);
  expect(process.listeners("beforeExit")).toEqual(before);
});

test("under Jest, a node that a test file leaves open is stopped after the file's own hooks", async () => {
  const listeners: ((event: { name: string }) => unknown)[] = [];
  vi.stubGlobal(Symbol.for("EVENT_HANDLERS"), listeners);
  vi.stubEnv("JEST_WORKER_ID", "1");
  const node = kept(entry.createNode({ ...LOOPBACK, name: "a" }));
  await node.start();
  const emit = (name: string) => Promise.all(listeners.map((listener) => listener({ name })));
  await emit("run_describe_finish");
  expect(node.members()).toHaveLength(1);
  await emit("teardown");
  expect(node.members()).toEqual([]);
});

test.each([
  ["sharedNode", entry.sharedNode],
  ["createNode", entry.createNode],
] as const)(
  "without Vitest's isolation, %s() warns once of a default node that an earlier file left open",
  async (_, call) => {
    const worker = Reflect.get(globalThis, "__vitest_worker__") as { filepath: string };
    const { filepath } = worker;
    expect(filepath).toMatch(/process-nodes\.test\.ts$/u);
    onTestFinished(() => void (worker.filepath = filepath));
    await entry.createNode().stop();
    worker.filepath = "a.test.ts";
    kept(entry.sharedNode());
    kept(call());
    expect(warnings).toEqual([]);
    worker.filepath = "b.test.ts";
    kept(call());
    kept(call());
    expect(warnings).toEqual([
      [
        expect.stringMatching(/a\.test\.ts has left the default node open.* b\.test\.ts gets/u),
        { type: "HearsayWarning", code: "ERR_STATE" },
      ],
    ]);
  },
);

test("a trouble of a node with discovery is a warning of the process if nothing listens", async () => {
  const discovery = { name: "a list", find: () => Promise.reject(new Error("it is gone")) };
  await kept(entry.createNode({ ...LOOPBACK, discovery })).start();
  await expect
    .poll(() => warnings[0])
    .toEqual([
      expect.stringContaining("discovery by a list has failed: it is gone"),
      { type: "HearsayWarning", code: "ERR_DISCOVERY" },
    ]);
});

test("a node that has not asked for a port takes a free one if the usual one is in use", async () => {
  const first = kept(entry.createNode({ ...LOOPBACK, name: "first", secret: false }));
  await first.start();
  // The machine has only loopback, and the first node's port stands for the default port.
  vi.spyOn(os, "networkInterfaces").mockReturnValue({});
  const ports = nodePorts();
  const tried: number[] = [];
  const transport: Ports["transport"] = (_host, port, tcpOnly) => {
    tried.push(port);
    const actual = port === DEFAULT_PORT ? addressPort(first.address) : port;
    return ports.transport("127.0.0.1", actual, tcpOnly);
  };
  const { preset, membership } = LOOPBACK;
  const options = { name: "second", discovery: [first.address], preset, membership };
  const second = kept(newNode({ ...options, secret: false }, { ...ports, transport }));
  await second.start();
  expect(tried).toEqual([DEFAULT_PORT, 0]);
  const received: string[] = [];
  first.on("message", ({ from }) => received.push(from));
  await second.join(first.address);
  await second.send("first", Uint8Array.of(1));
  await expect.poll(() => received).toEqual(["second"]);
});
