/** Nodes of the previous version and today's count the same quorums in a view that has a placeholder. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const KEYS = Array.from({ length: 12 }, (_, i) => `key-${i}`);

test.each(["b", "c", "bc"])(
  "an evicted voter helps to replace the leader (old: %s)",
  async (old) => {
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode: (options, ports) =>
        old.includes(options.name!)
          ? makeOld(options, ports)
          : new HearsayNode(resolveNodeOptions(options), ports),
    });
    const nodes = await cluster.form(["a", "b", "c"]);
    const ringOf = (node: HearsayNode) => node.ring("work", { policy: "majority" });
    for (const node of nodes) await cluster.run(() => ringOf(node).ready());
    const ownersOf = (key: string) => nodes.filter((node) => ringOf(node).isMine(key));
    /** Waits until these nodes own all keys. No key may have two owners meanwhile. */
    async function ownedBy(names: string): Promise<void> {
      let most = 0;
      const isOwned = (): boolean => {
        const owners = KEYS.map(ownersOf);
        most = Math.max(most, ...owners.map(({ length }) => length));
        const acting = new Set(owners.map(([owner]) => owner?.name ?? "?"));
        return [...acting].toSorted().join("") === names;
      };
      await cluster.until(isOwned, { within: "60s" });
      expect(most).toBe(1);
    }

    await ownedBy("abc");
    cluster.partition(["a", "b"], ["c"]);
    await ownedBy("ab");
    expect(nodes[1].rings()[0]?.voters).toEqual(["a", "b", "c"]);
    cluster.repair();
    cluster.partition(["a"], ["b", "c"]);
    await ownedBy("bc");
    cluster.repair();
    await ownedBy("abc");
  },
);
