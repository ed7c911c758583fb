import { expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { Cluster } from "./cluster.ts";

/** Pairs of nodes of which one does not know the other. */
function unknownPeersIn(cluster: Cluster): string[] {
  return cluster.live.flatMap((node) => {
    const known = new Set(cluster.members(node).map(({ name }) => name));
    return cluster.live.filter((other) => !known.has(other)).map((other) => `${node} ${other}`);
  });
}

test("a hundred nodes that join at the same moment know each other in half a minute, with a fifth of all packets lost", () => {
  const names = Array.from({ length: 100 }, (_, i) => `n${i}`);
  for (let seed = 1; seed <= sized(1, 8); seed++) {
    const network = { latencyMs: [1, 20], loss: 0.2 } as const;
    const cluster = new Cluster({ seed, wire: "objects", network, keepEvents: false });
    cluster.form(names);
    cluster.world.run(30_000);
    expect(unknownPeersIn(cluster), `seed ${seed}`).toEqual([]);
  }
});
