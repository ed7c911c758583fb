import { expect, test } from "vitest";
import { VirtualCluster } from "./virtual-cluster.ts";

test("nodes whose names are numbers form a cluster, although a number is not a host", async () => {
  const nodes = await new VirtualCluster().form(["1", "2"]);
  expect(nodes.map(({ name }) => name)).toEqual(["1", "2"]);
});
