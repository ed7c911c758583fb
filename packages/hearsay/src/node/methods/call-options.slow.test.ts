/** No method ignores something else in place of its options. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import type { HearsayNode } from "../node.ts";

const BYTES = Uint8Array.of(1);
const noop = (): void => {};

const CALLS: readonly ((node: HearsayNode, options: never) => unknown)[] = [
  (node, options) => node.join([], options),
  (node, options) => node.close(options),
  (node, options) => node.leave(options),
  (node, options) => node.stop(options),
  (node, options) => node.ready(options),
  (node, options) => node.members(options),
  (node, options) => node.events(options),
  (node, options) => node.events({}, options),
  (node, options) => node.forceLeave("b", options),
  (node, options) => node.ping("b", options),
  (node, options) => node.seenBy("b", options),
  (node, options) => node.setTags({}, options),
  (node, options) => node.setMetadata(1, options),
  (node, options) => node.send("b", BYTES, options),
  (node, options) => node.examine(options),
  (node, options) => node.halts(options),
  (node, options) => node.work(options),
  (node, options) => node.request("x", "key", 1, options),
  (node, options) => node.requestTo("b", "x", 1, options),
  (node, options) => node.stream("x", "key", 1, options).next(),
  (node, options) => node.streamFrom("b", "x", 1, options).next(),
  (node, options) => node.channel("x").ready(options),
  (node, options) => node.channel("x").flush(undefined, options),
  (node, options) => node.presence("x").ready(options),
  (node, options) => node.topic("x", options),
  (node, options) => node.topic("x").publish(1, options),
  (node, options) => node.topic("x").ready(options),
  (node, options) => node.topic("x").messages(options),
  (node, options) => node.aggregate("x", () => 1, options),
  (node, options) => node.aggregate("x", () => 1).next(options),
  (node, options) => node.aggregate("x", () => 1).results(options),
  (node, options) => node.map("x", options),
  (node, options) => node.map("x").ready(options),
  (node, options) => node.map("x").set("key", 1, options),
  (node, options) => node.map("x").delete("key", options),
  (node, options) => node.map("x").update("key", () => 1, options),
  (node, options) => node.map<number>("x").add("key", 1, options),
  (node, options) => node.map("x").latest("key", options),
  (node, options) => node.map("x").clear(options),
  (node, options) => node.map("x").keys(options),
  (node, options) => node.map("x").changes(options),
  (node, options) => node.map("x").close(options),
  (node, options) => node.set("x").add("element", options),
  (node, options) => node.set("x").delete("element", options),
  (node, options) => node.counter("x").add(1, options),
  (node, options) => node.state.set("key", 1, options),
  (node, options) => node.state.watch(noop, options),
  (node, options) => node.state.changes(options),
  (node, options) => node.ring("x", options),
  (node, options) => node.ring("x").ready(options),
  (node, options) => node.ring("x").once("key", options),
  (node, options) => node.ring("x").changes(options),
  (node, options) => node.single("x", noop, options),
  (node, options) => node.single("x", noop).stop(options),
  (node, options) => node.lock("x", noop, options),
  (node, options) => node.serf.event("x", BYTES, options),
  (node, options) => node.serf.query("x", BYTES, options),
  (node, options) => node.serf.reach(options),
  (node, options) => node.serf.forceLeave("b", options),
  (node, options) => node.serf.keys.list(options),
];
const NO_OPTIONS = [5000, true, "all", noop, [], new Date(0), new AbortController().signal];

test.each(CALLS.map((call) => [String(call), call] as const))("%s", async (_, call) => {
  for (const given of NO_OPTIONS) {
    const cluster = new VirtualCluster();
    const node = await cluster.launch({ name: "a", serf: {} });
    await expect(cluster.run(async () => call(node, given as never))).rejects.toMatchObject({
      code: "ERR_OPTION",
      option: expect.stringMatching(/^(?:options|topic)$/),
    });
  }
});

test.each([false, null, "SIGTERM"])("%s stands for no options", async (none) => {
  const cluster = new VirtualCluster();
  const map = (await cluster.launch({ name: "a" })).map("x");
  await cluster.run(() => map.set("key", 1, none as never));
  expect(map.get("key")).toBe(1);
});
