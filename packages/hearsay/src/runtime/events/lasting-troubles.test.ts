import * as fc from "fast-check";
import { expect, test } from "vitest";
import { HearsayError } from "../../core/kernel/index.ts";
import { SteppedClock } from "../../node/test/stepped-clock.ts";
import { causeOf, LastingTroubles } from "./lasting-troubles.ts";

function setUp() {
  const clock = new SteppedClock();
  const reports: HearsayError[] = [];
  const recovered = new Set<string>();
  const troubles = new LastingTroubles(clock, (error) => reports.push(error));
  const fail = (names: Iterable<string>, cause = "EIO"): void => {
    for (const name of names) {
      const error = new HearsayError("ERR_SNAPSHOT", cause, { cause, received: "why" });
      troubles.add(error, { kind: "maps", name, cause, persists: () => !recovered.has(name) });
    }
  };
  const after = async (ms: number): Promise<string[]> => {
    await clock.advance(ms);
    return reports.splice(0).map(({ message }) => message);
  };
  return { clock, reports, recovered, troubles, fail, after };
}

test("one report names the first five and their number, and keeps the fields", async () => {
  const { clock, reports, fail } = setUp();
  fail("abcdefgg");
  await clock.advance(1000);
  const message = "EIO. This affects 7 maps: a, b, c, d, e and 2 more";
  expect(reports).toMatchObject([{ code: "ERR_SNAPSHOT", cause: "EIO", received: "why", message }]);
});

test("a reminder comes after a minute, and names only what is new or persists", async () => {
  const { recovered, fail, after } = setUp();
  fail("a");
  expect(await after(1000)).toEqual(["EIO"]);
  fail("abc");
  recovered.add("a");
  expect(await after(59_999)).toEqual([]);
  expect(await after(1)).toEqual(["EIO. This affects 2 maps: b, c"]);
  fail("b");
  recovered.add("b");
  expect(await after(60_000)).toEqual([]);
  fail("a");
  expect(await after(1000), "a new outage, however short").toEqual(["EIO"]);
});

test("a delayed report of an episode that has ended gives its age", async () => {
  const { recovered, fail, after } = setUp();
  fail("a");
  await after(21_000);
  fail("b");
  recovered.add("b");
  expect(await after(40_000)).toEqual(["EIO. This was 40 s ago"]);
});

test("an earlier report does not hide or delay a different cause", async () => {
  const { fail, after } = setUp();
  fail("a");
  await after(2000);
  fail("a", "ENOSPC");
  expect(await after(1000)).toEqual(["ENOSPC"]);
});

test("causes beyond the limit share one report", async () => {
  const { fail, after } = setUp();
  for (let i = 0; i < 100; i++) fail([`${i}`], `cause ${i}`);
  const reports = await after(1000);
  expect([reports.length, reports.at(-1)]).toEqual([65, expect.stringContaining("36 maps")]);
});

test("a shutdown reports what is pending, and nothing that was reported and has recovered", async () => {
  const { troubles, recovered, fail, after } = setUp();
  fail("ab");
  await after(1000);
  fail("ab");
  recovered.add("b");
  fail("a", "ENOSPC");
  troubles.end();
  expect([await after(0), await after(120_000)]).toEqual([["EIO", "ENOSPC"], []]);
});

test("each episode appears in some report, at the latest in the shutdown", async () => {
  const step = fc.record({
    name: fc.constantFrom("a", "b", "c"),
    cause: fc.constantFrom("EIO", "ENOSPC"),
    fails: fc.boolean(),
    thenMs: fc.constantFrom(0, 400, 1000, 20_000, 60_000),
  });
  const property = fc.property(fc.array(step, { maxLength: 30, size: "max" }), async (steps) => {
    const clock = new SteppedClock();
    const current = new Map<string, object>();
    const unreported = new Map<string, number>();
    const reportedAt = new Map<unknown, number>();
    let isEnded = false;
    const troubles = new LastingTroubles(clock, ({ message, cause }) => {
      const sinceMs = clock.now() - (reportedAt.get(cause) ?? -Infinity);
      if (!isEnded) expect(sinceMs).toBeGreaterThanOrEqual(60_000);
      reportedAt.set(cause, clock.now());
      for (const [name] of message.matchAll(/\b[abc]\b/gu)) unreported.delete(`${name} ${cause}`);
    });
    for (const { name, cause, fails, thenMs } of steps) {
      const key = `${name} ${cause}`;
      if (fails) {
        if (!current.has(key) && !unreported.has(key)) unreported.set(key, clock.now());
        const episode = current.get(key) ?? {};
        current.set(key, episode);
        const persists = (): boolean => current.get(key) === episode;
        const error = new HearsayError("ERR_SNAPSHOT", name, { cause });
        troubles.add(error, { kind: "maps", name, cause, persists });
      } else current.delete(key);
      await clock.advance(thenMs);
      for (const since of unreported.values()) expect(clock.now() - since).toBeLessThan(60_000);
    }
    isEnded = true;
    troubles.end();
    expect([...unreported.keys()]).toEqual([]);
  });
  await fc.assert(property);
});

test.for([
  ["EROFS: read-only, open 'data/a b.1.tmp'", "EROFS: read-only, open 'data/c d.22.tmp'", true],
  ["cannot put a (request 7f3e)", "cannot put b (request 90ab-c1)", true],
  ["EROFS: read-only, open 'data/a'", "ENOSPC: no space, open 'data/b'", false],
  ["status 403", "status 500", false],
] as const)("%s and %s have one cause: %s", ([first, second, isSame]) => {
  expect(causeOf(new Error(first), "a") === causeOf(new Error(second), "b")).toBe(isSame);
});
