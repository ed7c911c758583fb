import { expect, test } from "vitest";
import { DAY_MS, HOUR_MS, restoreState, saveState } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { ClusterTime } from "./cluster-time.ts";

const NOON = 1_700_000_000_000;

interface Machine {
  readonly name: string;
  readonly time: ClusterTime;
  offMs: number;
  suspendedMs: number;
}

/** Starts a machine every ten seconds, with a wall clock that is off by so much. */
function started(...offsets: number[]) {
  const world = { ms: 0, live: [] as Machine[] };
  const clocks = ({ offMs, suspendedMs }: Machine) =>
    [NOON + world.ms + offMs, (world.ms - suspendedMs) as Instant] as const;
  const show = (from: Machine) => from.time.show(...clocks(from));
  const tell = (from: Machine, to: Machine, shown = show(from)): void =>
    to.time.onReading(from.name, shown, ...clocks(to));
  const othersOf = (name: string) => world.live.filter((other) => other.name !== name);
  const talk = (): void => {
    for (const from of world.live) for (const to of othersOf(from.name)) tell(from, to);
  };
  let count = 0;
  const add = (offMs: number): Machine => {
    const name = `n${count++}`;
    const time = new ClusterTime(60_000, () => new Set(othersOf(name).map((one) => one.name)));
    const machine = { name, time, offMs, suspendedMs: 0 };
    world.live.push(machine);
    show(machine);
    return machine;
  };
  for (const offMs of offsets) {
    add(offMs);
    talk();
    world.ms += 10_000;
  }
  const errors = () => world.live.map((one) => show(one).wallMs - NOON - world.ms);
  const [a, b, c] = world.live as [Machine, Machine, Machine];
  return { world, a, b, c, add, clocks, show, tell, talk, errors };
}

test("clocks that agree are used as they are", () => {
  expect(started(0, 50_000, -9000).errors()).toEqual([0, 50_000, -9000]);
});

test.each([DAY_MS, -DAY_MS, -NOON])("a newcomer that is off by %i ms yields", (offMs) => {
  expect(started(0, offMs).errors()).toEqual([0, 0]);
  expect(started(0, 0, offMs, offMs).errors()).toEqual([0, 0, 0, 0]);
});

test.each([DAY_MS, -DAY_MS])("a jump by %i ms counts only when most clocks make it", (offMs) => {
  const { a, b, talk, errors } = started(0, 0);
  a.offMs = offMs;
  expect(errors()).toEqual([0, 0]);
  talk();
  expect(errors()).toEqual([0, 0]);
  b.offMs = offMs;
  talk();
  expect(errors()).toEqual([offMs, offMs]);
});

test("a founder's wrong clock counts until it is outvoted", () => {
  expect(started(DAY_MS, 0).errors()).toEqual([DAY_MS, DAY_MS]);
  expect(started(DAY_MS, 0, 0).errors()).toEqual([0, 0, 0]);
});

test.each([DAY_MS, -DAY_MS])("of two that start together, the earlier time wins (%i)", (offMs) => {
  const { add, talk, errors } = started();
  add(0);
  add(offMs);
  talk();
  expect(errors()).toEqual([Math.min(0, offMs), Math.min(0, offMs)]);
});

test("wrong clocks of departed nodes form no majority", () => {
  const { world, add, talk, errors } = started(0);
  for (let i = 0; i < 3; i++) {
    add(DAY_MS);
    talk();
    expect(errors()).toEqual([0, 0]);
    world.live.pop();
  }
});

test("two wrong newcomers that meet first are no majority", () => {
  const { a, add, tell, errors } = started(0, 0);
  const [one, other] = [add(DAY_MS), add(DAY_MS)];
  tell(other, one);
  tell(a, one);
  expect(errors()[2]).toBe(0);
});

test("a node that is alone trusts its clock after an hour, but does not impose it", () => {
  const { world, a, b, talk, errors } = started(0, 0);
  world.live = [a];
  a.offMs = DAY_MS;
  expect(errors()).toEqual([0]);
  world.ms += HOUR_MS;
  expect(errors()).toEqual([DAY_MS]);
  world.live = [a, b];
  talk();
  expect(errors()).toEqual([0, 0]);
});

