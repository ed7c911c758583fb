/** A node whose discovery provider fails or gives unusable answers. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";

const gone = () => Promise.reject(new Error("it is gone"));

test("the report of a node names a provider that fails, until the program joins by hand", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a", discovery: { name: "a list", find: gone } });
  await cluster.launch({ name: "b" });
  await cluster.run(async () => {
    await cluster.sleep(100);
    expect((await a.examine()).seeds).toEqual([
      { address: "a list", reason: expect.stringContaining("it is gone") },
    ]);
    await a.join("b");
    expect(a.readyBy).toBe("joined");
    expect((await a.examine()).seeds).toEqual([]);
  });
});

test("a registry that cannot remove the node is a trouble, and the node still closes", async () => {
  const cluster = new VirtualCluster();
  const discovery = { name: "a table", isRegistry: true, find: () => [], withdraw: gone };
  const a = await cluster.launch({ name: "a", discovery });
  const troubles = troublesOf(a);
  await cluster.run(() => a.close());
  expect(troubles).toEqual([
    expect.stringContaining(
      "ERR_DISCOVERY: discovery by a table has not removed this node's entry: it is gone",
    ),
  ]);
});

test("a node that stops while it joins a silent instance reports nothing", async () => {
  const cluster = new VirtualCluster();
  cluster.pause(await cluster.launch({ name: "b" }));
  const a = await cluster.launch({ name: "a", discovery: { name: "a list", find: () => ["b"] } });
  const troubles = troublesOf(a);
  await cluster.sleep(500);
  await cluster.run(() => a.stop());
  await cluster.sleep("30s");
  expect(troubles).toEqual([]);
});
