/** Machines that start from one image have copies of one snapshot directory. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayError } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const policy = "majority";
const NAMES = ["a", "b", "c"];
const numbers = (node: HearsayNode) => node.map<number>("numbers", { policy });
const maps = { snapshots: "data" };
const FINDING = { discovery: { discovery: "auto" }, seeds: { seeds: NAMES } } as const;

/** A node has given the number 1, and has stopped. */
async function imageOf(how: string, seed: number) {
  const cluster = new VirtualCluster({ seed });
  const reporters = new Set<string>();
  const program = (node: HearsayNode): void => {
    node.on("trouble", ({ error }) => {
      if ((error as HearsayError).received === "copy") reporters.add(node.name);
    });
    numbers(node);
    node.ring("hearsay.locks", { policy });
  };
  await cluster.run(async () => {
    const image = await cluster.launch({ name: "image", discovery: "auto", maps }, program);
    await numbers(image).add("next", 1);
    await image.lock("billing", () => {});
    await (how === "closed" ? image.close() : cluster.kill(image));
    await cluster.sleep("1m");
  });
  const start = async (name: string, options: object, isCopy = true): Promise<HearsayNode> => {
    const node = cluster.createNode({ name, maps, ...options });
    if (isCopy) cluster.disk(name).replace(cluster.disk("image").copy());
    await cluster.run(() => node.start());
    program(node);
    return node;
  };
  return { cluster, reporters, start };
}

const SCENES = ["closed", "killed"].flatMap((how) =>
  (["discovery", "seeds"] as const).flatMap((by) =>
    ["abc", "bc"].flatMap((copies) => seeds(1, 10).map((seed) => ({ how, by, copies, seed }))),
  ),
);

test.for(SCENES)(
  "copies of one folder become separate voters: $copies of a $how node, with $by, seed $seed",
  async ({ how, by, copies, seed }) => {
    const { cluster, reporters, start } = await imageOf(how, seed);
    await cluster.run(async () => {
      const nodes = await Promise.all(
        NAMES.map((name) => start(name, FINDING[by], copies.includes(name))),
      );
      await cluster.sleep("30s");
      expect([...reporters].toSorted()).toEqual([...copies]);
      const given: number[] = [];
      for (const node of nodes) {
        cluster.links.isolate([node.name]);
        await cluster.sleep("20s");
        const results = await Promise.allSettled(nodes.map((one) => numbers(one).add("next", 1)));
        given.push(...results.flatMap((one) => (one.status === "fulfilled" ? one.value : [])));
        cluster.repair();
        await cluster.sleep("40s");
      }
      expect(given.toSorted((x, y) => x - y)).toEqual([2, 3, 4, 5, 6, 7]);
    });
  },
);

test("a copy that starts later becomes a new voter, and the first copy keeps its lock", async () => {
  const { cluster, reporters, start } = await imageOf("killed", 1);
  await cluster.run(async () => {
    const first = await start("b", { seeds: ["b"] });
    const held = await first.acquireLock("billing");
    const second = await start("a", { seeds: ["b"] });
    await cluster.sleep("20s");
    expect(reporters).toContain("a");
    expect(held.signal.aborted).toBe(false);
    expect(second.rings().map(({ voters }) => voters?.length)).toEqual([2, 2]);
  });
});

test.for(["closed", "killed"])("a new name on the disk of a %s node is no copy", async (how) => {
  const { cluster, reporters, start } = await imageOf(how, 1);
  const [node] = await Promise.all([start("a", FINDING.seeds), start("b", FINDING.seeds, false)]);
  expect(await cluster.run(() => numbers(node).add("next", 1))).toBe(2);
  expect([...reporters]).toEqual([]);
});
