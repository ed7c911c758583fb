import { expect, test } from "vitest";
import type { AggregateResult } from "../protocol/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NODES = 33;
const MEAN = 16;

/** The results of all nodes for a minute. Node 0 has the value 0, node 1 the value 1, … */
async function resultsAt(latencyMs: number, loss: number): Promise<AggregateResult[]> {
  const cluster = new VirtualCluster({ network: { latencyMs, loss } });
  const names = Array.from({ length: NODES }, (_, i) => `n${i}`);
  const nodes = await cluster.form(names, { preset: "wan" });
  const places = nodes.map((node, i) => node.aggregate("place", () => i));
  await cluster.sleep("20s");
  const results: AggregateResult[] = [];
  for (const place of places) place.subscribe((result) => void results.push(result));
  await cluster.sleep("1m");
  return results;
}

/** The value that no more than this share of the values exceeds. */
function min(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] as number;
}

// On a slow network, the worst of 500 results varies by a factor of two, so only its stated error bounds it.
test.each([
  [1, 0, 1, 0.001],
  [150, 0, 0.95, 0.05],
  [150, 0.05, 0.95, 0.1],
])(
  "%i ms one way and a loss of %f: results are about right, and say how far they are off",
  async (latencyMs, loss, share, tolerance) => {
    const results = await resultsAt(latencyMs, loss);
    expect(results.length).toBeGreaterThan(10 * NODES);
    const offs = results.map(({ mean }) => Math.abs(mean - MEAN));
    expect(min(offs, share) / MEAN).toBeLessThan(tolerance);
    const ofStated = results.map(({ mean, meanError }) => Math.abs(mean - MEAN) / meanError);
    expect(min(ofStated, 0.95)).toBeLessThan(2);
    expect(Math.max(...ofStated)).toBeLessThan(4);
    const counted = results.flatMap(({ count, countError }) => {
      return count === undefined || countError === undefined
        ? []
        : [Math.abs(count - NODES) / countError];
    });
    expect(min(counted, 0.9)).toBeLessThan(3.5);
  },
);
