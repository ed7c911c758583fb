import { inspect } from "node:util";
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";

test("console.log shows the name and state of a node and its parts, and no key or value", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b"], { secret: "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA" });
  const parts = [
    a,
    a.map("tokens"),
    a.set("users"),
    a.counter("visits"),
    a.topic("news"),
    a.ring("shards"),
  ];
  const shown = () => parts.map((part) => inspect(part, { depth: Infinity, showHidden: true }));
  expect(shown()[1]).toContain('state: "loading"');
  await cluster.run(() => a.map("tokens").set("ann", "secret"));
  await cluster.sleep("3s");
  expect(shown()).toEqual([
    `HearsayNode { name: "a", state: "running", address: "${a.address}", members: 2 }`,
    'ReplicatedMap { name: "tokens", state: "ready", size: 1 }',
    'ReplicatedSet { name: "users", state: "ready", size: 0 }',
    'ReplicatedCounter { name: "visits", state: "ready" }',
    'Topic { name: "news", state: "open", subscribers: 0 }',
    'Ring { name: "shards", state: "open", policy: "all" }',
  ]);
  await cluster.run(() => a.close());
  for (const line of shown()) expect(line).toContain('state: "closed"');
});
