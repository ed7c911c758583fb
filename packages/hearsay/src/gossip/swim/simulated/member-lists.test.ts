/** Looking at the list of another member changes neither side. */
import { expect, it } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const stateOf = (nodes: readonly HearsayNode[]): string[] =>
  nodes.flatMap((node) => {
    return node.members().map((one) => `${node.name}: ${one.name} ${one.state} ${one.incarnation}`);
  });

it("does not make the first node of a cluster refute itself", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a" });
    const b = await cluster.launch({ name: "b", seeds: [a.address] });
    await cluster.sleep("5s");
    const before = stateOf([a, b]);
    expect(await a.seenBy("b")).toEqual(["a", "b"]);
    expect(await a.seenBy("a")).toEqual(["a", "b"]);
    await cluster.sleep("5s");
    expect(stateOf([a, b])).toEqual(before);
  });
});

it("merges nothing, even if each side has the other as dead", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    // Nothing else may heal the cluster.
    const membership = { reconnectNodes: 0, pushPullIntervalMs: 3_600_000 };
    const [a, b] = await cluster.form(["a", "b", "c"], (name) => {
      return { seeds: name === "a" ? [] : ["a"], membership };
    });
    await cluster.sleep("20s");
    cluster.partition(["a"], ["b", "c"]);
    await cluster.until(() => a.member("b")?.state === "dead" && b.member("a")?.state === "dead");
    await cluster.sleep("15s");
    cluster.repair();
    const before = stateOf([a, b]);
    expect(await a.seenBy("b")).toEqual(["b", "c"]);
    await cluster.sleep("5s");
    expect(stateOf([a, b])).toEqual(before);
  });
});

it("says why a member sent no list, and has a limit", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"]);
    await expect(a.seenBy("z")).rejects.toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
    cluster.pause("b");
    const ask = (): Promise<unknown> => a.seenBy("b").catch(({ code }) => code);
    const codes = await Promise.all(Array.from({ length: 33 }, ask));
    expect(codes).toEqual([...Array<string>(32).fill("ERR_JOIN"), "ERR_QUEUE_FULL"]);
    const last = a.seenBy("b").catch(({ message }) => message);
    await a.stop();
    expect(await last).toContain("this node has stopped");
  });
});
