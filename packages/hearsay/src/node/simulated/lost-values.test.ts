/** Every method that encodes a value as JSON refuses one that JSON would lose. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import type { HearsayNode } from "../node.ts";

const VALUE = { results: [{ error: new Error("disk full") }] };

const CALLS: Record<string, (node: HearsayNode) => unknown> = {
  "map.set": (node) => node.map("x").set("key", VALUE),
  "map.update": (node) => node.map("x", { policy: "all" }).update("key", () => VALUE),
  "topic.publish": (node) => node.topic("x").publish(VALUE),
  "channel.publish": (node) => node.channel("x").publish(VALUE),
  "presence.track": (node) => node.presence("x").track("key", VALUE),
  "state.set": (node) => node.state.set("key", VALUE),
  setMetadata: (node) => node.setMetadata(VALUE),
  "a request": (node) => node.requestTo("a", "x", VALUE),
  "an answer": (node) => {
    node.handle("x", () => VALUE);
    return node.requestTo("a", "x");
  },
  "an answer in a stream": (node) => {
    node.handle("x", async function* () {
      yield VALUE;
    });
    return node.streamFrom("a", "x").next();
  },
};

test.each(Object.entries(CALLS))("%s names the path of an Error", async (_, call) => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  const error = await cluster.run(async () => call(node)).catch((thrown: unknown) => thrown);
  expect(`${error} ${(error as Error).cause}`).toContain("value.results[0].error is an Error");
});
