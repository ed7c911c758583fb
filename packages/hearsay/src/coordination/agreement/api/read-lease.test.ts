/** When the next leader waits for a read lease, and when it does not. */
import { expect, test } from "vitest";
import { timingOf } from "../protocol/index.ts";
import { crash } from "./test/crashes.ts";
import { kill, restart, shun } from "./test/faults.ts";
import * as machine from "./test/machine.ts";
import { PROBE_INTERVAL_MS } from "./test/model-node.ts";
import type { ModelState, Setting } from "./test/model-state.ts";
import { settledState } from "./test/settled-state.ts";

const { readLeaseMs, readGraceMs, staggerMs } = timingOf(PROBE_INTERVAL_MS);
const MAP = { rule: "majority", nodes: 3, hasMap: true } as const;

function withLease(setting: Partial<Setting> = {}): ModelState {
  const model = settledState({ ...MAP, ...setting }, machine);
  expect(model.nodes[0]!.hasReadLease(model.around.time)).toBe(true);
  return model;
}

function msUntilNextLeader(model: ModelState): number {
  const { time } = model.around;
  const hasLeader = (): boolean => model.nodes.slice(1).some(({ ring }) => ring?.role.lead);
  expect(model.runUntil(hasLeader)).toBe(true);
  return model.around.time - time;
}

test("a leader that may still run is waited out", () => {
  const model = withLease();
  kill(model, 0);
  const ms = msUntilNextLeader(model);
  expect(ms).toBeGreaterThan(readLeaseMs / 2);
  expect(ms).toBeLessThan(readGraceMs + 3 * staggerMs);
});

test.each([3, 2])("a leader of %i that has certainly exited is not waited out", (nodes) => {
  const model = withLease({ nodes, hasDiscovery: true });
  crash(model, [0]);
  expect(msUntilNextLeader(model)).toBeLessThan(3 * staggerMs);
});

test("a leader that hands over is not waited out", () => {
  const model = withLease();
  model.command(0, { type: "close" });
  expect(msUntilNextLeader(model)).toBe(0);
});

test("without reads, the lease lapses and delays no election", () => {
  const model = settledState({ ...MAP, isIdle: true }, machine);
  expect(model.nodes[0]!.hasReadLease(model.around.time)).toBe(false);
  kill(model, 0);
  expect(msUntilNextLeader(model)).toBeLessThan(3 * staggerMs);
});

test("a voter without a promise does not count for a lease", () => {
  const hasLease = (unpromising: string): boolean => {
    const model = settledState({ ...MAP, unpromising }, machine);
    return model.nodes[0]!.hasReadLease(model.around.time);
  };
  expect(["c", "bc"].map(hasLease)).toEqual([true, false]);
});

test("a recovery waits out the lease whose promises were lost in restarts", () => {
  const model = withLease({ nodes: 5 });
  shun(model, 0);
  for (const i of [1, 2, 3]) restart(model, i);
  expect(model.nodes[0]!.hasReadLease(model.around.time)).toBe(true);
  expect(msUntilNextLeader(model)).toBeGreaterThanOrEqual(readGraceMs);
  expect(model.properties.reached).toContain("memory lost");
});
