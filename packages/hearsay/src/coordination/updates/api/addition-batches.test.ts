/** Additions that start together share a request, and still each have their own outcome. */
import { expect, test, vi } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { RequestError } from "../../../cluster/requests/api/request-error.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { AdditionBatches } from "./addition-batches.ts";
import { callsOf } from "./served-batches.ts";
import type { AdditionBatch } from "./served-batches.ts";

const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

/** Returns the maps of two nodes. The follower `c` knows that its leader takes batches. */
async function threeReplicas() {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 5 } });
  const nodes = await cluster.form(["a", "b", "c"], {}, (node) => node.on("trouble", () => {}));
  const maps = [];
  for (const node of nodes) {
    maps.push(node.map<number>("ids", { policy: "majority" }));
    await cluster.sleep("3s");
  }
  const [b, c] = [maps[1]!, maps[2]!];
  const leader = await cluster.run(async () => {
    await Promise.all([c.add("first"), c.add("first")]);
    await c.update("text", () => "many" as never);
    return c.add("text").then(String, ({ member }: RequestError) => member!);
  });
  expect(["a", "b"]).toContain(leader);
  return { cluster, leader, b, c, requests: () => nodes[2].stats().requests!.made };
}

test("additions share a request, and keep their order among themselves and before a read", async () => {
  const { cluster, c, requests } = await threeReplicas();
  const before = requests();
  const results = await cluster.run(() =>
    Promise.all([...times(100, () => c.add("k", 2)), c.latest("k"), c.add("k", 1, { ttlMs: 500 })]),
  );
  expect(results).toEqual([...times(100, (i) => 2 * i + 2), 200, 201]);
  expect(requests() - before).toBe(4);
});

test("a large burst is split into requests that later requests do not overtake", async () => {
  const { cluster, c } = await threeReplicas();
  const key = "é".repeat(100);
  const results = await cluster.run(() =>
    Promise.all([...times(200, () => c.add(key)), c.latest(key)]),
  );
  expect(results).toEqual([...times(200, (i) => i + 1), 200]);
});

test("each addition of a batch has its own time to live, and the error that it has alone", async () => {
  const { cluster, c } = await threeReplicas();
  await cluster.run(async () => {
    const calls = [c.add("text"), c.add("short", 1, { ttlMs: 500 }), c.add("text"), c.add("long")];
    const [alone, short, batched, long] = await Promise.all(
      calls.map((call) => call.catch((error: unknown) => error)),
    );
    expect([short, long]).toEqual([1, 1]);
    expect(alone).toMatchObject({ code: "ERR_HANDLER", mayHaveRun: true });
    expect(batched).toStrictEqual(alone);
    await cluster.sleep("1s");
    expect([await c.latest("short"), await c.latest("long")]).toEqual([undefined, 1]);
  });
});

test.for([
  [10_000, 11, 11],
  [300, "ERR_TIMEOUT after 300 ms", 10],
] as const)(
  "an addition that waits for another caller's turn delays no other addition: timeoutMs %i",
  async ([timeoutMs, outcome, stored]) => {
    const { cluster, b, c } = await threeReplicas();
    await cluster.run(async () => {
      const slow = b.update("busy", () => cluster.sleep(600).then(() => 10));
      await cluster.sleep(50);
      const startedAt = cluster.now();
      const elapsedMs = () => Math.round(cluster.now() - startedAt);
      const [first, busy, free] = ["k", "busy", "k"].map((key) => c.add(key, 1, { timeoutMs }));
      expect([await first, await free]).toEqual([1, 2]);
      expect(elapsedMs()).toBeLessThan(50);
      const failed = ({ code }: RequestError) => `${code} after ${elapsedMs()} ms`;
      expect(await busy!.catch(failed)).toBe(outcome);
      await slow;
      expect(await c.latest("busy")).toBe(stored);
    });
  },
);

