import { describe, expect, test } from "vitest";
import { NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { MEMBERSHIP_PRESETS } from "../config.ts";
import type { Member } from "../members/member.ts";
import { memberNamed } from "../test/members.ts";
import { MAX_LAST_CALLS, Suspicions } from "./suspicion.ts";
import type { SuspicionConfig } from "./suspicion.ts";

const at = (ms: number) => ms as Instant;

function suspicionsOf(options: Partial<SuspicionConfig> = {}) {
  // The last call has tests of its own.
  const suspicions = new Suspicions({ ...MEMBERSHIP_PRESETS.lan, lastCall: false, ...options });
  const sleep = () => `sleep until ${suspicions.deadline}`;
  return {
    suspicions,
    confirm: (member: Member, by: string, ms: number) => {
      const worthTelling = suspicions.confirm(member, by, at(ms));
      return `${worthTelling ? "tell, " : ""}${sleep()}`;
    },
    timeout: (ms: number, receivedAt = -Infinity) => {
      const lines: string[] = [];
      suspicions.handleTimeout(at(ms), {
        receivedAt: () => receivedAt,
        drop: (reason) => lines.push(reason),
        lastCall: (member) => lines.push(`call ${member.name}`),
        expired: (member, { startedAt, timeoutMs, by, confirmedBy }) => {
          const all = [by, ...confirmedBy].join(" ");
          lines.push(`${member.name} is dead: ${all} at ${startedAt}, ${timeoutMs} ms`);
        },
      });
      return [...lines, sleep()];
    },
  };
}

describe("without confirmations", () => {
  const fixed = { confirmations: false };

  test("the timeout grows with the cluster, and is told with who began it", () => {
    const { suspicions, timeout } = suspicionsOf(fixed);
    suspicions.start(memberNamed("b"), "a", 5, at(100));
    suspicions.start(memberNamed("c"), "d", 100, at(200));
    expect(timeout(4099)).toEqual(["sleep until 4100"]);
    expect(timeout(4100)).toEqual(["b is dead: a at 100, 4000 ms", "sleep until 8200"]);
    expect(timeout(8200)).toEqual(["c is dead: d at 200, 8000 ms", "sleep until Infinity"]);
  });

  test("what others say changes nothing and is not told on", () => {
    const { suspicions, confirm } = suspicionsOf(fixed);
    const b = memberNamed("b");
    suspicions.start(b, "a", 5, at(0));
    expect(confirm(b, "c", 10)).toBe("sleep until 4000");
  });
});

describe("bytes on a link", () => {
  /** Returns the time of the death, and the number of last calls. */
  function deathOf(lastByteAt: number, lastCall = true): [number, number] {
    const { suspicions, timeout } = suspicionsOf({ confirmations: false, lastCall });
    suspicions.start(memberNamed("b"), "a", 5, at(1000));
    for (let calls = 0; ;) {
      const now = suspicions.deadline;
      const lines = timeout(now, Math.min(now, lastByteAt));
      if (suspicions.size === 0) return [now, calls];
      calls += lines.filter((line) => line === "call b").length;
    }
  }

  test("a suspect stays alive and gets further last calls while its bytes arrive", () => {
    expect(deathOf(7000)).toEqual([11_000, 32]);
  });

  test("bytes that were queued when the suspect crashed do not delay its death", () => {
    expect(deathOf(1000)).toEqual(deathOf(-Infinity));
  });

  test("the variants without last calls ignore links", () => {
    expect(deathOf(7000, false)).toEqual([5000, 0]);
  });

  test("a suspect whose bytes arrive has not ignored its last calls", () => {
    const { suspicions, timeout } = suspicionsOf({ confirmations: false, lastCall: true });
    const b = memberNamed("b");
    suspicions.start(b, "a", 5, at(0));
    while (suspicions.deadline < 4000) timeout(suspicions.deadline);
    expect(suspicions.hasIgnoredCalls(b, -Infinity, at(3950))).toBe(true);
    expect(suspicions.hasIgnoredCalls(b, 3900, at(3950))).toBe(false);
  });
});

describe("with confirmations", () => {
  test("it begins at six times the least and shrinks with each new accuser, as measured on memberlist", () => {
    const { suspicions, confirm, timeout } = suspicionsOf();
    const b = memberNamed("b");
    suspicions.start(b, "a", 10, at(0));
    expect(suspicions.deadline).toBe(24_000);
    expect(confirm(b, "c", 100)).toBe("tell, sleep until 11381");
    expect(confirm(b, "d", 200)).toBe("tell, sleep until 4000");
    expect(timeout(4000)).toEqual(["b is dead: a c d at 0, 4000 ms", "sleep until Infinity"]);
  });

  test("the accuser itself, the same name again and more than are needed count for nothing", () => {
    const { suspicions, confirm } = suspicionsOf();
    const b = memberNamed("b");
    suspicions.start(b, "a", 10, at(0));
    expect(confirm(b, "a", 100)).toBe("sleep until 24000");
    expect(confirm(b, "c", 100)).toBe("tell, sleep until 11381");
    expect(confirm(b, "c", 110)).toBe("sleep until 11381");
    expect(confirm(b, "d", 120)).toBe("tell, sleep until 4000");
    expect(confirm(b, "e", 130)).toBe("sleep until 4000");
    expect(suspicions.of(b)).toMatchObject({ confirmedBy: ["c", "d"], confirmationsNeeded: 2 });
  });

  test("one that comes late shortens the time that runs, and may end it at once", () => {
    const { suspicions, confirm, timeout } = suspicionsOf();
    const b = memberNamed("b");
    suspicions.start(b, "a", 10, at(0));
    expect(confirm(b, "c", 20_000)).toBe("tell, sleep until 20000");
    expect(timeout(20_000)).toEqual(["b is dead: a c at 0, 11381 ms", "sleep until Infinity"]);
  });

  test("are waited for no more once too few members are left to give them", () => {
    const { suspicions, timeout } = suspicionsOf();
    suspicions.start(memberNamed("b"), "a", 10, at(0));
    suspicions.handleFewer(4, at(1000));
    expect(suspicions.deadline).toBe(24_000);
    suspicions.handleFewer(3, at(2000));
    expect(timeout(4000)).toEqual(["b is dead: a at 0, 4000 ms", "sleep until Infinity"]);
  });

  test("a cluster too small for them, or a multiplier that asks for none, has the least time at once", () => {
    for (const [known, suspicionMult] of [
      [3, 4],
      [100, 2],
    ] as const) {
      const { suspicions } = suspicionsOf({ suspicionMult });
      const b = memberNamed("b");
      suspicions.start(b, "a", known, at(0));
      expect(suspicions.of(b)).toMatchObject({ confirmationsNeeded: 0 });
      expect(suspicions.deadline).toBe(4000);
    }
  });

  test("nobody is confirmed who is not suspected", () => {
    const { confirm } = suspicionsOf();
    expect(confirm(memberNamed("b"), "c", 10)).toBe("sleep until Infinity");
  });
});

test("without suspicion, whoever is suspected is dead at once", () => {
  const { suspicions, timeout } = suspicionsOf({ suspicion: false });
  suspicions.start(memberNamed("b"), "a", 100, at(7));
  expect(timeout(7)).toEqual(["b is dead: a at 7, 0 ms", "sleep until Infinity"]);
});

test("a cancelled suspicion never expires", () => {
  const { suspicions, timeout } = suspicionsOf();
  const b = memberNamed("b");
  suspicions.start(b, "a", 5, at(0));
  expect(suspicions.has(b)).toBe(true);
  suspicions.cancel(b);
  expect(suspicions.has(b)).toBe(false);
  expect(suspicions.deadline).toBe(NEVER);
  expect(timeout(99_999)).toEqual(["sleep until Infinity"]);
});

describe("the last calls", () => {
  const withCalls = { lastCall: true };
  /** Rings from `from` to `to`, at a call each 100 ms. */
  const called = (timeout: (ms: number) => string[], from: number, to: number): number => {
    let calls = 0;
    for (let ms = from; ms < to; ms += 100) {
      expect(timeout(ms)).toEqual(["call b", `sleep until ${ms + 100}`]);
      calls++;
    }
    return calls;
  };

  test("follow an early call after each minimum timeout, while confirmations are missing", () => {
    const { suspicions, timeout } = suspicionsOf({ lastCall: true });
    suspicions.start(memberNamed("b"), "a", 10, at(0));
    for (const ms of [4000, 8000, 12_000, 16_000]) {
      expect(timeout(ms)).toEqual(["call b", `sleep until ${ms + 4000}`]);
    }
    expect(timeout(20_000)).toEqual(["call b", "sleep until 23000"]);
    expect(called(timeout, 23_000, 24_000)).toBe(10);
    expect(timeout(24_000)[0]).toBe("b is dead: a at 0, 24000 ms");
  });

  test("keep half of their limit when many early calls are due", () => {
    const { suspicions, timeout } = suspicionsOf({ lastCall: true });
    for (let i = 0; i < MAX_LAST_CALLS; i++) suspicions.start(memberNamed("b"), "a", 10, at(0));
    const calls = Array.from({ length: MAX_LAST_CALLS / 2 }, () => "call b");
    expect(timeout(4000)).toEqual([...calls, "sleep until 8000"]);
  });

  test("go out ten times in the last interval", () => {
    const { suspicions, timeout } = suspicionsOf(withCalls);
    suspicions.start(memberNamed("b"), "a", 3, at(0));
    expect(timeout(2999)).toEqual(["sleep until 3000"]);
    expect(called(timeout, 3000, 4000)).toBe(10);
    expect(timeout(4000)).toEqual(["b is dead: a at 0, 4000 ms", "sleep until Infinity"]);
  });

  /** All that comes while so many are suspected at once. */
  const storm = (count: number) => {
    const { suspicions, timeout } = suspicionsOf(withCalls);
    for (let i = 0; i < count; i++) suspicions.start(memberNamed(`m${i}`), "a", 3, at(0));
    const lines: string[] = [];
    while (suspicions.deadline < NEVER) lines.push(...timeout(suspicions.deadline));
    const of = (start: string): string[] => lines.filter((line) => line.startsWith(start));
    expect(lines.filter((line) => line.includes("is dead"))).toHaveLength(count);
    expect(of("tooManyLastCalls")).toHaveLength(10 * count - of("call ").length);
    return { calls: of("call "), suspicions, timeout };
  };

  test("of many suspects share their wake-ups, and every suspicion expires on time", () => {
    const { suspicions, timeout } = suspicionsOf({ confirmations: false, lastCall: true });
    const starts = Array.from({ length: 20 }, (_, i) => 3 * i);
    for (const ms of starts) suspicions.start(memberNamed(`m${ms}`), "a", 5, at(ms));
    const [callTimes, deaths]: [number[], number[]] = [[], []];
    while (suspicions.size > 0) {
      const now = suspicions.deadline;
      for (const line of timeout(now)) {
        if (line.startsWith("call")) callTimes.push(now);
        if (line.includes("is dead")) deaths.push(now);
      }
    }
    expect([callTimes.length, new Set(callTimes).size]).toEqual([200, 10]);
    expect(deaths).toEqual(starts.map((ms) => ms + 4000));
  });

  test("are fewer to each where many are suspected at once, the last among them", () => {
    for (const [count, each] of [
      [51, 10],
      [100, 5],
      [150, 3],
      [300, 1],
      [512, 1],
    ] as const) {
      const { calls } = storm(count);
      expect([count, calls.length]).toEqual([count, each * count]);
      expect(new Set(calls).size).toBe(count);
    }
  });

  test("are limited in each probe interval, and no suspect dies without its final call", () => {
    const { suspicions, timeout } = suspicionsOf(withCalls);
    for (let i = 0; i < 1200; i++) suspicions.start(memberNamed(`m${i}`), "a", 3, at(0));
    const batches: string[] = [];
    for (let now; (now = suspicions.deadline) < NEVER;) {
      const lines = timeout(now);
      const calls = lines.filter((line) => line.startsWith("call ")).length;
      const deaths = lines.filter((line) => line.includes("is dead")).length;
      if (calls + deaths > 0) batches.push(`${now}: ${calls} calls, ${deaths} dead`);
    }
    expect(batches).toEqual([
      `3900: ${MAX_LAST_CALLS} calls, 0 dead`,
      "4000: 0 calls, 512 dead",
      "5000: 512 calls, 0 dead",
      "5100: 0 calls, 512 dead",
      "6100: 176 calls, 0 dead",
      "6200: 0 calls, 176 dead",
    ]);
  });

  test("move with the end, and are not cut off by a confirmation that comes late", () => {
    const { suspicions, confirm, timeout } = suspicionsOf(withCalls);
    const b = memberNamed("b");
    suspicions.start(b, "a", 10, at(0));
    timeout(4000);
    expect(timeout(8000)).toEqual(["call b", "sleep until 12000"]);
    expect(confirm(b, "c", 8100)).toBe("tell, sleep until 10381");
    expect(timeout(10_381)).toEqual(["call b", "sleep until 10481"]);
    expect(confirm(b, "d", 10_400)).toBe("tell, sleep until 10400");
    expect(called(timeout, 10_400, 11_300)).toBe(9);
    expect(timeout(11_300)).toEqual(["b is dead: a c d at 0, 4000 ms", "sleep until Infinity"]);
  });

  test("are as many as there is time for", () => {
    const { suspicions, confirm, timeout } = suspicionsOf(withCalls);
    const b = memberNamed("b");
    suspicions.start(b, "a", 10, at(0));
    confirm(b, "c", 100);
    expect(timeout(11_000)).toEqual(["call b", "sleep until 11081"]);
    expect(called(timeout, 11_081, 11_381)).toBe(3);
    expect(timeout(11_381).length).toBe(2);
  });

  test("are repeated when we were asleep after them", () => {
    const { suspicions, timeout } = suspicionsOf(withCalls);
    suspicions.start(memberNamed("b"), "a", 3, at(0));
    called(timeout, 3000, 3500);
    suspicions.extendDeadlines(60_000, at(63_500));
    expect(called(timeout, 66_500, 67_500)).toBe(10);
  });
});

describe("when we were late ourselves", () => {
  test("every suspicion gets the time back", () => {
    const { suspicions } = suspicionsOf();
    suspicions.start(memberNamed("b"), "a", 10, at(0));
    suspicions.extendDeadlines(60_000, at(61_000));
    expect(suspicions.deadline).toBe(84_000);
  });

  test.each([
    [2000, 15_000],
    [5000, 17_000],
  ])("a delay of %i ms holds it that long, up to the minimum timeout", (lateMs, end) => {
    const { suspicions, confirm, timeout } = suspicionsOf();
    const b = memberNamed("b");
    suspicions.start(b, "a", 10, at(0));
    confirm(b, "c", 10);
    suspicions.extendDeadlines(lateMs, at(13_000));
    expect(confirm(b, "d", 13_001)).toBe(`tell, sleep until ${end}`);
    expect(timeout(end)).toEqual(["b is dead: a c d at 0, 4000 ms", "sleep until Infinity"]);
  });
});

describe("a node that is no caller", () => {
  const x = memberNamed("x");
  const verdict = { type: "declaredDead", by: "a", from: undefined as never } as const;

  /** A suspicion among 1,000 members, which takes 12 s with both confirmations. */
  function suspecting(confirmations = "bc", otherSuspects = 0) {
    const { suspicions, timeout } = suspicionsOf({ lastCall: true });
    suspicions.start(x, "a", 1000, at(0), false);
    for (const by of confirmations) suspicions.confirm(x, by, at(0));
    for (let i = 0; i < otherSuspects; i++) suspicions.start(memberNamed(`${i}`), "a", 1e5, at(0));
    const run = (until: number): string[] => {
      const lines: string[] = [];
      for (let now; (now = suspicions.deadline) <= until;) {
        const about = timeout(now).filter((line) => /^(?:call x|x is)/u.test(line));
        lines.push(...about.map((line) => `${line.startsWith("call") ? "call" : "dead"} ${now}`));
      }
      return lines;
    };
    return { suspicions, run };
  }

  test("sends no last calls if a dead claim arrives, and keeps the whole timeout", () => {
    const { suspicions, run } = suspecting();
    expect(run(11_700)).toEqual([]);
    suspicions.verify(x, verdict, at(11_700));
    expect(run(20_000)).toEqual(["dead 12000"]);
  });

  test("sends all last calls two seconds later if no dead claim arrives", () => {
    const { suspicions, run } = suspecting();
    expect(run(13_999)).toEqual([]);
    expect(suspicions.hasIgnoredCalls(x, -Infinity, at(13_999))).toBe(true);
    const lines = run(20_000);
    expect([lines.length, lines[0], lines.at(-1)]).toEqual([11, "call 14000", "dead 15000"]);
  });

  test("verifies a dead claim that comes long before the timeout", () => {
    const { suspicions, run } = suspecting();
    suspicions.verify(x, verdict, at(5000));
    expect(run(5000)).toEqual(["call 5000"]);
  });

  test("calls if confirmations are missing, or if there are many suspects", () => {
    expect(suspecting("b").run(12_000)).toEqual(["call 12000"]);
    expect(suspecting("bc", 8).run(11_000)).toEqual(["call 11000"]);
  });
});
