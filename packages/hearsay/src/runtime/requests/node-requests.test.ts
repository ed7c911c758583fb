import { expect, test } from "vitest";
import type { Instant } from "../../kernel/index.ts";
import type { RequestsCommand } from "../../requests/index.ts";
import { NodeRequests } from "./node-requests.ts";
import type { NodeRequestsPorts } from "./node-requests.ts";

test("a request whose owner took long to find waits for another turn, and is then sent", () => {
  const commands: RequestsCommand[] = [];
  const ports: Partial<NodeRequestsPorts> = {
    maxValueBytes: () => 100,
    command: (command) => void commands.push(command),
  };
  const requests = new NodeRequests(ports as NodeRequestsPorts);
  let [now, takesMs] = [0, 10];
  requests.clock = { now: () => now as Instant };
  const ownerOf = (): string => {
    now += takesMs;
    return "ann";
  };
  void requests.requestVia(ownerOf, "name", "key", 1, {});
  takesMs = 1;
  const wanted = { type: "requestOwnerWanted", id: 1 };
  requests.deliver(wanted);
  expect(commands).toMatchObject([
    { type: "request", to: "", noOwner: "this node was busy" },
    { type: "route", to: "ann" },
  ]);
});
