import { expect, onTestFinished, test, vi } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createNode } from "../../entry/index.ts";

test("nodes work under fake timers and after them, and set no fake timer", async () => {
  const [a, b] = [createNode({ ...LOOPBACK, name: "a" }), createNode({ ...LOOPBACK, name: "b" })];
  onTestFinished(async () => {
    vi.useRealTimers();
    await Promise.all([a.stop(), b.stop()]);
  });
  const use = async (key: string): Promise<void> => {
    expect(await a.requestTo("b", "echo", key)).toBe(key);
    const expired = new Promise((resolve) =>
      a.map("m").watch(({ type }) => type === "delete" && resolve(type)),
    );
    await a.map("m").set(key, 1, { ttlMs: 20 });
    await expired;
  };
  await a.start();

  vi.useFakeTimers({ now: 0 });
  b.handle("echo", (value) => value);
  await b.start();
  await b.join(a.address);
  await a.join(b.address);
  await a.map("m").set("kept", 1, { ttlMs: 3_600_000 });
  vi.advanceTimersByTime(7_200_000);
  await use("during");
  expect(vi.getTimerCount()).toBe(0);

  vi.useRealTimers();
  await use("after");
  expect([...a.map("m").keys()]).toEqual(["kept"]);
});
