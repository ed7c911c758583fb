/**
 * The checkers of `hearsay sim trials` find planted faults in shared maps, counters and state.
 * Nodes of the previous release follow the compaction of a counter.
 */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { runTrial, VirtualCluster } from "hearsay/sim";
import type { Trial } from "hearsay/sim";
import { expect, test } from "vitest";
import { sharedState } from "../../packages/lab/src/sim/shared-state.ts";
import type { SharedStateCheck } from "../../packages/lab/src/sim/shared-state.ts";
import { isNightly } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const makePrevious = await previousNodes();

interface Fault {
  readonly fault: string;
  readonly check: SharedStateCheck;
  /** Chooses the load. */
  readonly seed: number;
  readonly faults: string;
  /** Gives a trial the symptom of the bug. */
  readonly plant: (trial: Trial) => Trial;
  readonly message: RegExp;
}

/** Does damage after the program's last write, and before the checkers run. */
function afterWrites(
  damage: (node: HearsayNode, cluster: VirtualCluster) => unknown,
): Fault["plant"] {
  return (trial) => ({
    ...trial,
    async check(cluster) {
      await cluster.sleep("1m");
      await damage(cluster.node("n1"), cluster);
      await trial.check?.(cluster);
    },
  });
}

const REDEPLOYED = "run 3s\nrestart n1\n".repeat(8);

const FAULTS: readonly Fault[] = [
  {
    fault: "a write of a node whose clock is an hour back was acknowledged and then lost",
    check: "maps",
    seed: 1,
    faults: "cluster n1..n2 seed=1\nrun 5s\nclock n1 -1h\nrestart n1\nrun 10s\ncalm",
    plant: afterWrites((node) => {
      const map = node.map("shared");
      return Promise.all([...map.keys()].map((key) => map.delete(key)));
    }),
    message: /has lost write \d+ of key/u,
  },
  {
    fault: "after many processes, what new ones added did not reach all nodes",
    check: "counters",
    seed: 3,
    faults: `cluster n1..n3 seed=3\n${REDEPLOYED}calm`,
    plant: afterWrites((node, cluster) => {
      cluster.partition(["n1"], ["n2", "n3"]);
      return node.counter("writes").add(1);
    }),
    message: /not met within 1m: all nodes have the same counter/u,
  },
  {
    fault: "keys of the state that had expired took the room of others",
    check: "state",
    seed: 3,
    faults: "cluster n1..n3 seed=3\ncalm",
    plant: afterWrites((node) => node.state.delete("writes")),
    message: /not met within 1m: all nodes have the latest state/u,
  },
  {
    fault: "a newcomer was ready without the large values",
    check: "newcomer",
    seed: 1,
    faults: "cluster n1..n3 seed=1\ncalm",
    plant: (trial) => ({
      ...trial,
      makeNode: (options, ports) =>
        options.name.startsWith("newcomer")
          ? new HearsayNode(resolveNodeOptions({ ...options, seeds: [] }), ports)
          : undefined,
    }),
    message: /a newcomer is ready with \d+ of \d+ keys/u,
  },
  {
    fault: "a damaged bit cost all that followed in a snapshot",
    check: "powerCut",
    seed: 4,
    faults: "cluster n1..n3 seed=4\ncalm",
    // Without snapshots, nothing survives.
    plant: (trial) => ({ ...trial, options: { preset: "local" } }),
    message: /not met within 1m: all nodes have the map from before/u,
  },
];

test.each(FAULTS)("$check: $fault", { timeout: 600_000 }, async (fault) => {
  const { check, seed, faults, plant, message } = fault;
  const today = await runTrial(sharedState(seed, [check]), faults);
  expect(today.error).toBeUndefined();
  const planted = await runTrial(plant(sharedState(seed, [check])), faults);
  expect(String(planted.error)).toMatch(message);
});

test.runIf(isNightly)(
  "old nodes count right while today's fold the sums of 1,400 processes",
  async () => {
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode: (options, ports) =>
        ["old", "away"].includes(options.name) ? makePrevious(options, ports) : undefined,
    });
    const story = async (): Promise<void> => {
      const maps = { forgetAfterMs: 20_000, snapshots: "data" };
      const nodes = await cluster.form(["new", "old", "away"], { preset: "local", maps });
      const [today, , away] = nodes;
      const values = (): number[] => nodes.map((node) => node.counter("hits").value);
      for (const node of nodes) await node.counter("hits").add(10_000);
      await cluster.sleep("5s");
      await cluster.launch({ name: "busy", preset: "local", seeds: ["new"] });
      cluster.partition(["away"], ["new", "old", "busy"]);
      await away.counter("hits").add(500_000);
      for (let i = 0; i < 1400; i++) {
        const node = await cluster.restart("busy");
        await node.counter("hits").add(1, { copies: 1 });
      }
      await cluster.sleep("60s");
      await today.counter("hits").add(1);
      await cluster.sleep("10s");
      const snapshot = Buffer.concat([...cluster.disk("new").copy().values()]);
      expect(snapshot.toString("latin1")).toMatch(/=[\da-z]{7},[\da-z]+,[\da-z]+/u);
      cluster.repair();
      await away.join([today.address]);
      await cluster.sleep("30s");
      expect(values()).toEqual([531_401, 531_401, 531_401]);
    };
    await cluster.run(story, { within: "2h" });
  },
  600_000,
);
