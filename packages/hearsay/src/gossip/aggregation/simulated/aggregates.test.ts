/** Aggregates, as an application uses them. */
import { beforeEach, describe, expect, test, vi } from "vitest";
import type { Aggregate, AggregateResult, HearsayNode, NodeOptions } from "../../../entry/index.ts";
import { holds } from "../../../../../simulator/src/test/holds.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

let cluster: VirtualCluster;

beforeEach(() => {
  cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.1, 1] } });
});

/** An epoch of 0.6 s. */
const aggregates = { intervalMs: 30, cycles: 20, replyMs: 15 };

function make(name: string, options: Partial<NodeOptions> = {}): HearsayNode {
  return cluster.createNode({ name, preset: "local", aggregates, ...options });
}

/** Nodes `n0`, `n1`, … that know each other. */
function formed(count: number): Promise<readonly HearsayNode[]> {
  const names = Array.from({ length: count }, (_, i) => `n${i}`);
  return cluster.form(names, { preset: "local", aggregates });
}

describe("an aggregate", () => {
  test("tells every node the same, follows values, and an epoch after a kill counts the live nodes", () =>
    cluster.run(async () => {
      const made = await formed(6);
      let extra = 0;
      const loads = made.map((node, i) => node.aggregate("load", () => 10 * i + extra));
      await holds(
        cluster,
        () => {
          for (const load of loads) {
            const result = load.result() as AggregateResult;
            expect(result.mean).toBeCloseTo(25, 1);
            expect(result.count).toBeCloseTo(6, 1);
            expect(result.sum).toBeCloseTo(150, 0);
            expect([result.min, result.max]).toEqual([0, 50]);
            expect(result.variance).toBeCloseTo(1750 / 6, 0);
            expect(Math.abs((load.quantile(0.4) as number) / 20 - 1)).toBeLessThan(0.02);
            expect(result.ageMs).toBeGreaterThan(0);
            expect(result.ageMs).toBeLessThan(5000);
          }
        },
        8000,
      );
      extra = 100;
      await made[5]!.stop();
      await holds(
        cluster,
        () => {
          for (const { mean, count, max } of loads.slice(0, 5)) {
            expect(mean).toBeCloseTo(120, 1);
            expect(count).toBeCloseTo(5, 1);
            expect(max).toBe(140);
          }
        },
        10_000,
      );
    }));

  test("is read as it comes, and ends with the node", () =>
    cluster.run(async () => {
      const [a, b] = (await formed(2)) as [HearsayNode, HearsayNode];
      const one = a.aggregate("x", () => 1);
      b.aggregate("x", () => 3);
      const received: number[] = [];
      one.subscribe(({ mean }) => received.push(mean));
      const items: string[] = [];
      const reading = (async () => {
        for await (const { type } of one) items.push(type);
      })();
      await one.next();
      await holds(cluster, () => expect(received.at(-1)).toBeCloseTo(2, 2), 8000);
      expect(a.aggregates()).toEqual([one]);
      const waiting = one.next();
      await a.stop();
      await expect(waiting).rejects.toMatchObject({ code: "ERR_STATE" });
      await reading;
      expect(new Set(items)).toEqual(new Set(["aggregated"]));
    }));

  test("that is defined before start takes part from there on; closed, it takes none", () =>
    cluster.run(async () => {
      const node = make("a");
      const early = node.aggregate("early", () => 7);
      expect(early.result()).toBeUndefined();
      await node.start();
      expect((await early.next()).mean).toBe(7);
      expect(early.count).toBe(1);
      early.close();
      expect(node.aggregates()).toEqual([]);
      expect(node.aggregate("early", () => 8).result()).toBeUndefined();
    }));

  test("is not distorted by nodes that do not define it, nor by those without a value", () =>
    cluster.run(async () => {
      const made = await formed(6);
      const [a, b, c, d] = made.slice(0, 4).map((node, i) => {
        return node.aggregate("x", () => (i === 0 ? undefined : 100 * i));
      }) as [Aggregate, Aggregate, Aggregate, Aggregate];
      await holds(
        cluster,
        () => {
          for (const { mean, count, min, max } of [a, b, c, d]) {
            expect(mean).toBeCloseTo(200, 0);
            expect(count).toBeCloseTo(3, 1);
            expect([min, max]).toEqual([100, 300]);
          }
        },
        10_000,
      );
    }));

  test("on demand costs nothing until somebody wants it, and is told within seconds then", () =>
    cluster.run(async () => {
      const made = await formed(5);
      const all = made.map((node, i) => node.aggregate("x", () => i, { onDemand: true }));
      await cluster.sleep(1000);
      for (const one of all) expect([one.result(), one.estimate()]).toEqual([undefined, undefined]);
      const result = await (all[2] as Aggregate).next();
      expect(result.mean).toBeCloseTo(2, 0);
      expect(result.count).toBeCloseTo(5, 0);
      // Wishes lapse.
      const epochs = () => all.map((one) => one.result()?.epoch);
      await cluster.sleep(3000);
      const before = epochs();
      await cluster.sleep(1500);
      expect(epochs()).toEqual(before);
      expect((await (all[4] as Aggregate).next()).epoch).toBeGreaterThan(result.epoch);
    }));

  test("whose function fails has no value, and the node runs on", () =>
    cluster.run(async () => {
      const error = vi.fn<() => void>();
      const logger = { debug() {}, info() {}, warn() {}, error };
      const node = make("a", { logger });
      await node.start();
      let value: unknown = 5;
      const x = node.aggregate("x", () => {
        if (value === "throw") throw new Error("no value");
        return value as number;
      });
      await x.next();
      value = NaN;
      await holds(cluster, () => expect(error).toHaveBeenCalledTimes(1), 3000);
      value = "throw";
      await holds(cluster, () => expect(error).toHaveBeenCalledTimes(2), 3000);
      value = 6;
      await holds(cluster, () => expect(x.mean).toBe(6), 3000);
    }));

  test("is refused where its name, its function or its bounds are none", () => {
    const node = make("a");
    const option = expect.objectContaining({ code: "ERR_OPTION" });
    expect(() => node.aggregate("", () => 1)).toThrow(option);
    expect(() => node.aggregate("ä".repeat(33), () => 1)).toThrow(option);
    expect(() => node.aggregate("x", 1 as never)).toThrow(option);
    expect(() => node.aggregate("x", () => 1, { bounds: [2, 1] })).toThrow(option);
    node.aggregate("x", () => 1);
    expect(() => node.aggregate("x", () => 1)).toThrow(option);
    expect(() => cluster.createNode({ name: "b", aggregates: { cycles: 1 } })).toThrow(option);
    const none = make("c", { aggregates: false });
    expect(() => none.aggregate("x", () => 1)).toThrow(
      expect.objectContaining({ code: "ERR_STATE" }),
    );
  });
});

test("with the default epochs, each side of a partition has its own result after about 8 s", () =>
  cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c", "d"]);
    const loads = nodes.map((node, i) => node.aggregate("load", () => i));
    const ranges = () => loads.map(({ min, max }) => `${min}-${max}`);
    await cluster.sleep("12s");
    expect(ranges()).toEqual(["0-3", "0-3", "0-3", "0-3"]);
    cluster.partition(["a", "b"], ["c", "d"]);
    await cluster.sleep("9s");
    expect(ranges()).toEqual(["0-1", "0-1", "2-3", "2-3"]);
  }));
