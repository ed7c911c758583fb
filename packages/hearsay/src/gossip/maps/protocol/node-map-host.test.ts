import { expect, test } from "vitest";
import { NodeMapHost } from "./node-map-host.ts";
import type { MapNode } from "./node-map-host.ts";

test("an unlisted member is a replica if it was heard of, and any other only if it is listed", () => {
  const machine = {
    unlistedMembers: ["old", "old without the map"],
    listedReplicas: () => ["new"],
    store: () => ({ holders: ["new", "new that has closed it", "old"] }),
  };
  const host = new NodeMapHost({ machine: () => machine } as unknown as MapNode, undefined);
  expect(host.replicasOf("flags")).toEqual(["new", "old"]);
});

test.for([
  [[], [], "none"],
  [[1, 2], [1, 3], "used"],
  [[1, 2], [1, 2], "idle"],
] as const)("the replicas %j, with the idle members %j, count as %s", ([store, idle, expected]) => {
  const directory = () => ({ membersWith: (kind: string) => (kind === "idle" ? idle : store) });
  expect(
    new NodeMapHost({ directory } as unknown as MapNode, undefined).otherReplicas("flags"),
  ).toBe(expected);
});
