/**
 * Promise: an upgrade loses no one-time token, and gives none twice. All nodes run in today's simulator.
 */
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const NAMES = ["a", "b", "c"];
const makeOld = await previousNodes();

const tokens = (node: HearsayNode) => node.map<string>("tokens", { policy: "majority" });

test.each([
  ["node by node", {}, [["a"], ["b"], ["c"]]],
  ["node by node with disks", { snapshots: "data" }, [["a"], ["b"], ["c"]]],
  ["all at once with disks", { snapshots: "data" }, [NAMES]],
] as const)(
  "tokens survive an upgrade, a rollback and a second upgrade, %s",
  async (_, maps, steps) => {
    let isOld = true;
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode: (options, ports) => (isOld ? makeOld(options, ports) : undefined),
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
