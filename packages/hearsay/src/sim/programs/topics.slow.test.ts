/**
 * Topics while nodes publish at the same moment, die and return: every living subscriber gets each message once, and none late.
 *
 * `HEARSAY_SEEDS` is the number of seeds for the smallest clusters; larger ones get fewer. @default 40
 * `HEARSAY_FIRST_SEED` is the first of them. @default 1
 */
import { expect, test } from "vitest";
import { TopicCrowd } from "../test/topic-crowd.ts";
import { playTopics } from "../test/topic-story.ts";
import type { StoryEnd, TopicStage } from "../test/topic-story.ts";
import { VirtualCluster } from "./virtual-cluster.ts";

const SEEDS = Number(process.env["HEARSAY_SEEDS"] ?? 40);
const FIRST_SEED = Number(process.env["HEARSAY_FIRST_SEED"] ?? 1);
/** What docs/topics.md promises while nodes crash, ms. */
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

function playCluster(seed: number, size: number): Promise<StoryEnd> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.2, 2] } });
  return cluster.run(async () => {
    await cluster.form(Array.from({ length: size }, (_, i) => `n${i}`));
    return playTopics(stageOf(cluster), seed);
  });
}

const playCrowd = (seed: number, size: number): Promise<StoryEnd> =>
  playTopics(new TopicCrowd(seed, size), seed);

const stories = [
  ["whole nodes", 5, SEEDS, playCluster],
  ["whole nodes", 20, Math.ceil(SEEDS / 4), playCluster],
  ["whole nodes", 100, Math.ceil(SEEDS / 40), playCluster],
  ["nodes that know who lives", 20, SEEDS, playCrowd],
  ["nodes that know who lives", 100, SEEDS, playCrowd],
  ["nodes that know who lives", 500, Math.ceil(SEEDS / 4), playCrowd],
] as const;

test.each(stories)(
  "%s: %i of them, in %i stories",
  async (_, size, seeds, play) => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed++) {
      const { wrong, latestMs } = await play(seed, size);
      expect(wrong, `seed ${seed}`).toEqual([]);
      expect(latestMs, `seed ${seed}`).toBeLessThan(LATEST_MS);
    }
  },
  600_000,
);
