/**
 * Durable maps and ticks while machines, the network and the database all have faults.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { SEED, seeds } from "../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { databaseTrial } from "../test/database-trial.ts";
import { runCampaign, runTrial } from "./index.ts";

const mapOf = (node: HearsayNode) => node.map<number>("data", { durable: true });

test.each([
  ["updates are linearizable, no tick runs twice, and all replicas equal the database", false],
  ["all replicas equal a database that is restored from backups", true],
])("%s", async (_, restores) => {
  const { length } = seeds(2, 50);
  const options = { firstSeed: SEED, seeds: length, nodes: [2, 4] } as const;
  const report = await runCampaign(() => databaseTrial({ restores }), options);
  expect(report.seeds).toBe(length);
});

test.each<[string, string, (node: HearsayNode) => void]>([
  [
    "add() reads the local copy",
    "not linearizable",
    (node) => {
      const map = mapOf(node);
      map.add = async (key) => {
        const sum = (map.get(key) ?? 0) + 1;
        await map.set(key, sum);
        return sum;
      };
    },
  ],
  [
    "take() does not delete",
    "not linearizable",
    (node) => void (mapOf(node).take = (key) => mapOf(node).latest(key)),
  ],
  [
    "once() is always true",
    "ran twice",
    (node) => void (node.ring("ticks").once = async () => true),
  ],
  [
    "a watcher gets no changes",
    "the watcher of",
    (node) => void (mapOf(node).watch = () => node.on("join", () => {})),
  ],
  [
    "a replica lacks its keys",
    "the map of",
    (node) => void (mapOf(node)[Symbol.iterator] = () => new Map().entries()),
  ],
])("the trial finds that %s", async (_, message, plant) => {
  const faults = "cluster n1..n3 seed=1\npartition n1 | n2 n3\nrun 30s";
  expect(String((await runTrial(databaseTrial({ plant }), faults)).error)).toContain(message);
});
