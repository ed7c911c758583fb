import { expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { Reunions } from "./reunions.ts";

const PEER = 1 as PeerId;

function scene() {
  const state = { isBusy: false, replicas: [PEER] };
  const compared: string[] = [];
  const parts = {
    config: { storesPerRound: 2 },
    replicas: { of: () => state.replicas },
    compare: (stores: string[]) => compared.push(stores.join("")),
  };
  const machine = new Reunions(
    parts as never,
    (store) => store !== "x",
    () => state.isBusy,
  );
  const returns = (stores: string) => machine.onReturned(PEER, stores.split(""), 0 as Instant);
  const step = () => machine.timeout({ now: machine.deadline } as never);
  return { state, compared, machine, returns, step };
}

test("the stores of a returned member are compared in batches, unless one round covers them", () => {
  const { compared, machine, returns, step } = scene();
  returns("ab");
  expect(machine.deadline).toBe(NEVER);
  returns("axbc");
  step();
  expect([compared, machine.deadline]).toEqual([["ab"], 100]);
  step();
  expect([compared, machine.deadline]).toEqual([["ab", "c"], NEVER]);
});

test("a busy node waits, and a member that is gone again is not compared", () => {
  const { state, compared, machine, returns, step } = scene();
  returns("abc");
  state.isBusy = true;
  step();
  Object.assign(state, { isBusy: false, replicas: [] });
  step();
  step();
  expect([compared, machine.deadline]).toEqual([[], NEVER]);
});
