/** New nodes stay one cluster when the old nodes, through which they have joined, close at once. */
import { expect, test } from "vitest";
import { GossipStage, PROTOCOLS } from "../test/gossip-stage.ts";

const SEEDS = ["n0", "n1", "n2"];

test.for(PROTOCOLS.flatMap((protocol) => [2, 6].map((count) => ({ protocol, count }))))(
  "a rollout needs no pause: $protocol, $count new nodes",
  ({ protocol, count }) =>
    GossipStage.run({ protocol, seeds: SEEDS }, async (stage) => {
      const old = await stage.form(SEEDS.length);
      await stage.cluster.sleep("10s");
      const nodes = await Promise.all(
        Array.from({ length: count }, (_, i) => stage.start(`m${i}`)),
      );
      await Promise.all(nodes.map(({ gossip }) => gossip.ready()));
      await Promise.all(old.map(({ gossip }) => gossip.close()));
      await stage.cluster.sleep("10s");
      for (const node of nodes) await stage.publish(node);
      await stage.cluster.sleep("10s");
      expect(nodes.map(({ got }) => got.size)).toEqual(nodes.map(() => count));
    }),
);
