/** Several instances share what they revalidate. Each notes what its cache receives. */
import { expect, test } from "vitest";
import type { HearsayNode } from "hearsay";
import type { VirtualCluster } from "hearsay/sim";
import { programNode } from "../node/program-node.ts";
import { inVirtualTime } from "../test/cluster.ts";
import type { TagDurations } from "./cache-handler.ts";
import { SharedTags } from "./shared-tags.ts";

interface Instance {
  readonly node: HearsayNode;
  readonly shared: SharedTags;
  /** Such as `price`, or `price: 60 s more`. */
  readonly told: string[];
}

async function open(cluster: VirtualCluster, name: string): Promise<Instance> {
  const node = cluster.createNode({ name, seeds: ["one"] });
  const told: string[] = [];
  const updateTags = async (tags: string[], durations?: TagDurations) => {
    const kind = durations === undefined ? "" : `: ${durations.expire} s more`;
    told.push(...tags.map((tag) => tag + kind));
  };
  const shared = new SharedTags(programNode(node), "next", { updateTags });
  await node.start();
  await shared.ready();
  return { node, shared, told };
}

test("all instances know when a revalidation is done, and count it once", async () => {
  await inVirtualTime(async (cluster) => {
    const [one, two] = [await open(cluster, "one"), await open(cluster, "two")];
    await one.shared.update(["price", "stock"]);
    expect(two.told.toSorted()).toEqual(["price", "stock"]);
    await two.shared.update(["price"], { expire: 60 });
    expect(one.told).toEqual(["price", "stock", "price: 60 s more"]);
    await two.shared.update(["price"], { expire: Infinity });
    const all = ["price", "price: 60 s more", "price: undefined s more", "stock"];
    // By now the map has brought everything again.
    const late = await open(cluster, "late");
    expect(late.told.toSorted()).toEqual(["price", "price: undefined s more", "stock"]);
    expect([one.told.toSorted(), two.told.toSorted()]).toEqual([all, all]);
  });
});

test("tags of any length, and many at once, beside a member without Next.js", async () => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    await cluster.launch({ name: "other", seeds: ["one"] });
    const two = await open(cluster, "two");
    const tags = Array.from({ length: 100 }, (_, i) => `_N_T_/${"é".repeat(1024)}/${i}`);
    await two.shared.update(tags);
    expect(one.told.toSorted()).toEqual(tags.toSorted());
  });
});
