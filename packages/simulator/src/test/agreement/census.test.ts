import { expect, test } from "vitest";
import { Census } from "./census.ts";
import type { Setup } from "./setup.ts";

/** Plays steps on instances in steady state. Each `kill` and `close` takes the oldest instance. */
function play(policy: Setup["policy"], size: number, steps: string) {
  let now = 0;
  const census = new Census({ policy, least: policy === "quorum" ? 3 : 1 }, () => now);
  const running = Array.from({ length: size }, (_, i) => {
    return { name: `n${i}`, memory: { isLost: false, isVolatile: true } };
  });
  for (const instance of running) census.started(instance);
  for (const step of ["serve", ...steps.split(" ")]) {
    if (step === "fault") census.disturbed();
    else if (step === "report") census.lossReported();
    else if (step === "serve") {
      for (const end = now + 10_000; now < end; now += 1000) {
        for (const instance of running) census.served(instance, now);
        census.advance();
      }
    } else {
      const instance = running.shift()!;
      instance.memory.isLost = step !== "kill-with-disk";
      census.exited(instance, step !== "close");
    }
  }
  return { census, running, now };
}

test.each([
  ["majority", 3, "fault kill", false, true],
  ["majority", 3, "fault kill report", false, true],
  ["majority", 3, "kill kill", true, false],
  ["majority", 3, "kill-with-disk kill-with-disk", false, false],
  ["majority", 3, "close close", false, true],
  ["majority", 3, "close kill", true, false],
  ["majority", 5, "kill kill", false, true],
  ["majority", 5, "kill kill serve kill", false, true],
  ["majority", 5, "fault kill kill", true, false],
  ["majority", 5, "fault serve kill kill", false, true],
  ["listed-majority", 3, "fault kill", false, true],
  ["quorum", 4, "fault kill", false, false],
  ["oldest", 3, "kill", false, true],
  ["oldest", 3, "fault kill", true, false],
  ["none", 3, "fault kill kill", false, false],
  ["arbiter", 3, "kill kill report", false, true],
  ["arbiter", 3, "fault report", true, true],
] as const)(
  "%s of %i after %s: may lose %s, must continue %s",
  (policy, size, steps, ...verdict) => {
    const { census, running } = play(policy, size, steps);
    expect([census.losses.length > 0, census.hasQuorum(running)]).toEqual(verdict);
  },
);

test("a loss excuses only what was acknowledged before it", () => {
  const { census, now } = play("majority", 3, "kill kill");
  expect(census.lossesBetween(now - 1000, now + 1000)).toHaveLength(1);
  expect(census.lossesBetween(now + 1000, now + 2000)).toEqual([]);
  expect(census.lossesBetween(now - 2000, now - 1000)).toEqual([]);
});

test.each([
  ["no new instance has run", "", false],
  ["a new instance still runs", "start", true],
  ["a new instance has served and exited", "start serve exit", true],
  ["a new instance has exited before it served", "start exit", false],
])(
  "a disk returns, and %s: the census decides whether it may meet a rival",
  (_, steps, mayMeetRival) => {
    const { census, running, now } = play("majority", 1, "serve");
    const [old] = running;
    const fresh = { name: "new", memory: { isLost: false, isVolatile: false } };
    census.exited(old!, false);
    if (steps.includes("start")) census.started(fresh);
    if (steps.includes("serve")) census.served(fresh, now);
    if (steps.includes("exit")) census.exited(fresh, true);
    census.started({ ...old! });
    expect(census.losses.some(({ cause }) => cause === "rival")).toBe(mayMeetRival);
  },
);
