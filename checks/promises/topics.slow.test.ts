/** Topics beside nodes of the previous release, whose real code runs in the simulator. */
import type { NodeOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

/** Each name begins with the version of its node. */
async function form(names: readonly string[], options: Partial<NodeOptions> = {}) {
  const cluster = new VirtualCluster({
    network: { latencyMs: [1, 5] },
    makeNode: (given, ports) => (given.name.startsWith("old") ? makeOld(given, ports) : undefined),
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
