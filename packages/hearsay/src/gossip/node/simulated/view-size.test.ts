import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test.each([3, 4])("nodes refuse active views of %i, which can split", (activeSize) => {
  const cluster = new VirtualCluster();
  const hyparview = { activeSize };
  const refusal = expect.objectContaining({ code: "ERR_OPTION", option: "hyparview.activeSize" });
  expect(() => cluster.createGossip({ name: "a", hyparview })).toThrow(refusal);
  const topics = { overlay: "hyparview", hyparview } as const;
  expect(() => cluster.createNode({ name: "b", topics })).toThrow(refusal);
});
