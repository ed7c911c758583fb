/** Runs every exported protocol on nodes with a member list, beside the node's own features. */
import { expect, test } from "vitest";
import type { HearsayNode, NodeOptions, TenantContext } from "../../entry/index.ts";
import type { NodeEvent, Tenant } from "../../entry/kernel.ts";
import { simulated } from "../../gossip/node/test/gossip-maps.ts";
import { SIZE, TRIALS } from "../../gossip/node/test/toolkit-trials.ts";
import type { Trial } from "../../gossip/node/test/toolkit-trials.ts";
import type { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = Array.from({ length: SIZE }, (_, i) => `n${i}`);
const DELIVERIES = ["tree", "flood", "rumor", "mail"] as const;

/** Uses each feature under the names that the trials use, and returns what this node has seen. */
function useFeatures(node: HearsayNode) {
  const map = node.map<number>("s");
  const mean = node.aggregate("a", () => 100);
  const heard = new Set<string>();
  const topics = DELIVERIES.map((delivery) => {
    const topic = node.topic<string>(delivery === "tree" ? "news" : delivery, { delivery });
    topic.subscribe(({ value }) => void heard.add(value));
    return topic;
  });
  const messages: string[] = [];
  node.on("message", ({ from }) => messages.push(from));
  node.handle("h", () => node.name);
  const next = NAMES[(NAMES.indexOf(node.name) + 1) % SIZE] as string;
  return {
    async act() {
      node.state.set("k", node.name);
      await map.set(node.name, 1);
      await node.send(next, Uint8Array.of(7), { reliable: true });
      if (node.name !== "n0") return;
      for (const [i, topic] of topics.entries()) await topic.publish(DELIVERIES[i] as string);
    },
    seen: async () => ({
      entries: map.size,
      mean: Math.round((await mean.next()).mean),
      heard: [...heard].sort(),
      messages: messages.length,
      state: node.state.get(next, "k") === next,
      answer: (await node.requestTo(next, "h", 0)) === next,
      judged: node.judgement(next)?.state,
      members: node.members().length,
    }),
  };
}

const SEEN = {
  entries: SIZE,
  mean: 100,
  heard: [...DELIVERIES].sort(),
  messages: 1,
  state: true,
  answer: true,
  judged: "alive",
  members: SIZE,
};

async function runTrials(cluster: VirtualCluster, protocols: readonly string[]): Promise<void> {
  const contexts: TenantContext[] = [];
  const problems: string[] = [];
  const nodes = [];
  for (const name of NAMES) {
    let trials: Trial[] = [];
    const tenants: NodeOptions["tenants"] = (context): Tenant[] => {
      trials = protocols.map((protocol) => TRIALS[protocol]!(context, contexts));
      contexts.push(context);
      return trials.map(({ tenant }) => tenant);
    };
    const options = { detection: {}, topics: { rumor: { k: 12 } } };
    const node = cluster.createNode({ ...options, name, seeds: ["n0"], tenants });
    const events = new Map<string, NodeEvent[]>();
    node.on("trouble", ({ error }) => problems.push(error.message));
    node.on("tenant", ({ tenant, event }) => {
      events.set(tenant, [...(events.get(tenant) ?? []), event]);
      const reply = trials.find((trial) => trial.tenant.name === tenant)!.reply?.(event);
      if (reply !== undefined) node.command(tenant, reply);
    });
    await node.start();
    nodes.push({ node, trials, events, features: useFeatures(node) });
  }
  await cluster.sleep("5s");
  for (const { node, trials } of nodes) {
    for (const { tenant, commands = [] } of trials) {
      for (const command of commands) node.command(tenant.name, command);
    }
  }
  await Promise.all(nodes.map(({ features }) => features.act()));
  await cluster.sleep("20s");
  for (const { node, trials, events } of nodes) {
    for (const { tenant, works } of trials) {
      const isDone = works(events.get(tenant.name) ?? [], node.name);
      if (!isDone) problems.push(`${tenant.name} fails on ${node.name}`);
    }
  }
  expect(problems).toEqual([]);
  const seen = await Promise.all(nodes.map(({ features }) => features.seen()));
  expect(seen).toEqual(NAMES.map(() => SEEN));
}

// The test of gossip nodes checks that `TRIALS` has every exported protocol.
test.each(Object.keys(TRIALS))("%s works beside the node's own features", (protocol) =>
  simulated((cluster) => runTrials(cluster, [protocol]))(),
);

test(
  "all protocols with different names work on one node",
  simulated((cluster) => {
    const twins = new Set(["LargeRumors", "Repaired", "Ordered", "NamedSenders"]);
    return runTrials(
      cluster,
      Object.keys(TRIALS).filter((protocol) => !twins.has(protocol)),
    );
  }),
);
