/** A program that writes and shuts down before discovery has found its cluster. */
import { expect, test } from "vitest";
import { simulate } from "./test/durable-cluster.ts";

const ENDS = ["close", "stop", "leave"] as const;

test.for(ENDS)("the cluster gets a write that %s follows at once", (end) =>
  simulate(async ({ cluster, node, troubles }) => {
    const maps = [];
    for (const name of ["a", "b", "c"]) maps.push((await node(name)).map("m"));
    await cluster.sleep("3s");
    const script = await node("script");
    await script.map("m").set("k", 1);
    await script[end]();
    await cluster.sleep("1s");
    expect([maps.map((map) => map.get("k")), troubles]).toEqual([[1, 1, 1], []]);
  }),
);

test.for(ENDS)("without other instances, %s neither waits nor reports a loss", (end) =>
  simulate(async ({ cluster, node, troubles }) => {
    const script = await node("script");
    await script.map("m").set("k", 1);
    await script[end]();
    expect(troubles).toEqual([]);
    expect(cluster.now()).toBeLessThan(250);
  }),
);
