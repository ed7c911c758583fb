/** Topics beside nodes of earlier versions, whose real code runs in the simulator. */
import type { NodeOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { PREVIOUS } from "./baseline.mjs";
import { nodesOf } from "./simulated.mjs";

const builds = new Map([
  ["0.2", await nodesOf("0.2")],
  ["0.3", await nodesOf("0.3")],
  ["old", await nodesOf(PREVIOUS)],
]);

/** Each name begins with the version of its node. */
async function form(names: readonly string[], options: Partial<NodeOptions> = {}) {
  const cluster = new VirtualCluster({
    network: { latencyMs: [1, 5] },
    makeNode: (given, ports) => builds.get(given.name?.slice(0, 3) ?? "")?.(given, ports),
  });
  const nodes = await cluster.form(names, options);
  return { cluster, nodes };
}

const named = (version: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${version}-${i}`);

describe.each(["randomLinks", "hyparview"] as const)("with %s", (overlay) => {
  describe.each([
    ["old", 1, 7],
    ["new", 1, 7],
    ["old", 4, 4],
    ["new", 4, 4],
  ])("the %s publisher, among %i of its version and %i others,", (version, alike, unlike) => {
    test.each(["tree", "flood", "rumor", "mail"] as const)(
      "reaches all by %s",
      async (delivery) => {
        const names = [
          ...named(version, alike),
          ...named(version === "old" ? "new" : "old", unlike),
        ];
        const { cluster, nodes } = await form(names, { topics: { overlay, rumor: { k: 20 } } });
        const heard: string[] = [];
        await cluster.run(async () => {
          const topics = nodes.map((node, i) => node.topic("t", i === 0 ? { delivery } : {}));
          for (const [i, topic] of topics.entries()) topic.subscribe(() => heard.push(names[i]!));
          await Promise.all(topics.map((topic) => topic.ready()));
          await cluster.sleep("200ms");
          await topics[0]!.publish(1);
          await cluster.sleep("8s");
        });
        expect(heard.toSorted()).toEqual(names.toSorted());
        for (const node of nodes) {
          expect(node.topics()[0]).toMatchObject({ missed: 0 });
          expect(node.stats().drops).not.toHaveProperty("unclaimed");
        }
      },
    );
  });
});

test.each(["0.2", "0.3"])("the Plumtree of %s is dropped, and closes no link", async (version) => {
  const { cluster, nodes } = await form([version, "new"]);
  await cluster.run(async () => {
    for (const node of nodes) node.topic("t").subscribe(() => {});
    await cluster.sleep("2s");
    await cluster.node(version).topic("t").publish(1);
    await cluster.sleep("10s");
  });
  const { drops } = cluster.node("new").stats();
  expect(drops["oldVersion"]).toBeGreaterThan(0);
  expect(drops).not.toHaveProperty("unclaimed");
  expect(cluster.node("new").overlay()?.neighbours).toMatchObject([{ name: version }]);
});
