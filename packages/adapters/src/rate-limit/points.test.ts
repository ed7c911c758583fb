/** The steps for rate-limiter-flexible. The library itself is tested in checks/packages/frameworks. */
import { expect, test } from "vitest";
import { withThreeNodes } from "../test/cluster.ts";
import { pointsOf } from "./node-points.ts";
import type { PointsStep } from "./window-steps.ts";

const HOUR = 3_600_000;

test("no older copy undoes a set, a reward or a delete, even within a millisecond or after a crash", () =>
  withThreeNodes(async (nodes, cluster) => {
    const counters = nodes.map((node) => pointsOf(node));
    const keys = Array.from({ length: 12 }, (_, i) => `client ${i}`);
    const totals = async (at: number, step: PointsStep): Promise<Set<unknown>> => {
      const all = await Promise.all(keys.map(async (key) => counters[at]?.points(key, step, true)));
      return new Set(all.map((hits) => hits?.total));
    };
    const add = (points: number): PointsStep => ({ type: "add", points, windowMs: HOUR });
    for (const at of [0, 1, 2]) expect(await totals(at, add(5))).toEqual(new Set([5 * at + 5]));
    void totals(0, { type: "set", points: 9, windowMs: HOUR });
    await totals(0, { type: "set", points: 2, windowMs: 1000 });
    expect(await totals(1, add(-3))).toEqual(new Set([-1]));
    await cluster.sleep("2s");
    expect(await totals(2, { type: "balance" })).toEqual(new Set([undefined]));
    await totals(2, add(4));
    expect(await totals(0, { type: "delete" })).toEqual(new Set([4]));
    await totals(0, add(1));
    await cluster.sleep(100);
    await cluster.kill("a");
    await cluster.sleep("20s");
    expect(await totals(2, add(1))).toEqual(new Set([2]));
  }));
