import { expect, it } from "vitest";
import type { CrowdRun } from "./run-crowd.ts";
import { NO_NETWORK } from "./network-state.ts";
import type { ClusterRun } from "./run-cluster.ts";
import { stepFrom } from "./steps.ts";

const view = (at: number, text: string) =>
  ({ at, node: "a", about: "b", state: "dead", text }) as const;
const CLUSTER: ClusterRun = {
  type: "cluster",
  names: ["a", "b"],
  packets: [],
  starts: [],
  views: [view(-5, "joins"), view(1000, "suspects b"), view(1005, "suspects b"), view(2000, "")],
  marks: [{ at: 500, text: "kill b", down: ["b"], paused: [], size: 2, network: NO_NETWORK }],
  conditions: [],
  spans: [],
  endsAt: 3000,
  file: "",
};
const CROWD: CrowdRun = { type: "crowd", moments: [], marks: [], spans: [], endsAt: 4, file: "" };

it("goes from event to event, there and back", () => {
  const there = [0, 1, 2].reduce((path) => [...path, stepFrom(CLUSTER, path.at(-1) ?? 0, 1)], [0]);
  expect(there).toEqual([0, 501, 1001, 3000]);
  expect(stepFrom(CLUSTER, 1001, -1)).toBe(501);
  expect(stepFrom(CLUSTER, 501, -1)).toBe(0);
});

it("goes from round to round", () => {
  expect([stepFrom(CROWD, 1.6, 1), stepFrom(CROWD, 4, 1), stepFrom(CROWD, 0, -1)]).toEqual([
    2, 4, 0,
  ]);
});
