/** The closing replica's side of a hand-over. The test answers for the replicas 1 and 2. */
import { expect, test } from "vitest";
import type { Instant, NodeSignal, PeerId, SessionInput } from "../../core/kernel/index.ts";
import { HandOvers } from "./hand-overs.ts";
import type { HandOver, HandOverAnswer } from "./messages.ts";

class ClosingReplica {
  readonly log: string[] = [];
  readonly unreplicated = {
    version: 1,
    successors: [],
    isShared: false,
    partner: "1",
  };
  readonly machine: HandOvers;
  readonly dead = new Set<number>();
  isLoading = false;
  now = 0 as Instant;
  #ticket = 0;
  readonly effects = {
    post: (peer: PeerId, { ticket }: HandOver) => {
      this.#ticket = ticket;
      this.log.push(`ask ${peer}`);
    },
    notify: ({ type }: { type: string }) =>
      this.log.push(`${type === "storeRefused" ? "loss" : "done"} at ${this.now}`),
    flush() {},
    expect() {},
  };

  constructor(listed = [1, 2], strangers: number[] = []) {
    const succession = {
      unreplicated: this.unreplicated,
      isNeeded: () => true,
      isLoading: () => this.isLoading,
      fingerprint: () => ({}),
      ended() {},
    };
    const parts = {
      peers: { has: () => true, nameOf: String },
      stores: new Map([
        ["m", { store: { copies: { isEnding: true } }, comparison: { succession } }],
      ]),
      replicas: {
        isComplete: true,
        of: () => listed,
        treeOf: () => ({ successors: () => listed }),
        named() {},
        candidates: () => [...listed, ...strangers],
        lists: () => true,
        isMember: (peer: number) => !this.dead.has(peer),
      },
      unlisted: { sample: () => [] },
      turn() {},
    };
    this.machine = new HandOvers(parts as never, { isUndecided: () => false } as never);
  }

  begin(silentMs = 2000): this {
    this.machine.begin(
      { type: "handOver", id: 1, store: "m", silentMs, copyingMs: 5000 },
      this as never,
    );
    return this;
  }

  answer(peer: number, state: HandOverAnswer["state"], ticket = this.#ticket): this {
    this.machine.onAnswer(
      { type: "handOverAnswer", store: "m", ticket, state },
      peer as PeerId,
      this as never,
    );
    this.runUntil(this.now);
    return this;
  }

  refuseConnection(peer: number): this {
    const input = { type: "sessionDown", peer, reason: "refused" } as SessionInput;
    this.machine.onSession(input, this as never);
    this.runUntil(this.now);
    return this;
  }

  /** Returns all that has happened. */
  runUntil(end = 10_000): string {
    while (this.machine.deadline <= end) {
      this.now = this.machine.deadline;
      this.machine.timeout(this as never);
    }
    return this.log.join(", ");
  }
}

test.for<[HandOverAnswer["state"][], string]>([
  [["complete"], "ask 1, done at 0"],
  [["full", "complete"], "ask 1, ask 2, done at 0"],
  [["refused", "refused"], "ask 1, ask 2, done at 0"],
  [["full", "refused"], "ask 1, ask 2, loss at 0"],
  [[], "ask 1, ask 2, loss at 2000"],
  [["refused"], "ask 1, ask 2, loss at 2000"],
  [["comparing"], "ask 1, ask 2, loss at 5000"],
  [["searching"], "ask 1, ask 2, loss at 5000"],
])("with the answers %j: %s", ([answers, expected]) => {
  const replica = new ClosingReplica().begin();
  answers.forEach((state, i) => replica.answer(i + 1, state));
  expect(replica.runUntil()).toBe(expected);
});

test("other members are asked to keep a spare only when no replica accepts", () => {
  const replica = new ClosingReplica([1], [2, 3]).begin();
  expect(replica.runUntil(500)).toBe("ask 1");
  expect(replica.answer(1, "refused").answer(2, "complete").runUntil()).toMatch(
    /^ask 1, ask 2, (?:ask 3, )?done at 500$/u,
  );
});

test("a member that refuses connections is asked again after a pause, and others at once", () => {
  const replica = new ClosingReplica([1], [2]).begin().refuseConnection(1).answer(2, "refused");
  expect(replica.runUntil(200)).toBe("ask 1, ask 2");
  expect(replica.runUntil(250)).toBe("ask 1, ask 2, ask 1");
  expect(replica.answer(1, "complete").unreplicated.successors).toEqual(["1"]);
});

test.for([
  [true, "ask 1, done at 50"],
  [false, "ask 1, loss at 200"],
] as const)("a refused connection is a loss unless the member is dead: %s", ([isDead, log]) => {
  const replica = new ClosingReplica([1]).begin(200).refuseConnection(1);
  if (isDead) replica.dead.add(1);
  expect(replica.runUntil()).toBe(log);
});

test("a confirmation does not cover later writes", () => {
  const replica = new ClosingReplica([1]).begin();
  replica.unreplicated.version++;
  expect(replica.answer(1, "complete").unreplicated.successors).toEqual([]);
  expect(replica.begin().answer(1, "complete", 1).runUntil()).toBe(
    "ask 1, done at 0, ask 1, loss at 2000",
  );
});

test.for(["left", "failed"])(
  "a hand-over is repeated only if its successor has crashed: %s",
  (reason) => {
    const replica = new ClosingReplica().begin().answer(1, "complete");
    replica.machine.onSignal({ type: "peerDown", peer: 1, reason } as NodeSignal, replica as never);
    expect(replica.begin().log.slice(2)).toEqual([reason === "left" ? "done at 0" : "ask 1"]);
  },
);

test("the question waits for the snapshot, and the replica then has a second to answer", () => {
  const replica = new ClosingReplica([1]);
  replica.isLoading = true;
  expect(replica.begin().runUntil(2999)).toBe("");
  replica.isLoading = false;
  expect(replica.runUntil()).toBe("ask 1, loss at 4000");
});

test.for([
  [250, true, "done"],
  [250, false, "loss"],
  [2000, true, "loss"],
] as const)(
  "only a short silence of a partner with all rows is no loss: %i ms, %s",
  ([ms, isShared, outcome]) => {
    const replica = new ClosingReplica([1]);
    replica.unreplicated.isShared = isShared;
    expect(replica.begin(ms).runUntil()).toBe(`ask 1, ${outcome} at ${ms}`);
  },
);

test("a member that opens the store for the hand-over is not asked again when it is listed", () => {
  const listed: number[] = [];
  const replica = new ClosingReplica(listed, [3]).begin().answer(3, "searching");
  listed.push(3);
  replica.machine.onReplica("m", 3 as PeerId, true, replica as never);
  replica.runUntil(3000);
  expect(replica.answer(3, "complete").runUntil()).toMatch(/^ask 3, done at/);
});
