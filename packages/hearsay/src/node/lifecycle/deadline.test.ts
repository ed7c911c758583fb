import { expect, test } from "vitest";
import { SteppedClock } from "../test/stepped-clock.ts";
import { Deadline } from "./deadline.ts";
import { ShutdownRun } from "./shutdown-run.ts";

const NEVER_SETTLES = new Promise<void>(() => {});

function setUp() {
  const clock = new SteppedClock();
  const deadline = new Deadline(clock);
  return { clock, deadline, run: new ShutdownRun("leave", deadline) };
}

test.for([
  [Infinity, 1100],
  [500, 500],
  [2000, 1100],
] as const)(
  "an earlier wait of %d ms ends at its own limit or at that of the first close",
  async ([ownMs, end]) => {
    const { clock, deadline } = setUp();
    const limit = deadline.limit("sockets", ownMs);
    const wait = clock.timed(deadline.wait(NEVER_SETTLES, limit));
    await clock.advance(100);
    deadline.set(1000);
    deadline.set(1);
    expect(deadline.leftMs(limit)).toBe(end - 100);
    await clock.advance(5000);
    expect([await wait, deadline.leftMs(limit)]).toEqual([[end, false], 0]);
  },
);

test("an interruption rejects all present waits, and no later wait", async () => {
  const { deadline } = setUp();
  const [limit, reason] = [deadline.limit("work"), new Error("stopped")];
  const waits = [deadline.wait(NEVER_SETTLES, limit), deadline.wait(NEVER_SETTLES, limit)];
  deadline.interrupt(reason);
  waits.push(deadline.wait(Promise.resolve(), limit));
  expect(await Promise.allSettled(waits)).toMatchObject([{ reason }, { reason }, { value: true }]);
});

test.for([
  ["call close()", undefined],
  ["Check that the other members are reachable", 2002],
  ["raise closeTimeoutMs", 2000],
] as const)(
  "the advice after a timeout depends on the limit that applied: %s",
  async ([advice, ms]) => {
    const { clock, deadline, run } = setUp();
    await clock.advance(5000);
    if (ms !== undefined) deadline.set(ms);
    void run.wait(NEVER_SETTLES, deadline.limit("sockets", 1000), "an answer");
    await clock.advance(1000);
    expect(run.trouble).toMatchObject({
      code: "ERR_TIMEOUT",
      received: ["an answer"],
      message: expect.stringContaining(advice),
    });
  },
);

test.for([
  [20, "#19. "],
  [22, "#19, and 2 more. "],
] as const)("a report of %d items names at most 20, each once", ([length, end]) => {
  const { run } = setUp();
  const names = Array.from({ length }, (_, i) => `#${i}`);
  run.timedOut([...names, ...names]);
  expect(run.trouble).toMatchObject({ received: names, message: expect.stringContaining(end) });
});

test("a wait reads the input that has arrived before it gives up", async () => {
  const { clock, deadline } = setUp();
  const input = new Promise<void>((resolve) => clock.after(5, () => clock.after(5, resolve)));
  const wait = deadline.wait(input, deadline.limit("work", 10));
  await clock.advance(10);
  expect(await wait).toBe(true);
});

test.for([
  ["program", /for x\. Finish long work sooner.*without await$/u],
  ["members", /for x\. Check that the other members are reachable(?!.*(?:long work|await))/u],
  ["machine", /for x\. Check the disk/u],
] as const)("the advice after a timeout fits what was awaited: %s", async ([awaited, advice]) => {
  const { clock, deadline, run } = setUp();
  deadline.set(2000);
  await clock.advance(2000);
  run.timedOut(["x"], awaited);
  expect(run.trouble?.message).toMatch(advice);
});