test("lost replicas whose clocks are unknown vote against a change", () => {
  const { world, a, b, clocks, talk, errors } = started(0, 0);
  for (const name of ["x", "y"]) for (const one of [a, b]) one.time.lost(name, ...clocks(one));
  a.offMs = b.offMs = DAY_MS;
  talk();
  expect(errors()).toEqual([0, 0]);
  world.ms += HOUR_MS + 1;
  talk();
  expect(errors()).toEqual([DAY_MS, DAY_MS]);
});

test("a suspended machine catches up with the first message, and holds nobody back", () => {
  const { world, a, b, tell, errors } = started(0, 0, 0, 0, 0);
  world.ms += DAY_MS;
  a.suspendedMs = DAY_MS;
  tell(a, b);
  tell(b, a);
  expect(errors()).toEqual([0, 0, 0, 0, 0]);
});

test("messages that have waited during a pause do not set the time back", () => {
  const { world, a, b, c, show, tell, errors } = started(0, 0, 0);
  const waiting = show(b);
  world.ms += 600_000;
  for (const from of [b, c]) tell(from, a, waiting);
  expect(errors()).toEqual([0, 0, 0]);
});

test("a single node that reports no age is not followed", () => {
  const { world, a, clocks, errors } = started(0);
  a.time.onReading("other", { wallMs: NOON + world.ms - DAY_MS }, ...clocks(a));
  expect(errors()).toEqual([0]);
});

test.each([20_000, -20_000])("both nodes measure a difference of %i ms that lasts", (offMs) => {
  const { world, a, b, talk } = started(0, 0);
  const skews = (ms = 0) => [a, b].map(({ time }) => time.skews.above(ms, world.ms as Instant));
  b.offMs = offMs;
  talk();
  world.ms += 9999;
  talk();
  expect(skews()).toEqual([undefined, undefined]);
  world.ms += 1;
  talk();
  expect(skews()).toEqual([
    { node: "n1", offMs: -offMs },
    { node: "n0", offMs },
  ]);
  expect(skews(20_000)).toEqual([undefined, undefined]);
  b.offMs = offMs / 4;
  talk();
  expect(skews()).toEqual([undefined, undefined]);
});

test("messages that are always 30 s late show no difference of clocks", () => {
  const { world, a, b, show, tell } = started(0, 0);
  for (let i = 0; i < 5; i++) {
    const [fromA, fromB] = [show(a), show(b)];
    world.ms += 30_000;
    tell(a, b, fromA);
    tell(b, a, fromB);
    for (const { time } of [a, b]) expect(time.skews.above(0, world.ms as Instant)).toBeUndefined();
  }
});

test("the state is bounded, and can be restored", () => {
  const { a, b, clocks, show, tell } = started(0, DAY_MS);
  for (let i = 0; i < 1100; i++) tell({ ...a, name: `other ${i}` }, a);
  expect(a.time.votes["votes"].size).toBe(1024);
  const again = new ClusterTime(60_000, () => new Set());
  restoreState(again, saveState(b.time));
  expect(again.show(...clocks(b))).toEqual(show(b));
});

test.each([
  { offsets: [0, 35_000], corrected: [0, 35_000] },
  { offsets: [0, 400, 0], corrected: [0, 400, 0] },
  { offsets: [0, 35_000, 0], corrected: [0, 500, 0] },
  { offsets: [0, -35_000, 0, 20_000, 0], corrected: [0, -500, 0, 500, 0] },
  { offsets: [0, 0, 35_000, 35_000], corrected: [0, 0, 35_000, 35_000] },
])("only a majority moves a time towards the median: $offsets", ({ offsets, corrected }) => {
  const { world, clocks, talk } = started(...offsets);
  const errors = () =>
    world.live.map((one) => one.time.corrected(...clocks(one)) - NOON - world.ms);
  talk();
  expect(errors()).toEqual(corrected);
});

test("a clock that is set right is not corrected by old readings", () => {
  const { world, b, clocks, talk } = started(0, -35_000, 0);
  talk();
  b.offMs = 0;
  expect(b.time.corrected(...clocks(b))).toBe(NOON + world.ms);
});
