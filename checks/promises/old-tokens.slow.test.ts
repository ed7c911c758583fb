/**
 * Promise: an upgrade loses no one-time token, and gives none twice. All nodes run in today's simulator.
 */
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const NAMES = ["a", "b", "c"];
const builds = { "0.4.1": await nodesOf("0.4.1"), "0.5": await nodesOf("0.5") };

const tokens = (node: HearsayNode) => node.map<string>("tokens", { policy: "majority" });

test.each([
  ["0.5", "node by node", {}, [["a"], ["b"], ["c"]]],
  ["0.5", "node by node with disks", { snapshots: "data" }, [["a"], ["b"], ["c"]]],
  ["0.4.1", "all at once with disks", { snapshots: "data" }, [NAMES]],
] as const)(
  "tokens survive an upgrade from %s, a rollback and a second upgrade, %s",
  async (version, _, maps, steps) => {
    let isOld = true;
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode: (options, ports) => (isOld ? builds[version](options, ports) : undefined),
    });
    await cluster.run(async () => {
      await cluster.form(NAMES, { seeds: NAMES, maps }, (node) => void tokens(node));
      const map = () => tokens(cluster.node("a"));
      const keys: string[] = [];
      for (isOld of [false, true, false]) {
        for (const names of steps) {
          const key = `token ${keys.length}`;
          keys.push(key);
          await map().update(key, () => key);
          await Promise.all(names.map((name) => cluster.node(name).close()));
          await Promise.all(names.map((name) => cluster.restart(name)));
          await cluster.sleep("5s");
        }
      }
      for (const key of keys)
        expect([await map().take(key), await map().take(key)]).toEqual([key, undefined]);
    });
  },
);
