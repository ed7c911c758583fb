/** Peer sampling beside membership, on real UDP. */
import { afterEach, expect, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode } from "../../entry/index.ts";
import { PeerSampling } from "../../gossip/peer-sampling/index.ts";

const nodes: HearsayNode[] = [];

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

test("nodes on one host fill their views with each other, and exchange them", async () => {
  const names = ["a", "b", "c", "d"];
  const views = new Map<string, () => string>();
  for (const name of names) {
    const node = createNode({
      name,
      ...LOOPBACK,
      tenants: ({ address, peers }) => {
        const config = { viewSize: 8, intervalMs: 50 };
        const sampling = new PeerSampling({ self: { name, address }, peers, config });
        views.set(name, () => {
          const members = [...sampling.members];
          // Young entries have come by exchanges. Membership does not add peers to a full view.
          const isFresh = members.every((peer) => sampling.ageOf(peer) < 60);
          const known = members.map((peer) => peers.nameOf(peer)).toSorted();
          return isFresh ? known.join("") : "";
        });
        return [sampling];
      },
    });
    nodes.push(node);
    await node.start();
    const [first] = nodes;
    if (first !== undefined && first !== node) await node.join(first.address);
  }
  for (const name of names) {
    const others = names.filter((other) => other !== name).join("");
    await expect.poll(() => views.get(name)?.()).toBe(others);
  }
  // Some 20 exchanges of its own for each, and as many that others begin.
  for (const { node, before } of nodes.map((one) => ({ node: one, before: one.stats() }))) {
    await expect
      .poll(() => node.stats().packetsReceived)
      .toBeGreaterThan(before.packetsReceived + 40);
  }
  for (const node of nodes) {
    expect(node.stats().drops).not.toHaveProperty("unclaimed");
    await expect.poll(views.get(node.name) as () => string).toHaveLength(3);
  }
});
