/** Adapters on a node that does not find its cluster. */
import type { HearsayNode } from "hearsay";
import { expect, test, vi } from "vitest";
import { createPubSub } from "../entry/graphql-subscriptions.ts";
import { SharedHits } from "../rate-limit/shared-hits.ts";
import { inVirtualTime } from "../test/cluster.ts";
import { programNode } from "./program-node.ts";

test.each<[string, (node: HearsayNode) => () => Promise<unknown>]>([
  [
    "subscription",
    (node) => {
      const pubsub = createPubSub(node);
      return () => pubsub.subscribe("news", () => {});
    },
  ],
  [
    "publication",
    (node) => {
      const pubsub = createPubSub(node);
      return () => pubsub.publish("news", 1);
    },
  ],
  [
    "rate limit",
    (node) => {
      const hits = new SharedHits(programNode(node), "api");
      return () => hits.add("key", 1000);
    },
  ],
])("a %s that has stopped waiting for the cluster leaves no call pending", async (_, prepare) => {
  await inVirtualTime(async (cluster) => {
    const node = cluster.createNode({ name: "a", seeds: ["10.9.9.9:7946"], aloneAfterMs: 600_000 });
    node.on("trouble", () => {});
    await node.start();
    const call = prepare(node);
    const ready = vi.spyOn(node, "ready");
    await call();
    await cluster.sleep(1);
    expect(ready.mock.settledResults.map(({ type }) => type)).toEqual(["rejected"]);
  });
});
