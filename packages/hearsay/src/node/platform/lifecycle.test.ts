/**
 * Start and stop in any order and at any moment: nothing stays open, and every caller gets a
 * result.
 */
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode, NodeOptions } from "../../entry/index.ts";

const code = async (promise: Promise<unknown>): Promise<unknown> => {
  return promise.then(
    () => "fulfilled",
    (error: { code?: string }) => error.code,
  );
};

/** Sockets of this process that wait for others. */
function listening(): string[] {
  return process
    .getActiveResourcesInfo()
    .filter((kind) => /^(UDPWRAP|TCPSERVERWRAP)$/iu.test(kind));
}

/** The system reports a closed socket some turns later. */
async function allClosed(): Promise<void> {
  await expect.poll(listening).toEqual([]);
}

function make(options: Partial<NodeOptions> = {}): HearsayNode {
  return createNode({ name: "n", ...LOOPBACK, ...options });
}

test.each([0, 1, 2, 3, 5, 8, 20])(
  "stopped %i turns after start() was called, a node leaves no socket open",
  async (turns) => {
    const node = make();
    const started = code(node.start());
    for (let i = 0; i < turns; i++) await setImmediate();
    await node.stop();
    await allClosed();
    expect(["fulfilled", "ERR_STATE"]).toContain(await started);
    expect(await code(node.start())).toBe("ERR_STATE");
    await allClosed();
  },
);

describe("a node", () => {
  test("that was stopped first does not start, and one that starts does not start again", async () => {
    const first = make();
    await first.stop();
    expect(await code(first.start())).toBe("ERR_STATE");
    const second = make();
    const started = second.start();
    expect(await code(second.start())).toBe("ERR_STATE");
    await started;
    await Promise.all([second.stop(), second.stop()]);
    await allClosed();
  });

  test("whose start fails has closed what it opened, and ends whoever reads its events", async () => {
    const taken = make();
    await taken.start();
    const node = make({ bind: taken.address });
    const events = node.events();
    expect(await code(node.start())).toBe("ERR_ADDRESS_IN_USE");
    expect(await events.next()).toEqual({ done: true, value: undefined });
    await node.stop();
    await taken.stop();
    await allClosed();
  });
});

describe("createNode refuses", () => {
  test.each<[string, object, string]>([
    ["a misspelt option", { seed: ["a"] }, "seed: there is no such option; did you mean seeds?"],
    ["one of another group", { probeIntervalMs: 5 }, "probeIntervalMs: there is no such option"],
    ["one in a group", { maps: { snapshot: "d" } }, "did you mean snapshots?"],
    ["one of membership", { membership: { gossipInterval: 5 } }, "did you mean gossipIntervalMs?"],
    ["a key in the wrong place", { encryption: { key: "c2VjcmV0" } }, "did you mean keys?"],
    ["packets that are too small", { composition: { packetBytes: 1 } }, "packetBytes: expected"],
    [
      "packets that leave no room beside a label",
      { composition: { packetBytes: 256 }, label: "x".repeat(200) },
      "expected a whole number",
    ],
    [
      "links of topics that cannot be",
      { topics: { randomLinks: { spareLinks: -1 } } },
      "spareLinks",
    ],
    ["a name for an address", { bind: "localhost:7946" }, "bind: expected ip:port"],
    ["to tell a wildcard", { advertise: "0.0.0.0:7946" }, "advertise: expected an IP address that"],
    ["a transport that is none", { transport: {} }, "transport: expected an object with a method"],
  ])("%s", (_, options, message) => {
    expect(() => make(options)).toThrow(
      expect.objectContaining({ code: "ERR_OPTION", message: expect.stringContaining(message) }),
    );
    expect(() => make(options)).not.toThrow(expect.stringContaining("c2VjcmV0"));
  });

  test("nothing that is undefined: that is an option left out", () => {
    const membership = { probeIntervalMs: undefined } as never;
    expect(() => make({ seeds: undefined, membership } as never)).not.toThrow();
  });
});

test("events.once of Node.js waits for an event of a node, and can give up", async () => {
  await using node = make();
  const ready = once(node, "ready");
  await node.start();
  expect(await ready).toEqual([{ type: "ready", by: "first" }]);
  const signal = AbortSignal.timeout(5);
  const never = once(node, "conflict", { signal });
  await expect(never).rejects.toMatchObject({ name: "AbortError" });
});

test("after unref(), a node keeps the process alive only while it closes at `beforeExit`", async () => {
  const node = make();
  onTestFinished(() => node.stop());
  await node.start();
  const [sockets, timers] = [listening().length, referencedTimers()];
  const listeners = process.listeners("beforeExit");
  node.unref();
  expect(listening()).toHaveLength(sockets - 2);
  const otherTimers = referencedTimers();
  expect(otherTimers).toBeLessThan(timers);
  process.listeners("beforeExit").at(-1)?.(0);
  expect(referencedTimers()).toBe(otherTimers + 1);
  await expect.poll(() => process.listeners("beforeExit")).toEqual(listeners);
  await expect(node.ping("n")).rejects.toThrow("stopped by the automatic shutdown");
});

function referencedTimers(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
}