test("an abort withdraws only its own addition", async () => {
  const { cluster, c } = await threeReplicas();
  await cluster.run(async () => {
    const controller = new AbortController();
    const { signal } = controller;
    const calls = [c.add("k"), c.add("k"), c.add("other", 1, { signal }), c.add("k")];
    controller.abort("stop");
    const results = await Promise.all(calls.map((call) => call.catch((error: unknown) => error)));
    expect(results).toEqual([1, 2, "stop", 3]);
  });
});

test.for([0, 7, 12, 17, 22])(
  "no addition runs twice if the leader crashes after %i ms",
  async (ms) => {
    const { cluster, leader, c } = await threeReplicas();
    await cluster.run(async () => {
      const outcomes = Promise.allSettled(
        times(20, (i) => c.add(`k${i}`, 1, { timeoutMs: 60_000 })),
      );
      await cluster.sleep(ms);
      await cluster.kill(leader);
      for (const [i, outcome] of (await outcomes).entries()) {
        const stored = await c.latest(`k${i}`);
        if (outcome.status === "fulfilled") expect([outcome.value, stored]).toEqual([1, 1]);
        else expect([outcome.reason.mayHaveRun, (stored ?? 0) <= 1]).toEqual([true, true]);
      }
    });
  },
);

/** A caller whose leader is scripted. An addition that is sent alone resolves with -1. */
async function scripted(answer: () => AsyncGenerator<unknown>, takesBatches = true) {
  const clock = new SteppedClock();
  const refusal = new RequestError("ERR_NO_HANDLER", "no handler", "b", false);
  const survey = vi.fn<() => Promise<boolean>>(() =>
    takesBatches ? Promise.resolve(true) : Promise.reject(refusal),
  );
  const streamFrom = vi.fn<typeof answer>(answer);
  const batches = new AdditionBatches({
    store: "m",
    requests: { survey, streamFrom } as never,
    clock,
    route: () => ({ rule: "majority", usableLeader: "b" }),
    sendAlone: () => Promise.resolve(-1),
  });
  const add = () => batches.add(["k", 1], { timeoutMs: 1000, signal: undefined });
  const burst = (count: number) =>
    Promise.all(times(count, () => add().catch(({ code }: RequestError) => code)));
  expect(await burst(3)).toEqual([-1, -1, -1]);
  return { clock, survey, streamFrom, burst };
}

test("only the additions that have certainly not run are sent again", async () => {
  const { burst } = await scripted(async function* () {
    yield [
      [0, 7],
      [1, { code: "ERR_NO_OWNER", message: "", mayHaveRun: false }],
      [2, { code: "ERR_UNANSWERED", message: "", mayHaveRun: true }],
    ];
    throw new RequestError("ERR_UNANSWERED", "", "b", true);
  });
  expect(await burst(5)).toEqual([-1, 7, -1, "ERR_UNANSWERED", "ERR_UNANSWERED"]);
});

test.for([
  ["ERR_NO_HANDLER", -1],
  ["ERR_TIMEOUT", "ERR_TIMEOUT"],
] as const)(
  "after a batch has not run because of %s, an addition gives %s",
  async ([code, result]) => {
    const { burst } = await scripted(async function* () {
      yield await Promise.reject(new RequestError(code, "", "b", false));
    });
    expect(await burst(3)).toEqual([-1, result, result]);
  },
);

test("a leader without the handler gets no batch, and is asked once a minute", async () => {
  const { clock, survey, streamFrom, burst } = await scripted(async function* () {}, false);
  await burst(3);
  expect([survey.mock.calls.length, streamFrom.mock.calls.length]).toEqual([1, 0]);
  await clock.advance(60_000);
  await burst(3);
  expect([survey.mock.calls.length, streamFrom.mock.calls.length]).toEqual([2, 0]);
});

test("at most 64 batches are open", async () => {
  const { clock, streamFrom, burst } = await scripted(async function* () {
    yield await new Promise(() => {});
  });
  void burst(20_000);
  await clock.advance();
  expect(streamFrom).toHaveBeenCalledTimes(64);
});

test.for([undefined, [], [null], [["k"]], [[1, 1]]].map((additions) => ({ additions })))(
  "a batch with the additions $additions is malformed",
  (batch) => expect(() => callsOf(batch as unknown as AdditionBatch)).toThrow("malformed"),
);
