/** A snapshot does not bring a deleted key back, and does not hang a start. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const maps = { snapshots: "data", forgetAfterMs: 20_000 };

describe.each(["last-writer-wins", "observed-remove"] as const)("in a %s map", (conflict) => {
  const admins = (node: HearsayNode) => node.map("admins", { conflict });

  /** The snapshot of bob has a key that ann has deleted. Ann has forgotten the deletion. */
  function play(
    seed: number,
    tell: (cluster: VirtualCluster, ann: HearsayNode) => Promise<void>,
  ): Promise<void> {
    const cluster = new VirtualCluster({ seed });
    return cluster.run(async () => {
      const [ann, bob] = await cluster.form(["ann", "bob"], { maps });
      for (const node of [ann, bob]) await admins(node).ready();
      for (const key of ["eve", "kim"]) await admins(ann).set(key, true, { copies: "all" });
      await bob.close();
      await admins(ann).delete("eve");
      await cluster.sleep("90s");
      await tell(cluster, ann);
    });
  }

  test.each([0, 500, 1500, 4000])(
    "the key is absent at ready() if the other replica pauses for %i ms",
    (ms) =>
      play(1, async (cluster) => {
        const bob = await cluster.launch({ name: "bob", seeds: ["ann"], maps });
        await bob.ready();
        await cluster.sleep("1s");
        if (ms > 0) cluster.pause("ann", ms);
        await admins(bob).ready();
        expect([...admins(bob).keys()]).toEqual(["kim"]);
      }),
  );

  test.each([1, 2, 3])(
    "the key is absent at ready() if both restart from snapshots, seed %i",
    (seed) =>
      play(seed, async (cluster, ann) => {
        await ann.close();
        const nodes = await cluster.form(["bob", "ann", "new"], { maps });
        const keysAtReady = async (node: HearsayNode): Promise<string[]> => {
          await admins(node).ready();
          return [...admins(node).keys()];
        };
        expect(await Promise.all(nodes.map(keysAtReady))).toEqual([["kim"], ["kim"], ["kim"]]);
      }),
  );

  test("a newer snapshot deletes the key again at a replica that started first", () =>
    play(1, async (cluster, ann) => {
      await ann.close();
      const bob = await cluster.launch({ name: "bob", maps });
      await admins(bob).ready();
      await admins(bob).set("new", true);
      const back = await cluster.launch({ name: "ann", seeds: ["bob"], maps });
      await admins(back).ready();
      expect([...admins(back).keys()].toSorted()).toEqual(["kim", "new"]);
      await cluster.sleep("3s");
      expect([...admins(bob).keys()].toSorted()).toEqual(["kim", "new"]);
    }));

  test("a successor knows of the deletion", () =>
    play(1, async (cluster, ann) => {
      const next = await cluster.launch({ name: "next", seeds: ["ann"], maps });
      await admins(next).ready();
      await ann.close();
      const bob = await cluster.launch({ name: "bob", seeds: ["next"], maps });
      await admins(bob).ready();
      expect([...admins(bob).keys()]).toEqual(["kim"]);
    }));
});

test("a store that hangs is reported, and its snapshot is loaded when it answers", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    let saved: Uint8Array | undefined;
    const storeWith = (delayMs: number) => ({
      maps: async () => [],
      read: () => cluster.sleep(delayMs).then(() => saved),
      write: async (_: string, pieces: Iterable<Uint8Array>) => {
        saved = Uint8Array.from([...pieces].flatMap((piece) => Array.from(piece)));
      },
    });
    const first = await cluster.launch({ name: "a", maps: { snapshots: storeWith(0) } });
    await first.map("m").ready();
    await first.map("m").set("k", 1);
    await first.close();
    const node = await cluster.launch({ name: "b", maps: { snapshots: storeWith(60_000) } });
    const codes: string[] = [];
    node.on("trouble", ({ error }) => codes.push(error.code));
    const began = cluster.now();
    await node.map("m").ready();
    expect(cluster.now() - began).toBeLessThan(15_000);
    await cluster.until(() => node.map("m").has("k"), { within: "2m" });
    expect(codes).toEqual(["ERR_SNAPSHOT"]);
  });
});
