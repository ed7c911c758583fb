import { expect, test } from "vitest";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import { joinSeeds } from "./seed-join.ts";
import type { JoinResult } from "./seeds.ts";

const SEEDS = ["a", "b", "c"] as Address[];
const settle = () => new Promise((resolve) => setImmediate(resolve));

/** An attempt whose exchanges the test ends. The node knows `members` at the end of its first exchange. */
function attempt(unit: number, members: readonly string[]) {
  const asked: string[] = [];
  const ends: ((result: JoinResult) => void)[] = [];
  const timers = new Map<number, () => void>();
  const result = joinSeeds(SEEDS, {
    rng: { unit: () => unit },
    clock: {
      now: () => 0 as Instant,
      wake: (at, callback) => (timers.set(at, callback), () => void timers.delete(at)),
    },
    exchange: (addresses) => {
      asked.push(addresses.join());
      return new Promise((resolve) => ends.push(resolve));
    },
    membersAmong: (addresses) => addresses.filter((address) => members.includes(address)),
  });
  const end = async (index: number, contacted: string[], refused: string[] = []) => {
    const failed = refused.map((address) => ({ address, reason: "refused" }));
    ends[index]?.({ contacted: contacted as Address[], failed });
    await settle();
  };
  return { asked, timers, end, result };
}

test.for([
  [0, "a"],
  [0.5, "b"],
  [0.99, "c"],
] as const)("one random seed is enough if its list has the others: %f", async ([unit, seed]) => {
  const { asked, timers, end, result } = attempt(unit, SEEDS);
  await end(0, [seed]);
  expect([asked, timers.size]).toEqual([[seed], 0]);
  expect((await result).contacted.toSorted()).toEqual(SEEDS);
});

test("only the seeds that the first list lacks are joined", async () => {
  const { asked, end, result } = attempt(0, ["a", "c"]);
  await end(0, ["a"]);
  expect(asked).toEqual(["a", "b"]);
  await end(1, [], ["b"]);
  expect(await result).toEqual({
    contacted: ["a", "c"],
    failed: [{ address: "b", reason: "refused" }],
  });
});

test("after a refusal, all other seeds are asked, and failures keep the order of the seeds", async () => {
  const { asked, end, result } = attempt(0.99, ["a"]);
  await end(0, [], ["c"]);
  expect(asked).toEqual(["c", "a,b"]);
  await end(1, [], ["b", "a"]);
  const { contacted, failed } = await result;
  expect([contacted, failed.map(({ address }) => address)]).toEqual([[], SEEDS]);
});

test("a silent seed delays the others by 250 ms, and its late answer counts", async () => {
  const { asked, timers, end, result } = attempt(0, []);
  timers.get(250)?.();
  await settle();
  expect(asked).toEqual(["a", "b,c"]);
  await end(1, [], ["b", "c"]);
  await end(0, ["a"]);
  expect((await result).contacted).toEqual(["a"]);
});
