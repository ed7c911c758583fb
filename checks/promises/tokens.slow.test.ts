/** Each release continues from the votes and snapshots that the other has left on the disks. */
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const NAMES = ["a", "b", "c"];
const makeOld = await previousNodes();

const tokens = (node: HearsayNode) => node.map<string>("tokens", { policy: "majority" });

test("tokens survive an upgrade, a rollback and a second upgrade of all nodes at once", async () => {
  let isOld = true;
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (isOld ? makeOld(options, ports) : undefined),
  });
  await cluster.run(async () => {
    const maps = { snapshots: "data" };
    await cluster.form(NAMES, { seeds: NAMES, maps }, (node) => void tokens(node));
    const map = () => tokens(cluster.node("a"));
    const keys: string[] = [];
    for (isOld of [false, true, false]) {
      const key = `token ${keys.length}`;
      keys.push(key);
      await map().update(key, () => key);
      await Promise.all(NAMES.map((name) => cluster.node(name).close()));
      await Promise.all(NAMES.map((name) => cluster.restart(name)));
      await cluster.sleep("5s");
    }
    for (const key of keys)
      expect([await map().take(key), await map().take(key)]).toEqual([key, undefined]);
  });
});
