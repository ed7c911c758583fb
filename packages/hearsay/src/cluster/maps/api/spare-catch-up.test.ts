import { expect, test } from "vitest";
import type { NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { catchUpSpare } from "./spare-catch-up.ts";

/** A spare that is catching up with scripted replicas. A pull ends when the test answers it. */
function catchingUp(replicas: Record<string, "writer" | "spare">, arrivingUntil = 0) {
  const pulls = new Map<string, number>();
  const isInFlight = (): boolean => now < arrivingUntil;
  const store = { transfer: { pulls, isInFlight, mayGoOn: isInFlight, completeSource: "" } };
  let [now, isDone] = [0, false];
  let timer: { at: number; run: () => void } | undefined;
  const host = {
    store: () => store,
    replicasOf: () => Object.keys(replicas),
    writersOf: () => Object.keys(replicas).filter((name) => replicas[name] === "writer"),
    declareIdle: () => {},
    now: () => now,
    after: (ms: number, run: () => void) => (timer = { at: now + ms, run }),
    command: ({ pullFrom }: { pullFrom: string }) => pulls.set(pullFrom, 1),
  };
  catchUpSpare(host as unknown as NodeMapHost, "m", () => (isDone = true));
  return {
    transfer: store.transfer,
    answer: (replica: string) => expect(pulls.delete(replica), `${replica} was asked`).toBe(true),
    isDoneAfter(ms: number): boolean {
      for (const end = now + ms; now < end; now++) {
        const due = timer;
        if (due === undefined || due.at > now) continue;
        timer = undefined;
        due.run();
      }
      return isDone;
    },
  };
}

test("a spare waits for a silent writer, but only a second for a silent spare", () => {
  const spare = catchingUp({ ann: "writer", bob: "spare" });
  expect(spare.isDoneAfter(5000)).toBe(false);
  spare.answer("ann");
  expect(spare.isDoneAfter(20)).toBe(true);
});

test.for([
  ["bob", true],
  ["cee", false],
] as const)("a complete copy from %s ends the wait for a silent writer: %s", ([source, isDone]) => {
  const spare = catchingUp({ ann: "writer", bob: "writer", cee: "spare" });
  spare.answer(source);
  spare.transfer.completeSource = source;
  expect(spare.isDoneAfter(3000)).toBe(isDone);
});

test("a spare waits for another spare whose rows are still arriving", () => {
  const spare = catchingUp({ bob: "spare" }, 5000);
  expect(spare.isDoneAfter(5500)).toBe(false);
  expect(spare.isDoneAfter(600)).toBe(true);
});

test("a spare asks the successor of a writer that closes before it has answered", () => {
  const replicas: Record<string, "writer" | "spare"> = { ann: "writer" };
  const spare = catchingUp(replicas);
  expect(spare.isDoneAfter(3000)).toBe(false);
  delete replicas["ann"];
  replicas["cee"] = "spare";
  expect(spare.isDoneAfter(500)).toBe(false);
  spare.answer("cee");
  expect(spare.isDoneAfter(20)).toBe(true);
});

test("a spare asks a replica again that may have got the rows of a closing writer", () => {
  const replicas: Record<string, "writer" | "spare"> = { ann: "writer", bob: "spare" };
  const spare = catchingUp(replicas);
  spare.answer("bob");
  expect(spare.isDoneAfter(100)).toBe(false);
  delete replicas["ann"];
  expect(spare.isDoneAfter(100)).toBe(false);
  spare.answer("bob");
  expect(spare.isDoneAfter(20)).toBe(true);
});

test("a spare is ready when its only writer is gone", () => {
  const replicas: Record<string, "writer" | "spare"> = { ann: "writer" };
  const spare = catchingUp(replicas);
  delete replicas["ann"];
  expect(spare.isDoneAfter(20)).toBe(true);
});
