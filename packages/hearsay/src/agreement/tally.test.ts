import { expect, test } from "vitest";
import { Sfc32 } from "../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../kernel/index.ts";
import { newRingState } from "./ring-state.ts";
import type { RingStep } from "./ring-state.ts";
import { ClusterState } from "./cluster-state.ts";
import { sendStatus } from "./status-messages.ts";
import { tally } from "./tally.ts";
import { timingOf } from "./timing.ts";
import type { RingStatus } from "./wire.ts";

test("a living member that has not answered does not count at a founding", () => {
  const [now, rng] = [0 as Instant, new Sfc32(1)];
  const cluster = new ClusterState({ understands: () => true } as unknown as Peers);
  for (const [i, name] of ["b", "c"].entries()) {
    cluster.handle({ type: "peerUp", peer: i as PeerId } as NodeSignal, name, now);
  }
  const wish = { isEligible: true, weight: 1, isDormant: false };
  const memory = { wallMs: 0, hasDisk: false, saved: undefined };
  const command = { type: "open", ring: "work", rule: "majority", ...wish, ...memory } as const;
  const ring = newRingState(command, now, rng);
  const ports = { notify() {}, relink() {}, spreadNotice() {} };
  const step: RingStep = { self: "a", ring, cluster, timing: timingOf(1000), now, rng, ...ports };
  sendStatus(step, "a");
  const own = ring.outbox[0]!.message as RingStatus;
  // The session with b has ended, and c has come after the question.
  const answers = new Map([["a", own]]);
  const asked = new Set(["a", "b"]);
  const election = { term: 0, isWide: true, asked, pending: new Set<string>(), answers };
  expect(tally(step, election)).toBeUndefined();
  answers.set("b", own);
  expect(tally(step, election)).toEqual({ type: "founded" });
});
