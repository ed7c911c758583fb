/**
 * Topics while nodes publish at the same moment, die and return: every live subscriber gets each message once, and none late.
 *
 * `HEARSAY_SEEDS` is the number of seeds for the smallest clusters; larger ones get fewer.
 */
import { expect, test } from "vitest";
import { SEED, seeds, sized } from "../../../../../../scripts/gate.mjs";
import { TopicCrowd } from "../test/topic-crowd.ts";
import { playTopics } from "../test/topic-scenario.ts";
import type { ScenarioEnd, TopicStage } from "../test/topic-scenario.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SEEDS = seeds(2, 40).length;
/** The longest delay of a message while nodes crash, ms. */
const LATEST_MS = 500;

/** Whole nodes, with membership and sockets. */
function stageOf(cluster: VirtualCluster): TopicStage {
  return {
    now: () => cluster.now(),
    live: () => cluster.nodes.map(({ name }) => name),
    topic: (node, name) => cluster.node(node).topic<number>(name, { history: false }),
    kill: (node) => void cluster.kill(node),
    restart: async (name, open) => {
      const node = await cluster.restart(name);
      open();
      await node.topic("t0", { history: false }).ready();
    },
    sleep: (ms) => cluster.sleep(ms),
  };
}

function playCluster(seed: number, size: number): Promise<ScenarioEnd> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.2, 2] } });
  return cluster.run(async () => {
    await cluster.form(Array.from({ length: size }, (_, i) => `n${i}`));
    return playTopics(stageOf(cluster), seed);
  });
}

const playCrowd = (seed: number, size: number): Promise<ScenarioEnd> =>
  playTopics(new TopicCrowd(seed, size), seed);

const scenarios = [
  ["whole nodes", 5, SEEDS, playCluster],
  ["whole nodes", 20, Math.ceil(SEEDS / 4), playCluster],
  ["whole nodes", sized(40, 100), Math.ceil(SEEDS / 40), playCluster],
  ["nodes that know who lives", 20, SEEDS, playCrowd],
  ["nodes that know who lives", 100, SEEDS, playCrowd],
  ["nodes that know who lives", sized(200, 500), Math.ceil(SEEDS / 4), playCrowd],
] as const;

test.each(scenarios)("%s: %i of them, in %i scenarios", async (_, size, count, play) => {
  for (let seed = SEED; seed < SEED + count; seed++) {
    const { wrong, latestMs } = await play(seed, size);
    expect(wrong, `seed ${seed}`).toEqual([]);
    expect(latestMs, `seed ${seed}`).toBeLessThan(LATEST_MS);
  }
});
