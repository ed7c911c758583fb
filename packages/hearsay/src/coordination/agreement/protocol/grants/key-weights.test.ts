import { expect, test, vi } from "vitest";
import type { NodeSignal } from "../../../../core/kernel/index.ts";
import { DEGRADED_SHARE } from "../../../../cluster/ownership/index.ts";
import { nextView } from "../group/next-view.ts";
import { LedRing } from "../test/led-ring.ts";
import { nextWeight, noteEvictions } from "./key-weights.ts";

const weightOfC = (step: LedRing, current = 0) =>
  nextWeight(step, step.lead, step.follower("c"), current);

function evict(step: LedRing, name: string, times: readonly number[]): void {
  step.silence(name);
  for (const ms of times)
    noteEvictions(step.at(ms), step.lead, step.replicated.members, [step.follower(name).run]);
}

test("the leader lowers a degraded member's weight in two steps, and admits it with the low weight", () => {
  const step = new LedRing();
  const next = () => nextView(step, step.lead, step.replicated)[2];
  step.degraded.add("c");
  expect(next()).toMatchObject({ weight: DEGRADED_SHARE, settledWeight: 1, isVoter: true });
  step.replicated.members = step.replicated.members.slice(0, 2);
  expect(next()).toMatchObject({ weight: DEGRADED_SHARE, settledWeight: 0, isVoter: true });
});

test("a member that answers while it is listed as dead keeps its keys, but gains none", () => {
  const step = new LedRing();
  step.cluster.handle({ type: "peerDown", peer: 3 } as NodeSignal, "c", step.now);
  expect([weightOfC(step, 1), weightOfC(step, 0)]).toEqual([1, DEGRADED_SHARE]);
});

test("a second eviction within a minute withholds the keys for a minute", () => {
  const step = new LedRing();
  evict(step, "c", [0, 60_000]);
  expect(weightOfC(step)).toBe(1);
  evict(step, "c", [70_000]);
  expect([129_999, 130_000].map((ms) => weightOfC(step.at(ms)))).toEqual([DEGRADED_SHARE, 1]);
});

test("no keys are withheld from more than a third of the members, or without degradation", () => {
  const [many, disabled] = [new LedRing(), new LedRing()];
  for (const name of "bc") evict(many, name, [0, 0]);
  vi.spyOn(disabled.cluster, "isDegradationEnabled", "get").mockReturnValue(false);
  evict(disabled, "c", [0, 0]);
  expect([weightOfC(many), weightOfC(disabled)]).toEqual([1, 1]);
});
