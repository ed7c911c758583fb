/** The calls that one program awaits take effect in their order. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";

type Value = number | undefined;
/** Makes a call, and returns the value that the key must have afterwards. */
type Call = (map: ReplicatedMap<number>, key: string, value: Value) => Promise<Value>;

const CALLS: Record<string, Call> = {
  set: (map, key, value = 0) => map.set(key, value + 100).then(() => value + 100),
  delete: (map, key) => map.delete(key).then(() => undefined),
  add: async (map, key, value = 0) => {
    expect(await map.add(key), key).toBe(value + 1);
    return value + 1;
  },
  update: async (map, key, value = 0) => {
    expect(await map.update(key, (old = 0) => old + 10), key).toBe(value + 10);
    return value + 10;
  },
  optimistic: async (map, key, value = 0) => {
    expect(await map.update(key, (old = 0) => old + 10, { optimistic: true }), key).toBe(
      value + 10,
    );
    return value + 10;
  },
  latest: async (map, key, value) => {
    expect(await map.latest(key), key).toBe(value);
    return value;
  },
  take: async (map, key, value) => {
    expect(await map.take(key), key).toBe(value);
    return undefined;
  },
};

test.for([
  ["all", "last-writer-wins"],
  ["all", "observed-remove"],
  ["majority", "last-writer-wins"],
  ["majority", "observed-remove"],
] as const)(
  "with the policy %s, any three calls on a %s map keep their order",
  async ([policy, conflict]) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.2, 1] } });
    const names = Object.keys(CALLS).filter((name) => name !== "take" || policy !== "all");
    const sequences = names.flatMap((a) => names.flatMap((b) => names.map((c) => [a, b, c])));
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      cluster.stepClock("b", -200);
      cluster.stepClock("c", 200);
      const maps = nodes.map((node) => node.map<number>("stock", { policy, conflict }));
      await Promise.all(maps.map((map) => map.ready()));
      await maps[0]!.add("first");
      const expected = new Map<string, Value>([["first", 1]]);
      const play = async (map: ReplicatedMap<number>, key: string, calls: string[]) => {
        for (const name of calls)
          expected.set(key, await CALLS[name]!(map, key, expected.get(key)));
        expect(map.get(key), key).toBe(expected.get(key));
      };
      await Promise.all(
        maps.flatMap((map, i) => sequences.map((calls) => play(map, `${i} ${calls}`, calls))),
      );
      await cluster.sleep("5s");
      const present = new Map([...expected].filter(([, value]) => value !== undefined));
      for (const map of maps) expect([new Map(map), [...map.conflicts()]]).toEqual([present, []]);
    });
  },
);

test("an update of the largest value that fits twice into a request sees its set", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b"], {
      maps: { limits: { maxValueBytes: 400_000 }, antiEntropy: { maxWordsBytes: 800_000 } },
    });
    const maps = nodes.map((node) => node.map<string>("pages", { policy: "all" }));
    for (const [i, map] of maps.entries()) {
      await map.set(`${i}`, "a".repeat(380_000));
      const page = await map.update(`${i}`, (old) => `${old}b`, { optimistic: true });
      expect(page).toHaveLength(380_001);
    }
  });
});

test("an update that times out before it has sent its change says that it has not run", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [node] = await cluster.form(["a"]);
    const map = node!.map<number>("ids", { policy: "all" });
    await map.ready();
    const hanging = map.update("n", () => new Promise<number>(() => {}), { timeoutMs: 2000 });
    const queued = map.update("n", () => 1, { timeoutMs: 1000 });
    for (const call of [queued, hanging])
      await expect(call).rejects.toMatchObject({ code: "ERR_TIMEOUT", mayHaveRun: false });
  });
});
