/** Aggregates, as an application uses them, on real sockets. A busy machine loses answers, and so distorts results. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { createNode } from "../../entry/index.ts";
import type { AggregateResult, HearsayNode, NodeOptions } from "../../entry/index.ts";

const nodes: HearsayNode[] = [];

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

/** An epoch of 0.6 s. */
const aggregates = { intervalMs: 30, cycles: 20, replyMs: 15 };

function make(name: string, options: Partial<NodeOptions> = {}): HearsayNode {
  const node = createNode({ name, bind: "127.0.0.1:0", preset: "local", aggregates, ...options });
  nodes.push(node);
  return node;
}

/** Nodes `n0`, `n1`, … that know each other. */
async function cluster(count: number): Promise<HearsayNode[]> {
  const made: HearsayNode[] = [];
  for (let i = 0; i < count; i++) {
    const node = make(`n${i}`);
    await node.start();
    if (i > 0) await node.join((made[0] as HearsayNode).address);
    made.push(node);
  }
  await vi.waitFor(
    () => {
      for (const node of made) expect(node.members()).toHaveLength(count);
    },
    { timeout: 8000 },
  );
  return made;
}

describe("an aggregate", () => {
  test("tells every node the same, follows values, and an epoch after a kill counts the live members", async () => {
    const made = await cluster(6);
    let extra = 0;
    const loads = made.map((node, i) => node.aggregate("load", () => 10 * i + extra));
    await vi.waitFor(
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
      { timeout: 8000 },
    );
    extra = 100;
    await made[5]!.stop();
    await vi.waitFor(
      () => {
        for (const { mean, count, max } of loads.slice(0, 5)) {
          expect(mean).toBeCloseTo(120, 1);
          expect(count).toBeCloseTo(5, 1);
          expect(max).toBe(140);
        }
      },
      { timeout: 10_000 },
    );
  });
});
