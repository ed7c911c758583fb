/** Topics between nodes of 0.3 and 0.4, with the real code of 0.3 in the simulator. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { HearsayNode, NodeOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { baselinesFolder, installOld } from "./baseline.mjs";

const folder = mkdtempSync(join(tmpdir(), "hearsay-old-topics-"));
const builds = new Map<string, MakeNode>();

beforeAll(async () => {
  for (const version of ["0.2", "0.3"]) {
    await installOld(join(baselinesFolder, version), join(folder, version));
    const dist = join(folder, version, "node_modules", "hearsay", "dist");
    const load = (file: string) => import(pathToFileURL(join(dist, file)).href);
    // It loads all protocols at once, which a node would do outside of virtual time.
    await load("sim.js");
    const { HearsayNode, resolveNodeOptions } = await load("runtime.js");
    builds.set(version, (options, ports) => new HearsayNode(resolveNodeOptions(options), ports));
  }
}, 120_000);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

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
    ["0.3", 1, 7],
    ["0.4", 1, 7],
    ["0.3", 4, 4],
    ["0.4", 4, 4],
  ])("a publisher of %s, among %i of its version and %i others,", (version, alike, unlike) => {
    test.each(["tree", "flood", "rumor", "mail"] as const)(
      "reaches all by %s",
      async (delivery) => {
        const names = [
          ...named(version, alike),
          ...named(version === "0.3" ? "0.4" : "0.3", unlike),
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

test("a 0.3 node is greeted at once, and publishes only to the subscribers among 0.4 nodes", async () => {
  const { cluster, nodes } = await form(["0.3-0", ...named("0.4", 4)]);
  const [old, subscriber, ...others] = nodes as [HearsayNode, HearsayNode, ...HearsayNode[]];
  const heard: unknown[] = [];
  await cluster.run(async () => {
    const began = cluster.now();
    await old.topic("t").ready();
    // Without a greeting, it would wait for 100 ms after its first link.
    expect(cluster.now() - began).toBeLessThan(100);
    subscriber.topic("t").subscribe(({ value }) => heard.push(value));
    await subscriber.topic("t").ready();
    await old.topic("t").publish(1);
    await cluster.sleep("3s");
  });
  expect(heard).toEqual([1]);
  // If it took a member for 0.2, it would send to all nodes.
  for (const node of others) expect(node.topics()).toMatchObject([{ name: "t", delivered: 0 }]);
});

test("0.4 nodes drop what a 0.2 node publishes, and get what 0.3 nodes publish before and after it has left", async () => {
  const { cluster, nodes } = await form(["0.2-0", ...named("0.3", 3), ...named("0.4", 5)]);
  const [oldest, publisher] = nodes as [HearsayNode, HearsayNode, ...HearsayNode[]];
  const heard = new Map(nodes.map(({ name }) => [name, [] as unknown[]]));
  await cluster.run(async () => {
    for (const node of nodes) {
      node.topic("t").subscribe(({ value }) => heard.get(node.name)?.push(value));
    }
    await cluster.sleep("2s");
    await oldest.topic("t").publish("of 0.2");
    for (let i = 0; i < 20; i++) {
      if (i === 10) await oldest.leave().then(() => oldest.stop());
      await publisher.topic("t").publish(i);
      await cluster.sleep("500ms");
    }
  });
  const current = nodes.filter(({ name }) => name.startsWith("0.4"));
  const numbers = Array.from({ length: 20 }, (_, i) => i);
  for (const { name } of current) expect(heard.get(name)).toEqual(numbers);
  expect(current.some((node) => (node.stats().drops["oldVersion"] ?? 0) > 0)).toBe(true);
});
