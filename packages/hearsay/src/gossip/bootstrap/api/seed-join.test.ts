import { expect, test } from "vitest";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import { joinSeeds } from "./seed-join.ts";
import type { JoinResult } from "./seeds.ts";

const SEEDS = ["a", "b", "c"] as Address[];
const settle = () => new Promise((resolve) => setImmediate(resolve));

/** An attempt whose exchanges the test ends. The node knows `members` at the end of its first exchange. */
function attempt(unit: number, members: readonly string[], seeds = SEEDS) {
  const asked: string[] = [];
  const ends = new Map<string, (result: JoinResult) => void>();
  const timers = new Map<number, () => void>();
  const result = joinSeeds(seeds, {
    rng: { unit: () => unit },
    clock: {
      now: () => 0 as Instant,
      wake: (at, callback) => (timers.set(at, callback), () => void timers.delete(at)),
    },
    exchange: async (addresses) => {
      if (addresses.length === 0) return { contacted: [], failed: [] };
      asked.push(addresses.join());
      return new Promise((resolve) => ends.set(addresses.join(), resolve));
    },
    membersAmong: (addresses) => addresses.filter((address) => members.includes(address)),
  });
  const end = (address: string, reason?: string) => {
    const [contacted, failed] = reason ? [[], [{ address, reason }]] : [[address as Address], []];
    ends.get(address)!({ contacted, failed });
    return settle();
  };
  const wait = (ms: number) => (timers.get(ms)!(), settle());
  return { asked, timers, end, wait, result };
}

test.for([
  [0, "a"],
  [0.5, "b"],
  [0.99, "c"],
] as const)("one random seed is enough if its list has the others: %f", async ([unit, seed]) => {
  const { asked, timers, end, result } = attempt(unit, SEEDS);
  await end(seed);
  expect([asked, timers.size]).toEqual([[seed], 0]);
  expect((await result).contacted.toSorted()).toEqual(SEEDS);
});

test("only the seeds that the first list lacks are joined", async () => {
  const { asked, end, result } = attempt(0, ["a", "c"]);
  await end("a");
  expect(asked).toEqual(["a", "b"]);
  await end("b", "refused");
  expect(await result).toEqual({
    contacted: ["a", "c"],
    failed: [{ address: "b", reason: "refused" }],
  });
});

test("after a refusal, the other seeds are asked, and failures keep the order of the seeds", async () => {
  const { asked, end, result } = attempt(0.99, []);
  await end("c", "refused");
  expect(asked).toEqual(["c", "a", "b"]);
  await end("b", "refused");
  await end("a", "refused");
  const { contacted, failed } = await result;
  expect([contacted, failed.map(({ address }) => address)]).toEqual([[], SEEDS]);
});

test("a silent seed delays the next 16 by 250 ms, and its late answer ends the search", async () => {
  const seeds = Array.from({ length: 100 }, (_, i) => `${i}` as Address);
  const { asked, end, wait } = attempt(0, seeds, seeds);
  await wait(250);
  expect(asked).toHaveLength(17);
  await wait(250);
  await end("0");
  expect(asked).toEqual(seeds.slice(0, 33));
});

test("a seed that has refused is asked again while another seed is silent", async () => {
  const { asked, end, wait, result } = attempt(0, []);
  await wait(250);
  await end("b", "refused");
  await end("c", "timedOut");
  await wait(250);
  expect(asked).toEqual(["a", "b", "c", "b"]);
  await end("b", "refused");
  await wait(500);
  expect(asked.slice(4)).toEqual(["b"]);
  await end("b");
  await end("a", "timedOut");
  expect((await result).contacted).toEqual(["b"]);
});
