import { getEventListeners } from "node:events";
import { expect, test, vi } from "vitest";
import type { Instant } from "./time.ts";
import { Latch, Waiters, waitFor, within } from "./waiting.ts";
import type { PendingWait, Waiter } from "./waiting.ts";

function setUp(onTimeout = () => "late") {
  const timers = new Set<() => void>();
  const wake = (_: Instant, callback: () => void) => {
    timers.add(callback);
    return () => void timers.delete(callback);
  };
  const controller = new AbortController();
  const deadline = { clock: { wake }, at: 5 as Instant, onTimeout };
  const fire = () => [...timers].forEach((callback) => callback());
  return { timers, controller, fire, options: { signal: controller.signal, deadline } };
}

test.each(["value", "error", "aborted", "late"])(
  "a wait leaves nothing behind: %s",
  async (end) => {
    const { timers, controller, fire, options } = setUp();
    const cleanUp = vi.fn<() => void>();
    let waiter!: Waiter<string>;
    const waiting = waitFor<string>((given) => ((waiter = given), cleanUp), options);
    if (end === "value") waiter.resolve(end);
    else if (end === "error") waiter.reject(end);
    else if (end === "aborted") controller.abort(end);
    else fire();
    waiter.resolve("second");
    expect(await waiting.catch((error) => error)).toBe(end);
    expect(cleanUp).toHaveBeenCalledOnce();
    expect([timers.size, getEventListeners(controller.signal, "abort")]).toEqual([0, []]);
  },
);

test("a new deadline replaces the old deadline, but sets no timer after the wait", async () => {
  const { timers, fire, options } = setUp();
  const moved = { ...options.deadline, onTimeout: () => "moved" };
  let wait!: PendingWait<string>;
  const waiting = waitFor<string>((given) => void (wait = given), options);
  wait.setDeadline(moved);
  expect(timers.size).toBe(1);
  fire();
  expect(await waiting).toBe("moved");
  wait.setDeadline(moved);
  expect(timers.size).toBe(0);
});

test("a wait that ends while it starts is cleaned up", async () => {
  const cleanUp = vi.fn<() => void>();
  await waitFor<void>(({ resolve }) => (resolve(), cleanUp));
  expect(cleanUp).toHaveBeenCalledOnce();
});

test("an aborted signal starts nothing", async () => {
  const start = vi.fn<() => void>();
  await expect(waitFor(start, { signal: AbortSignal.abort("no") })).rejects.toBe("no");
  expect(start).not.toHaveBeenCalled();
});

test("a timeout rejects with what onTimeout throws", async () => {
  const { fire, options } = setUp(() => {
    throw new Error("too late");
  });
  const waiting = within(new Promise<string>(() => {}), options);
  fire();
  await expect(waiting).rejects.toThrow("too late");
});

test("an aborted waiter is forgotten, and the others get the value", async () => {
  const { controller, options } = setUp();
  const waiters = new Waiters<string>();
  const [aborted, other] = [waiters.wait(options), waiters.wait()];
  controller.abort("no");
  expect(waiters.size).toBe(1);
  waiters.resolve("yes");
  await expect(aborted).rejects.toBe("no");
  expect([await other, waiters.size]).toEqual(["yes", 0]);
});

test("a latch keeps its first outcome", async () => {
  const latch = new Latch();
  const early = latch.wait();
  latch.reject("closed");
  latch.resolve();
  await expect(early).rejects.toBe("closed");
  await expect(latch.wait()).rejects.toBe("closed");
});
