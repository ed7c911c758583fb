/** Topics repeat and reorder nothing, and lose nothing in silence, whatever happens; and each checker finds a planted fault. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { isNightly, SEED, seeds } from "../../../../scripts/gate.mjs";
import { Grafts } from "../../../hearsay/src/cluster/topics/protocol/grafts.ts";
import { Topic } from "../../../hearsay/src/gossip/topic/api/topic.ts";
import { planWithLines, topicTrial } from "../test/topic-trial.ts";
import { runCampaign } from "./program-campaign.ts";
import { runTrial } from "./trial.ts";

const HOUR_MS = 3_600_000;

async function campaign(nodes: readonly [number, number], count: number, more: object = {}) {
  const tally = { delivered: 0, relayed: 0, missed: 0 };
  const options = { nodes, seeds: count, firstSeed: SEED, maxTries: 30, ...more };
  await runCampaign((seed) => topicTrial(seed, tally, "plan" in more), options);
  if (count > 30) process.stdout.write(`${nodes}, ${count} seeds: ${JSON.stringify(tally)}\n`);
  return tally;
}

function campaignWithLines(nodes: readonly [number, number], count: number, more: object = {}) {
  return campaign(nodes, count, { plan: (seed: number) => planWithLines(seed, nodes), ...more });
}

afterEach(() => void vi.restoreAllMocks());

test(
  "among few subscribers",
  async () => {
    const { delivered, missed } = await campaign([2, 6], seeds(4, 50).length);
    expect(Math.min(delivered, missed)).toBeGreaterThan(10);
  },
  HOUR_MS,
);

test.for([
  ["subscribes", 5_440_005, ""],
  ["starts", 5_440_035, "add x1\n"],
] as const)(
  "a node that %s while it is isolated gets or reports every later message",
  async ([, seed, start]) => {
    const trial = topicTrial(seed, { delivered: 0, relayed: 0, missed: 0 }, false);
    const faults = `cluster n1..n4 seed=${seed}\nisolate n1 n2 n3 n4\n${start}run 45000ms\n`;
    expect(await runTrial(trial, faults)).not.toHaveProperty("error");
  },
);

test(
  "among so many that they pass messages on",
  async () => {
    const { relayed } = await campaign([15, 18], seeds(1, 4).length);
    expect(relayed).toBeGreaterThan(100);
  },
  HOUR_MS,
);

test(
  "among few subscribers with slow lines",
  async () => {
    const { delivered } = await campaignWithLines([2, 6], seeds(2, 50).length);
    expect(delivered).toBeGreaterThan(10);
  },
  HOUR_MS,
);

test.for([
  ["the row of a restarted subscriber is replaced", 5_900_058],
  ["the tree changes", 5_900_199],
  ["a restarted subscriber is on a slow line", 5_900_442],
] as const)("a request that waits for a full session is answered although %s", async ([, seed]) => {
  const trial = topicTrial(seed, { delivered: 0, relayed: 0, missed: 0 }, true);
  expect(await runTrial(trial, planWithLines(seed, [2, 6]))).not.toHaveProperty("error");
});

test.runIf(isNightly)(
  "among subscribers that pass messages on over slow lines",
  async () => {
    const { relayed } = await campaignWithLines([15, 18], seeds(1, 4).length);
    expect(relayed).toBeGreaterThan(100);
  },
  HOUR_MS,
);

describe("a planted fault is found:", () => {
  const partitions = (firstSeed: number) => {
    return campaign([4, 4], 12, { faults: ["partition"], firstSeed, maxTries: 0 });
  };

  test("a run that comes twice", async () => {
    const { deliverRun } = Topic.prototype;
    vi.spyOn(Topic.prototype, "deliverRun").mockImplementation(function (this: Topic, run) {
      deliverRun.call(this, run);
      deliverRun.call(this, run);
    });
    await expect(partitions(1)).rejects.toThrow("repeated: ");
  });

  test("a run that is overtaken", async () => {
    const { deliverRun } = Topic.prototype;
    const held = new Map<Topic, Parameters<typeof deliverRun>[0]>();
    vi.spyOn(Topic.prototype, "deliverRun").mockImplementation(function (this: Topic, run) {
      const earlier = held.get(this);
      if (earlier === undefined) return void held.set(this, run);
      held.delete(this);
      deliverRun.call(this, run);
      deliverRun.call(this, earlier);
    });
    await expect(partitions(1)).rejects.toThrow("reordered: ");
  });

  test("nobody asks for what was announced", async () => {
    vi.spyOn(Grafts.prototype, "onAnnounced").mockImplementation(() => {});
    await expect(partitions(2)).rejects.toThrow("lost: ");
  });

  test("a loss is kept secret", async () => {
    vi.spyOn(Topic.prototype, "miss").mockImplementation(() => {});
    await expect(partitions(1)).rejects.toThrow("lost: ");
  });

  test("a loss is overstated", async () => {
    const { miss } = Topic.prototype;
    vi.spyOn(Topic.prototype, "miss").mockImplementation(function (this: Topic, origin, count = 1) {
      miss.call(this, origin, 100 * count);
    });
    await expect(partitions(1)).rejects.toThrow("reported: ");
  });
});
