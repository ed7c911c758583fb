import { expect, test } from "vitest";
import type { PeerId } from "../../../core/kernel/index.ts";
import { heal } from "./test/faults.ts";
import * as machine from "./test/machine.ts";
import { ModelState } from "./test/model-state.ts";
import { heldBy } from "./test/properties.ts";
import { settledState } from "./test/settled-state.ts";

const [A, B, C, D] = [0, 1, 2, 3] as const;

test("a process that is named after it has joined a ring tells the leader at once", () => {
  const model = settledState({ rule: "majority", nodes: 3 }, machine);
  const processes = () =>
    model.nodes[A]!.ring!.replicated!.members.flatMap((one) => one.process ?? []);
  expect(processes()).toEqual([]);
  const signal = { type: "processNamed", peer: B as PeerId, process: "late" } as const;
  model.handle(B, { type: "signal", signal });
  expect(model.network.inFlight).toMatchObject([{ from: B, body: { message: { type: "wish" } } }]);
  model.runUntil(() => processes().length > 0);
  expect(processes()).toMatchObject([{ id: "late" }]);
});

test("the first member with external work gets no lock until every member knows of it", () => {
  class AgreementProtocol extends machine.AgreementProtocol {
    constructor(parts: ConstructorParameters<typeof machine.AgreementProtocol>[0]) {
      super({ ...parts, hasExternalWork: parts.name === "d" });
    }
  }
  const setting = { rule: "majority", nodes: 4, spares: 1, hasDiscovery: true } as const;
  const model = settledState(setting, { ...machine, AgreementProtocol });
  const held = () => heldBy(model.nodes[D]!);
  model.network.block(A, C);
  model.open(D, ["lock:z"]);
  model.runUntil(() => false, 500);
  expect(model.nodes[B]!.ring!.committed).toHaveLength(4);
  expect(held()).toEqual([]);
  heal(model);
  model.runUntil(() => held().length > 0);
  expect(held()).toEqual(["lock:z"]);
});

test("a process with another policy keeps the ticks of its predecessor, but not its locks", () => {
  const before = settledState({ rule: "majority", nodes: 3, hasDisks: true }, machine);
  before.command(A, before.claim(A, "tick:t"));
  before.runUntil(() => false, 500);
  expect([...before.nodes[A]!.ring!.replicated!.grants.keys()]).toEqual([
    "lock:x",
    "lock:y",
    "tick:t",
  ]);

  const after = new ModelState({ rule: 2, nodes: 3, hasDisks: true }, machine);
  after.updateHost(A, { file: before.around.hosts[A]!.file });
  after.open(A, []);
  expect(after.nodes[A]!.ring!.ticks).toMatchObject([{ key: "tick:t", isTaken: true }]);
});
