/**
 * Promise: an upgrade loses no one-time token, and gives none twice. All nodes run in today's simulator.
 */
import { readFileSync } from "node:fs";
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

// Three nodes of 0.4.1 stored two tokens, took one, and closed, within two seconds of the same virtual clock.
test("tokens survive on the disks of 0.4.1", async () => {
  const disks: Record<string, Record<string, string>> = JSON.parse(
    readFileSync(new URL("snapshots/tokens-of-0.4.1.json", import.meta.url), "utf8"),
  );
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    await cluster.sleep("2s");
    const start = async (name: string) => {
      const node = cluster.createNode({ name, seeds: NAMES, maps: { snapshots: "data" } });
      const files = Object.entries(disks[name]!);
      cluster
        .disk(name)
        .replace(new Map(files.map(([file, text]) => [file, Buffer.from(text, "base64")])));
      await node.start();
      await tokens(node).ready();
    };
    await Promise.all(NAMES.map(start));
    const map = tokens(cluster.node("a"));
    expect(await map.take("kept")).toBe("kept");
    expect([await map.take("kept"), await map.take("taken")]).toEqual([undefined, undefined]);
  });
});
