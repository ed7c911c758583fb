import { expect, test } from "vitest";
import { Sfc32 } from "../../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../../../../core/kernel/index.ts";
import { ClusterState } from "../cluster-state.ts";
import { emptyLedger } from "../consensus/ledger.ts";
import { sendStatus } from "../consensus/status-messages.ts";
import { tally } from "../consensus/tally.ts";
import { newRingState } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import { timingOf } from "../timing.ts";
import type { RingStatus } from "../wire.ts";
import { mayRecover } from "./absence.ts";
import { decideRecovery } from "./recovery.ts";

/** The candidate a among the members b and c. */
function candidate(): RingStep {
  const [now, rng] = [0 as Instant, new Sfc32(1)];
  const cluster = new ClusterState({
    understands: () => true,
    addressOf: String,
  } as unknown as Peers);
  for (const [i, name] of ["b", "c"].entries()) {
    cluster.handle({ type: "peerUp", peer: i as PeerId } as NodeSignal, name, now);
  }
  const wish = { isEligible: true, weight: 1, isDormant: false };
  const memory = { wallMs: 0, hasDisk: false, saved: undefined };
  const command = { type: "open", ring: "work", rule: "majority", ...wish, ...memory } as const;
  const ring = newRingState(command, now, rng);
  const ports = { notify() {}, relink() {}, inquire() {}, spreadNotice() {} };
  return { self: "a", ring, cluster, timing: timingOf(1000), now, rng, ...ports };
}

function statusOf(step: RingStep): RingStatus {
  sendStatus(step, "a");
  return step.ring.outbox[0]!.message as RingStatus;
}

test("a living member that has not answered does not count at a founding", () => {
  const step = candidate();
  const own = statusOf(step);
  // The session with b has ended, and c has come after the question.
  const answers = new Map([["a", own]]);
  const asked = new Set(["a", "b"]);
  const election = {
    term: 0,
    isWide: true,
    isUnrivaled: false,
    startedAt: step.now,
    asked,
    pending: new Set<string>(),
    answers,
  };
  expect(decideRecovery(step, election, tally(step, election)!).result).toBeUndefined();
  answers.set("b", own);
  expect(decideRecovery(step, election, tally(step, election)!).result).toEqual({
    type: "bootstrapped",
  });
});

test("a recovery is worth a question to all if voters have restarted, and not if they follow another", () => {
  const step = candidate();
  const members = ["a", "b", "c"].map((name, i) => {
    const seat = i === 0 ? step.ring.seat : i;
    return { name, seat, run: i, weight: 1, settledWeight: 1, isVoter: true };
  });
  Object.assign(step.ring, { ledger: { ...emptyLedger(), members } });
  const own = statusOf(step);
  const mayWith = (other?: Partial<RingStatus>): boolean => {
    const answers = new Map([["a", own]]);
    if (other !== undefined) answers.set("b", { ...own, seat: 1, ...other });
    if (other !== undefined) answers.set("c", { ...own, seat: 2, ...other });
    const [asked, pending] = [new Set(["a", "b", "c"]), new Set<string>()];
    return mayRecover(step, {
      term: 0,
      isWide: false,
      isUnrivaled: false,
      startedAt: step.now,
      asked,
      pending,
      answers,
    });
  };
  expect([mayWith({ seat: 9 }), mayWith({ coordinator: "d" }), mayWith()]).toEqual([
    true,
    false,
    false,
  ]);
});
