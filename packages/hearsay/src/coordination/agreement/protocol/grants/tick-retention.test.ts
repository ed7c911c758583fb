/** Which ticks are forgotten first: by a leader, by a node that keeps ticks, and by a record. */
import { expect, test } from "vitest";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../core/kernel/index.ts";
import { inheritRecord, recordTicks } from "../arbiter/recorded-ticks.ts";
import { MAX_GRANTS, MAX_TICKS } from "../limits.ts";
import type { Grant } from "../replicated-state.ts";
import { LedRing } from "../test/led-ring.ts";
import { indexState } from "./grant-index.ts";
import { KeptTicks } from "./kept-ticks.ts";
import { nextGrants } from "./next-grants.ts";
import { dropCommittedTicks, keepTicks, takenTick } from "./tick-memory.ts";
import { LASTING_TTL_MS } from "./tick-retention.ts";

function tick(name: string, grantedAtMs: number, ttlMs = LASTING_TTL_MS): Grant {
  return { ...takenTick(`tick:${name}`, ttlMs), grantedAtMs };
}

/** Ticks that were granted one millisecond after another. */
function ticks(count: number, fromMs: number, prefix = ""): Grant[] {
  return Array.from({ length: count }, (_, i) => tick(prefix + i, fromMs + i));
}

/** A leader that is elected at the time `ms`. */
function leaderOf(grants: readonly Grant[], ms: number): LedRing {
  const step = new LedRing().at(ms);
  for (const grant of grants) step.replicated.grants.set(grant.key, grant);
  indexState(step, step.lead, step.replicated);
  return step;
}

/** The next changes, such as `+tick:x` for a grant and `-tick:x` for a release. */
function review(step: LedRing): string[] {
  const { lead, replicated } = step;
  return Array.from(nextGrants(step, lead, replicated, replicated.members).changes, ([key, to]) => {
    if (to === undefined) replicated.grants.delete(key);
    else replicated.grants.set(key, to);
    return (to === undefined ? "-" : "+") + key;
  });
}

const keysOf = (all: readonly Grant[]): string[] => all.map(({ key }) => key);

test.for([
  [3 * DAY_MS - 1, []],
  [3 * DAY_MS + LASTING_TTL_MS, ["-tick:old"]],
] as const)("an election does not renew the three days of a tick: %i ms", ([ms, released]) => {
  const step = leaderOf([tick("old", 0)], 2 * DAY_MS);
  step.at(ms).claim("b", "tick:x");
  expect(review(step)).toEqual(["+tick:x", ...released]);
});

test("a leader whose clock is far ahead still keeps a tick for 15 minutes", () => {
  const step = leaderOf([tick("old", 0)], 365 * DAY_MS);
  step.at(step.now + 15 * MINUTE_MS).claim("b", "tick:x");
  expect(review(step)).toEqual(["+tick:x"]);
});

test("a full ring forgets only as many ticks as it must, and only the oldest without ttlMs", () => {
  const step = leaderOf([tick("day", 0, DAY_MS), ...ticks(MAX_TICKS - 1, 1).reverse()], HOUR_MS);
  expect(review(step)).toEqual([]);
  ["tick:x", "tick:y"].forEach((key, i) => step.claim("b", key, { id: i + 1 }));
  expect([review(step), review(step), step.sent()]).toEqual([
    ["-tick:0", "-tick:1"],
    ["+tick:x", "+tick:y"],
    [],
  ]);
});

test("a full ring refuses a tick rather than forget one that is younger than 15 minutes", () => {
  const step = leaderOf(ticks(MAX_TICKS, 0), MINUTE_MS);
  step.at(15 * MINUTE_MS).claim("b", "tick:x");
  expect([review(step), step.sent()]).toMatchObject([[], [{ type: "refusal" }]]);
});

test("a full ring makes room for a returning member's young ticks, but not for its old ticks", () => {
  const step = leaderOf(ticks(MAX_TICKS, 1), HOUR_MS);
  const offered = [tick("forgotten", 0), tick("7", 8), tick("young", HOUR_MS)];
  keepTicks(step, offered);
  dropCommittedTicks(step, step.replicated);
  expect(keysOf(step.ring.ticks)).toEqual(["tick:young"]);
  step.lead.offeredTicks = [...offered, ...offered];
  expect([review(step), review(step), step.lead.offeredTicks]).toEqual([
    ["-tick:0"],
    ["+tick:young"],
    [],
  ]);
});

test("too many inherited ticks lose the oldest, in whatever order they arrive", () => {
  const step = new LedRing();
  keepTicks(step, [tick("young", HOUR_MS), tick("day", 0, DAY_MS)]);
  keepTicks(step, ticks(MAX_GRANTS, 0));
  expect(step.ring.ticks).toHaveLength(MAX_GRANTS);
  expect(keysOf(step.ring.ticks.slice(0, 3))).toEqual(["tick:young", "tick:day", "tick:2"]);
});

test("a node keeps the ticks of an ended ring for three days", () => {
  const [step, kept] = [new LedRing(), new KeptTicks()];
  keepTicks(step, [tick("lasting", 0), tick("short", 0, 5 * MINUTE_MS)]);
  kept.keepOwn(step.ring, step.at(HOUR_MS).now);
  const at = (ms: number): string[] => keysOf(kept.of("r", step.at(ms).now));
  expect([at(3 * DAY_MS - 1), at(3 * DAY_MS)]).toEqual([["tick:lasting"], []]);
});

test("the old ticks of a full ring displace no young tick of another ended ring", () => {
  const [{ now }, kept] = [new LedRing(), new KeptTicks()];
  const rings = { small: ticks(2000, HOUR_MS), full: ticks(MAX_TICKS, 0) };
  for (const [ring, all] of Object.entries(rings))
    kept.keep({ type: "ticks", ring, ticks: all, forMs: DAY_MS }, undefined, now);
  expect([kept.of("small", now).length, kept.of("full", now)[0]?.key]).toEqual([
    2000,
    `tick:${MAX_TICKS + 2000 - MAX_GRANTS}`,
  ]);
});

test("a full record lists the protected ticks first, and then still covers the waiting calls", () => {
  const old = ticks(100, 0, "x".repeat(500));
  const step = leaderOf([tick("young", HOUR_MS), tick("day", 0, DAY_MS), ...old], HOUR_MS);
  const { memoryMs, ticks: listed = {} } = recordTicks(step, 3);
  const lasting = listed[LASTING_TTL_MS]?.map((name) => name.replaceAll("x", ""));
  expect([listed[DAY_MS], lasting?.slice(0, 3)]).toEqual([["day"], ["young", "99", "98"]]);
  expect(lasting).not.toContain("0");
  expect(memoryMs).toBeGreaterThan(0);
  expect(recordTicks(step.at(15 * MINUTE_MS), 3).memoryMs).toBeUndefined();
});

test.for([
  [3 * DAY_MS, ["tick:x"]],
  [3 * DAY_MS + 1, []],
] as const)("a record that was abandoned %i ms ago passes on %j", ([ms, keys]) => {
  const memory = recordTicks(leaderOf([tick("x", 0)], 0), 3);
  const heir = new LedRing().at(ms);
  inheritRecord(heir, { memory } as never, heir.now);
  expect(keysOf(heir.ring.ticks)).toEqual(keys);
});
