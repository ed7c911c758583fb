/** Nodes of 0.4 know neither draining members nor traces on topics. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/runtime";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const builds = { "0.4": await nodesOf("0.4"), "0.4.1": await nodesOf("0.4.1") };
const KEYS = Array.from({ length: 30 }, (_, i) => `key-${i}`);
const tracing = {
  ROOT_CONTEXT: {},
  context: { active: () => ({}), with: (_: unknown, fn: () => unknown) => fn() },
  propagation: {
    inject: (_: unknown, carrier: object) => void Object.assign(carrier, { traceparent: "00-a" }),
    extract: () => ({}),
  },
};

describe.each(["0.4", "0.4.1"] as const)("with a node of %s", (version) => {
  async function form() {
    const drains: (() => void)[] = [];
    const cluster = new VirtualCluster({
      makeNode(options, ports) {
        if (options.name === "old") return builds[version](options, ports);
        return new HearsayNode(resolveNodeOptions(options), {
          ...ports,
          onSignal: (_close, _isByDefault, node) => (drains.push(node!.drain), () => {}),
        });
      },
    });
    const nodes = await cluster.form(["new", "old"], { tracing, closeOnSignals: true });
    return { cluster, nodes, drain: drains[0]! };
  }

  test.each([
    ["all", ["new", "old"]],
    ["majority", ["old"]],
  ] as const)("both name the same owners while the new node drains: %s", async (policy, owners) => {
    const { cluster, nodes, drain } = await form();
    const rings = nodes.map((node) => node.ring("shards", { policy }));
    await cluster.sleep("5s");
    drain();
    await cluster.sleep("3s");
    const [ours, theirs] = rings.map((ring) => KEYS.map((key) => ring.owner(key)));
    expect([ours, new Set(ours)]).toEqual([theirs, new Set(owners)]);
  });

  test.each(["tree", "flood", "rumor", "mail"] as const)(
    "a traced message arrives by %s",
    async (delivery) => {
      const { cluster, nodes } = await form();
      const [sent, received] = nodes.map((node) => node.topic("news", { delivery }));
      const heard: unknown[] = [];
      received!.subscribe(({ value }) => heard.push(value));
      await cluster.sleep("3s");
      await cluster.run(() => sent!.publish("hello"));
      await cluster.sleep("3s");
      expect(heard).toEqual(["hello"]);
    },
  );
});
