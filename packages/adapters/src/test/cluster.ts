/** A cluster for the tests of a file: nodes on loopback that know each other when the first test begins. */
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, beforeAll, vi } from "vitest";

/** The nodes, in the order of their names; none before the tests begin. */
export function clusterOf(...names: readonly string[]): readonly HearsayNode[] {
  const nodes: HearsayNode[] = [];
  beforeAll(async () => {
    for (const name of names) {
      const seeds = nodes.slice(0, 1).map(({ address }) => address);
      const node = createNode({ name, bind: "127.0.0.1:0", preset: "local", seeds });
      nodes.push(node);
      await node.start();
    }
    await vi.waitUntil(() => nodes.every((node) => node.members().length === names.length), {
      timeout: 10_000,
    });
  });
  afterAll(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
  });
  return nodes;
}
