/**
 * Rings that are recovered after faults. The campaign of agreement has found these.
 * @module
 */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const TAGS = { role: "worker" };
const ringOf = (node: HearsayNode) => node.ring("work", { policy: "majority", tags: TAGS });

test("an old disk recovers a ring with members that have ended it meanwhile", async () => {
  const cluster = new VirtualCluster();
  const options = { tags: TAGS, maps: { snapshots: "data" } };
  const [a, b] = await cluster.form(["a", "b", "c"], options, ringOf);
  await cluster.sleep("3s");
  await cluster.kill("c");
  await cluster.sleep("10s");
  await cluster.run(() => Promise.all([a.setTags({}), b.setTags({})]));
  await cluster.sleep("3s");
  const c = await cluster.restart("c");
  await cluster.until(() => ringOf(c).isMine("key"), { within: "30s" });
});

test("a halt names the missing member, also if another is back without its memory", async () => {
  const cluster = new VirtualCluster();
  const [, , c] = await cluster.form(["a", "b", "c", "d"], { tags: TAGS }, ringOf);
  await cluster.until(() => c.rings()[0]?.voters?.length === 4);
  await Promise.all([cluster.kill("b"), cluster.restart("a")]);
  await cluster.sleep("20s");
  expect(c.rings()[0]?.halt?.missing).toEqual(["b"]);
  await cluster.run(() => c.forceLeave("b"));
  await cluster.until(() => c.rings()[0]?.halt === undefined);
});
