import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { MAX_QUEUED_TICKS, MAX_TICKS_IN_FLIGHT, TickTurns } from "./tick-turns.ts";

/** All turns are taken, until a function of `finishers` is called. */
function setUp() {
  const [clock, turns] = [new SteppedClock(), new TickTurns()];
  const watchers = new Set<() => void>();
  const log: string[] = [];
  const group = {
    name: "r",
    watch: (watcher: () => void) => (watchers.add(watcher), () => watchers.delete(watcher)),
    addPendingTick: () => () => {},
    skipped: { add: (name: string, why: string) => log.push(`${name} is ${why}`) },
  };
  const run = (name: string, decide: () => Promise<boolean>, options = {}) =>
    turns.run(group as never, { name, ttlMs: 1000, askedAt: clock.now() }, clock, options, decide);
  const finishers: (() => void)[] = [];
  for (let i = 0; i < MAX_TICKS_IN_FLIGHT; i++)
    void run("busy", () => new Promise((end) => finishers.push(() => end(true))));
  const once = (name: string, options = {}) =>
    run(name, async () => log.push(`${name} is claimed`) > 0, options);
  return { clock, group, watchers, log, finishers, once };
}

test("queued calls get a free turn in order, except those that were aborted", async () => {
  const { log, finishers, once } = setUp();
  const controller = new AbortController();
  const calls = [once("a"), once("b", { signal: controller.signal }).catch(String), once("c")];
  controller.abort("aborted");
  expect(log).toEqual([]);
  finishers[0]?.();
  expect(await Promise.all(calls)).toEqual([true, "aborted", true]);
  expect(await once("d")).toBe(true);
  expect(log).toEqual(["a is claimed", "c is claimed", "d is claimed"]);
});

test("the time in the queue counts toward ttlMs, and a timeout is reported", async () => {
  const { clock, log, once } = setUp();
  const call = clock.timed(once("a"));
  await clock.advance(2000);
  expect([await call, log]).toEqual([[1000, false], ["a is late"]]);
});

test("a turn that comes after ttlMs, but before the timer, goes to the next call", async () => {
  const { clock, log, finishers, once } = setUp();
  const overdue = once("a");
  const afterPause = clock.now() + 5000;
  Object.assign(clock, { now: () => afterPause });
  const fresh = once("b");
  finishers[0]?.();
  expect([await overdue, await fresh, log]).toEqual([false, true, ["a is late", "b is claimed"]]);
});

test("a queued call is false when its ring closes", async () => {
  const { group, watchers, log, once } = setUp();
  const queued = once("a");
  Object.assign(group, { isClosed: true });
  for (const watcher of watchers) watcher();
  expect([await queued, await once("b"), log, watchers.size]).toEqual([false, false, [], 0]);
});

test("a full queue refuses further calls", async () => {
  const { clock, once } = setUp();
  Object.assign(clock, { wake: () => () => {} });
  for (let i = 0; i < MAX_QUEUED_TICKS; i++) void once("queued");
  await expect(once("a")).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
});
