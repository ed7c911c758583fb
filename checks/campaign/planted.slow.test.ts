/** Each checker finds a bug that is planted in the nodes, and each bound on a cost can be exceeded. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { parsePlan } from "./plan/plan.ts";
import { AGREEMENT_BUGS } from "./planted/agreement.ts";
import { MESSAGING_BUGS } from "./planted/messaging.ts";
import { inMap, inTopic, replace } from "./planted/planting.ts";
import { STATE_BUGS } from "./planted/state.ts";
import type { Plant } from "./run/machines.ts";
import { runPlan } from "./run/run.ts";
import { Tally } from "./verdict/tally.ts";
import { describeFinding, judge, unexpected } from "./verdict/verdict.ts";
import { WORKLOADS } from "./workloads/index.ts";

const BUGS = [...AGREEMENT_BUGS, ...STATE_BUGS, ...MESSAGING_BUGS];

const verdictOf = async (plan: string, plant?: Plant) =>
  judge(await runPlan(parsePlan(plan), plant));

afterEach(() => void vi.restoreAllMocks());

test.each([...new Set(BUGS.map(([, , plan]) => plan))])(
  "without a bug, no checker fails: %s",
  async (plan) => {
    expect(unexpected(await verdictOf(plan)).map(describeFinding)).toEqual([]);
  },
);

test.each(BUGS)('"%s" finds that %s', async (checker, _, plan, plant) => {
  expect(unexpected(await verdictOf(plan, plant)).map((it) => it.checker)).toContain(checker);
});

test("every checker has a planted bug", async () => {
  const all = Object.keys(WORKLOADS).filter((name) => name !== "sets");
  const { examined } = await verdictOf(`service policy=majority size=1 workloads=${all.join()}`);
  expect(new Set(BUGS.map(([checker]) => checker))).toEqual(new Set(examined.keys()));
});

describe("the median of five histories shows", () => {
  const LINE =
    "workloads=bulk requestMs=0;run 8000;line m2 256 for 60000;call m1 m2 bulk.read;run 3000;call m2 bulk.measure";
  const thrice = inMap("bulk", (map) =>
    replace(map, "set", (real, key, value) => real(key, String(value).repeat(3) as never)),
  );
  const lateMessages = inTopic("", (topic, _, { cluster }) =>
    replace(
      topic,
      "publish",
      async (real, value) => void cluster.setTimeout(() => void real(value), 700),
    ),
  );
  const lateWrites = inMap("", (map, _, { cluster }) =>
    replace(
      map,
      "set",
      async (real, key, value) => void cluster.setTimeout(() => void real(key, value), 500),
    ),
  );
  const lateJobs: Plant = (node, { cluster }) =>
    replace(node, "single", (real, name, run) =>
      real(name, (it) => cluster.sleep(4000).then(() => run(it))),
    );
  const PUBLISHED = "workloads=topics requestMs=0;run 15000;call m1 publish;run 5000";

  test.each<[string, string, string, Plant]>([
    ["a copy with thrice the bytes", "crossings", `size=2 ${LINE};call m1 bulk.write`, thrice],
    ["a hand-over with thrice the bytes", "crossings", `size=2 ${LINE};call m2 bulk.write`, thrice],
    [
      "a topic with thrice the bytes",
      "crossings",
      `size=2 ${LINE.replace("m1 m2 bulk.read", "m2 bulk.subscribe")};call m1 bulk.publish`,
      inTopic("bulk", (topic) =>
        replace(topic, "publish", (real, value) => real(String(value).repeat(3) as never)),
      ),
    ],
    [
      "messages that only repair brings",
      "delay of a message",
      `kind=gossip ${PUBLISHED}`,
      lateMessages,
    ],
    ["slow rumors", "delay of a rumor", `kind=gossip protocol=push ${PUBLISHED}`, lateMessages],
    [
      "writes that only repair brings",
      "delay of a write",
      "kind=gossip workloads=maps requestMs=0;run 15000;call m1 map.set held;run 5000",
      lateWrites,
    ],
    ["a slow failover", "failover", "workloads=job;run 25000;kill leader", lateJobs],
  ])("%s", async (_, cost, plan, plant) => {
    const [sound, planted] = [new Tally(), new Tally()];
    for (const [tally, verdict] of [
      [sound, await verdictOf(`service ${plan}`)],
      [planted, await verdictOf(`service ${plan}`, plant)],
    ] as const) {
      for (let i = 0; i < 5; i++) tally.add("the plan", verdict);
    }
    expect(sound.failures).toEqual([]);
    expect(planted.exceededBounds.join()).toMatch(new RegExp(`^${cost}.*median`, "u"));
  });
});
