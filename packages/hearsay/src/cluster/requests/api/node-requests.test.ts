import { expect, test } from "vitest";
import type { RequestsCommand } from "../protocol/index.ts";
import { NodeRequests } from "./node-requests.ts";
import type { NodeRequestsDependencies } from "./node-requests.ts";

/** Makes a request whose owner always takes 10 ms to find. */
function slowRequest(isLarge: boolean) {
  const commands: RequestsCommand[] = [];
  let now = 0;
  const ports: Partial<NodeRequestsDependencies> = {
    now: () => now,
    isLargeCluster: () => isLarge,
    maxValueBytes: () => 100,
    command: (command) => void commands.push(command),
  };
  const requests = new NodeRequests(ports as NodeRequestsDependencies);
  const ownerOf = (): string => {
    now += 10;
    return "ann";
  };
  void requests.requestVia(ownerOf, "name", "key", 1, {});
  return { requests, commands };
}

test("in a large cluster, a request whose owner took long to find waits once for another turn", () => {
  const { requests, commands } = slowRequest(true);
  const wanted = { type: "requestOwnerWanted", id: 1 };
  requests.deliver(wanted);
  expect(commands).toMatchObject([
    { type: "request", to: "", noOwner: "this node was busy" },
    { type: "route", to: "ann" },
  ]);
});

test("in a small cluster it goes at once", () => {
  expect(slowRequest(false).commands).toMatchObject([{ type: "request", to: "ann" }]);
});
