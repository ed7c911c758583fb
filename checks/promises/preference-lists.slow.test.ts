/** A ring gets preference lists while a node of the previous release shares it. */
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const KEYS = Array.from({ length: 30 }, (_, i) => `key-${i}`);

test.each(["all", "majority"] as const)(
  "an old node owns keys, is in no list, and removes a failed member, under %s",
  async (policy) => {
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
    });
    const [a, , old] = await cluster.form(["a", "b", "old"]);
    const theirs = old.ring("store", { policy });
    const ours = a.ring("store", { policy, preferenceLists: true });
    cluster.node("b").ring("store", { policy, preferenceLists: true });
    const listed = () => ours.owners("key", 3, { keepFailed: true }).map(({ name }) => name);
    await cluster.sleep("10s");
    expect(KEYS.map((key) => ours.owner(key))).toEqual(KEYS.map((key) => theirs.owner(key)));
    cluster.kill("b");
    await cluster.sleep("15s");
    expect([ours.members, listed().toSorted()]).toEqual([
      ["a", "old"],
      ["a", "b"],
    ]);
    await cluster.run(() => old.forceLeave("b"));
    await cluster.sleep("5s");
    expect(listed()).toEqual(["a"]);
  },
);
