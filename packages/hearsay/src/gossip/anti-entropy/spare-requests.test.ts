/** The requests for spare replicas. The members 1 and 2 never open a store. */
import { expect, test } from "vitest";
import { Sfc32 } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { HandOver } from "./messages.ts";
import { SpareRequests } from "./spare-requests.ts";

test.for([
  [1, 1000],
  [101, 3000],
  [5000, 11_000],
] as const)("with %i stores that lack a replica, a member gets %i ms", ([count, waitMs]) => {
  const comparison = {
    succession: { fingerprint: () => ({}) },
    search: { rows: () => 1, isActive: () => false },
  };
  const row = { store: {}, comparison };
  const machine = new SpareRequests({
    stores: { get: () => row, find: () => row },
    replicas: { hasDirectory: true, of: () => [], candidates: () => [1, 2], isNear: () => true },
  } as never);
  for (let i = 0; i < count; i++) machine.review(`m${i}`, 0 as Instant);
  const askedAt = new Map<string, number>();
  const waits: number[] = [];
  for (const rng = new Sfc32(1); waits.length === 0;) {
    const now = machine.deadline;
    const post = (_peer: number, { store }: HandOver): void => {
      if (askedAt.has(store)) waits.push(now - (askedAt.get(store) as number));
      askedAt.set(store, now);
    };
    machine.timeout({ now, rng, effects: { post } } as never);
  }
  expect(waits[0]).toBe(waitMs);
});
