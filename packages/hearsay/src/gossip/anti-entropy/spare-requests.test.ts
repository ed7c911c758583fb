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

test.for([
  ["a node that stays", undefined, 15_000],
  ["a node that may exit", 10_500, 10_500],
  ["a node that may exit, and meets the newcomer later", 9500, 11_000],
] as const)("when %s asks a newcomer", ([, hurriesAt, expected]) => {
  const comparison = {
    succession: { fingerprint: () => ({}) },
    search: { rows: () => 1, isActive: () => false },
  };
  const row = { store: {}, comparison };
  const members: number[] = [];
  const machine = new SpareRequests({
    stores: { get: () => row, find: () => row },
    replicas: { hasDirectory: true, of: () => [], candidates: () => members, isNear: () => true },
  } as never);
  const [rng, asked] = [new Sfc32(1), [] as number[]];
  machine.review("m", 0 as Instant);
  for (let now = 0 as Instant; now < 20_000; now = (now + 100) as Instant) {
    if (now === hurriesAt) machine.hurry("m", now);
    if (now === 10_000) {
      members.push(1);
      machine.onSignal({ type: "peerUp", peer: 1 } as never, now);
    }
    machine.timeout({ now, rng, effects: { post: () => asked.push(now) } } as never);
  }
  expect(asked[0]).toBe(expected);
});
