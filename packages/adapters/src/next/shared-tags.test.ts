/** Several instances share what they revalidate. Each notes what its cache receives. */
import { afterEach, expect, test } from "vitest";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import type { TagDurations } from "./cache-handler.ts";
import { SharedTags } from "./shared-tags.ts";

interface Instance {
  readonly node: HearsayNode;
  readonly shared: SharedTags;
  /** Such as `price`, or `price: 60 s more`. */
  readonly told: string[];
}

const nodes: HearsayNode[] = [];

async function open(name: string): Promise<Instance> {
  const seeds = nodes.slice(0, 1).map(({ address }) => address);
  const node = createNode({ name, bind: "127.0.0.1:0", preset: "local", seeds });
  const told: string[] = [];
  const updateTags = async (tags: string[], durations?: TagDurations) => {
    const kind = durations === undefined ? "" : `: ${durations.expire} s more`;
    told.push(...tags.map((tag) => tag + kind));
  };
  const shared = new SharedTags(node, "next", { updateTags });
  await node.start();
  nodes.push(node);
  await shared.ready();
  return { node, shared, told };
}

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

test("all instances know when a revalidation is done, and count it once", async () => {
  const [one, two] = [await open("one"), await open("two")];
  await one.shared.update(["price", "stock"]);
  expect(two.told.toSorted()).toEqual(["price", "stock"]);
  await two.shared.update(["price"], { expire: 60 });
  expect(one.told).toEqual(["price", "stock", "price: 60 s more"]);
  await two.shared.update(["price"], { expire: Infinity });
  const all = ["price", "price: 60 s more", "price: undefined s more", "stock"];
  // By now the map has brought everything again.
  const late = await open("late");
  expect(late.told.toSorted()).toEqual(["price", "price: undefined s more", "stock"]);
  expect([one.told.toSorted(), two.told.toSorted()]).toEqual([all, all]);
});

test("tags of any length, and many at once, beside a member without Next.js", async () => {
  const one = await open("one");
  const other = createNode({ name: "other", bind: "127.0.0.1:0", seeds: [one.node.address] });
  nodes.push(other);
  await other.start();
  const two = await open("two");
  const tags = Array.from({ length: 100 }, (_, i) => `_N_T_/${"é".repeat(1024)}/${i}`);
  await two.shared.update(tags);
  expect(one.told.toSorted()).toEqual(tags.toSorted());
});
