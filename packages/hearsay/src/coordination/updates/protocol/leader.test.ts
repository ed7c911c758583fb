/** When the leader of a map decides, answers and refuses calls. */
import { describe, expect, test } from "vitest";
import { UpdatesNode } from "./test/updates-node.ts";

const ADD = { amount: 1 };
const READ = { before: [], turn: "none" } as const;
const TURN = { before: [], turn: "take" } as const;
const ONE = btoa("1");
const NOT_RUN = { code: "ERR_NO_OWNER", hasRun: false };

type Change = [string, (node: UpdatesNode) => unknown];

describe.for(["majority", "all"])("under %s", (rule) => {
  /** Runs a call to its end. */
  function ask(node: UpdatesNode, asked: object): unknown {
    const id = node.perform(asked);
    while (node.published.length > 0) node.commit();
    return node.outcome(id);
  }

  test("a new leader decides nothing until a commit has succeeded", () => {
    const node = new UpdatesNode(rule);
    const id = node.perform(READ);
    node.commit(false);
    expect(node.outcome(id)).toBeUndefined();
    node.commit();
    expect(node.outcome(id)).toEqual({ isDone: true, values: [] });
  });

  test.for<Change>([
    ["is a follower", (node) => node.follow()],
    ["is not eligible", (node) => (node.ring.reported.isEligible = false)],
    ["is closing", (node) => (node.ring.wanted.isClosing = true)],
    ["may not act", (node) => (node.mayAct = false)],
    [
      "lacks a checkpoint",
      (node) => node.learn({ isWhole: true, checkpoints: { base: "s.1", next: "" } }),
    ],
    [
      "has no room for a committed record",
      (node) => {
        node.storeIs = "full";
        node.learn({ records: [{ key: "=k", value: Uint8Array.of(0) }] });
      },
    ],
  ])("a node that %s refuses reads and writes", ([, change]) => {
    const node = UpdatesNode.proven(rule);
    change(node);
    expect([ask(node, READ), ask(node, ADD)]).toMatchObject([NOT_RUN, NOT_RUN]);
  });

  test.for<Change>([
    ["a new term", (node) => node.ring.term++],
    ["a new election", (node) => node.ring.role.lead!.electedAt++],
    [
      "a cancelled close",
      (node) => {
        node.ring.wanted.isClosing = true;
        node.tell("ringChanged");
        node.ring.wanted.isClosing = false;
      },
    ],
  ])("after %s, the leader proves its leadership again", ([, change]) => {
    const node = UpdatesNode.proven(rule);
    change(node);
    expect(node.outcome(node.perform(READ))).toBeUndefined();
    expect(node.published).toHaveLength(1);
  });

  test("a caller with another policy is refused", () => {
    expect(ask(UpdatesNode.proven(rule), { ...ADD, rule: "3" })).toMatchObject(NOT_RUN);
  });

  test("a value counts until its time to live ends", () => {
    const node = UpdatesNode.proven(rule);
    ask(node, { ...ADD, ttlMs: 50 });
    node.run(49);
    expect(ask(node, READ)).toMatchObject({ values: [ONE] });
    node.run(1);
    expect([ask(node, READ), ask(node, ADD)]).toMatchObject([{ values: [] }, 1]);
  });

  test("a swap without a new value deletes the key", () => {
    const node = UpdatesNode.proven(rule);
    ask(node, ADD);
    expect([ask(node, { before: [ONE] }), node.value()]).toEqual([
      { isDone: true, values: [] },
      undefined,
    ]);
  });

  test("an invalid call fails alone", () => {
    const node = UpdatesNode.proven(rule);
    const id = node.call({ before: [], after: "*" });
    expect([ask(node, ADD), node.outcome(id)]).toMatchObject([
      1,
      { message: expect.stringContaining("base64") },
    ]);
  });

  test.for<Change>([
    [
      "passes",
      (node) => expect(node.outcome(node.perform({ before: [], turn: "pass" }))).toBeNull(),
    ],
    ["runs out of time", (node) => node.run(1000)],
  ])("a caller that has lost a swap has the turn until it %s", ([, end]) => {
    const node = UpdatesNode.proven(rule);
    expect(ask(node, { before: [ONE], after: ONE })).toEqual({ isDone: false, values: [] });
    const id = node.perform(TURN, "c");
    expect(node.outcome(id)).toBeUndefined();
    end(node);
    expect(node.outcome(id)).toEqual({ isDone: false, values: [] });
  });

  test("a deposed leader refuses the calls that wait for a turn", () => {
    const node = UpdatesNode.proven(rule);
    node.perform(TURN, "c");
    const id = node.perform(ADD);
    node.follow().tell("ringChanged");
    expect([node.outcome(id), node.machine.deadline]).toMatchObject([NOT_RUN, Infinity]);
  });

  test("a cancelled call does not run", () => {
    const node = UpdatesNode.proven(rule);
    node.perform(TURN, "c");
    node.command({ type: "cancel", key: "k", id: node.perform(ADD) });
    node.run(1000);
    expect(ask(node, ADD)).toBe(1);
  });

  test("a call waits while the store takes committed records", () => {
    const node = UpdatesNode.proven(rule);
    node.storeIs = "silent";
    node.learn({ records: [{ key: "=k", value: Uint8Array.of(0) }] });
    expect(ask(node, READ)).toBeUndefined();
  });
});

describe("with a policy", () => {
  test("a write is neither stored nor answered before its own commit", () => {
    const node = UpdatesNode.proven();
    const id = node.perform(ADD);
    node.tell("recorded", { id: node.published[0]!.id - 1, isCommitted: true });
    expect([node.outcome(id), node.value()]).toEqual([undefined, undefined]);
    node.commit();
    expect([node.outcome(id), node.value()]).toEqual([1, "1"]);
  });

  test("calls that arrive during a commit share the next commit, and see each other's writes", () => {
    const node = UpdatesNode.proven();
    const ids = [ADD, { before: [ONE] }, ADD, ADD, { amount: 5, key: "" }].map((asked) =>
      node.perform(asked),
    );
    node.commit();
    expect(node.commit().map(({ key }) => key)).toEqual(["=k", "="]);
    expect(ids.map((id) => node.outcome(id))).toMatchObject([1, { isDone: true }, 1, 2, 5]);
    expect([node.value(), node.value("")]).toEqual(["2", "5"]);
    expect(node.store.map.rowsAt("k")[0]!.number).not.toBe(node.store.map.rowsAt("")[0]!.number);
  });

  test("after a failed commit, only the writes may have run", () => {
    const node = UpdatesNode.proven();
    const ids = [ADD, READ, { before: [ONE], after: "*" }].map((asked) => node.call(asked));
    node.iterate();
    node.commit(false);
    expect(ids.map((id) => node.outcome(id))).toMatchObject([
      { code: "ERR_UNANSWERED", hasRun: true },
      NOT_RUN,
      NOT_RUN,
    ]);
  });

  test("a read waits only for a write of its own key", () => {
    const node = UpdatesNode.proven();
    node.perform(ADD);
    const [same, other] = [node.perform(READ), node.perform({ ...READ, key: "other" })];
    expect([node.outcome(same), node.outcome(other)]).toMatchObject([undefined, { values: [] }]);
    node.commit();
    expect(node.outcome(same)).toMatchObject({ values: [ONE] });
  });

  test("without a read lease, a read asks for a lease and waits for a commit", () => {
    const node = UpdatesNode.proven();
    node.hasLease = false;
    const asked = node.commands("read").length;
    const id = node.perform(READ);
    expect([node.outcome(id), node.commands("read").length]).toEqual([undefined, asked + 1]);
    node.commit();
    expect(node.outcome(id)).toMatchObject({ isDone: true });
  });

  test.for([
    [0, 0],
    [1, 1],
  ])(
    "a lone caller skips an event-loop iteration only if its commit took time: %i ms",
    ([ms, count]) => {
      const node = UpdatesNode.proven();
      node.perform(ADD);
      node.run(ms!);
      node.commit();
      node.call(ADD);
      expect(node.published).toHaveLength(count!);
    },
  );

  test("a full replicated state refuses writes", () => {
    const node = UpdatesNode.proven();
    node.ring.replicated.recordBytes = Infinity;
    expect(node.outcome(node.perform(ADD))).toMatchObject(NOT_RUN);
  });

  test.for<Change>([
    [
      "set",
      (node) =>
        node.store.mutate({ type: "set", key: "k", value: Uint8Array.of(1) }, node.scene.turn),
    ],
    ["update", (node) => [node.perform(ADD), node.commit()]],
  ])(
    "take sees a value of %s only in the epoch of the write, and reports a refusal once",
    ([, write]) => {
      const node = UpdatesNode.proven();
      const take = () => node.outcome(node.perform({ ...READ, isTake: true }));
      for (const id of [8, 9]) {
        write(node);
        expect(take()).toMatchObject({ values: { length: 1 } });
        node.ring.replicated.epoch = { id, adopts: "none" };
        expect([take(), take()]).toMatchObject([{ values: [] }, { values: [] }]);
      }
      expect(node.history.eventsOf("takeRefused")).toHaveLength(2);
      expect(node.outcome(node.perform(READ))).toMatchObject({ values: { length: 1 } });
    },
  );

  test.for([
    ["a state of 0.4", undefined, { id: 8, adopts: "all" }],
    [
      "a new ring with a restored snapshot",
      { id: 7, adopts: "undecided" },
      { id: 7, adopts: "none" },
    ],
  ] as const)("the first commit decides the epoch of %s", ([, epoch, expected]) => {
    const node = new UpdatesNode();
    node.store.isRestored = true;
    node.ring.replicated.epoch = epoch;
    node.perform(ADD);
    expect(node.published).toMatchObject([{ records: [], epoch: expected }]);
  });
});

describe("without a policy", () => {
  test("a write is answered at once, and later writes are recorded together after 100 ms", () => {
    const node = UpdatesNode.proven("all");
    expect(node.outcome(node.perform(ADD))).toBe(1);
    node.commit();
    for (const key of ["k", "other"]) node.perform({ ...ADD, key });
    node.run(99);
    expect(node.published).toEqual([]);
    node.run(1);
    const follower = new UpdatesNode("all").follow();
    follower.learn({ records: node.commit() });
    expect([follower.value(), follower.value("other"), node.machine.deadline]).toEqual([
      "2",
      "1",
      Infinity,
    ]);
  });

  test.for<[...Change, number]>([
    ["records the remaining writes", () => {}, 1],
    ["records nothing on a follower", (node) => node.follow(), 0],
    ["records nothing in a full state", (node) => (node.ring.replicated.recordBytes = Infinity), 0],
  ])("a flush %s", ([, change, count]) => {
    const node = UpdatesNode.proven("all");
    node.perform(ADD);
    node.commit();
    node.perform(ADD);
    change(node);
    node.command({ type: "flush" });
    expect(node.published).toHaveLength(count);
  });

  test("a leader that plans to resign records its writes, and refuses further calls", () => {
    const node = UpdatesNode.proven("all");
    node.perform(ADD);
    node.commit();
    node.perform(ADD);
    Object.assign(node.ring.role.lead!, { resignsAt: 1 });
    node.tell("ringChanged");
    expect(node.published).toHaveLength(1);
    expect(node.outcome(node.perform(ADD))).toMatchObject(NOT_RUN);
  });

  test("a call waits until the store has the previous write", () => {
    const node = UpdatesNode.proven("all");
    node.storeIs = "silent";
    const ids = [node.perform(ADD), node.perform(ADD)];
    node.storeIs = "working";
    node.tell("ringChanged");
    expect(ids.map((id) => node.outcome(id))).toEqual([1, 2]);
  });

  test("a write that the store refuses fails with the store's error", () => {
    const node = UpdatesNode.proven("all");
    node.storeIs = "full";
    expect(node.outcome(node.perform(ADD))).toMatchObject({ code: "ERR_QUEUE_FULL" });
  });

  test("the first write of an iteration is sent at once, and the second at its end", () => {
    const node = UpdatesNode.proven("all");
    node.call(ADD);
    node.perform(ADD);
    expect(node.mutations).toMatchObject([
      { pace: "frequent" },
      { pace: "gathered" },
      { type: "spread" },
    ]);
  });

  test("one event-loop iteration has at most 100 writes", () => {
    const node = UpdatesNode.proven("all");
    for (let i = 0; i < 101; i++) node.call(ADD);
    expect(node.value()).toBe("100");
    node.iterate();
    expect(node.value()).toBe("101");
  });

  test("a paused leader refuses calls, and then proves its leadership again", () => {
    const node = UpdatesNode.proven("all");
    node.cameAt = undefined;
    expect(node.outcome(node.perform(ADD))).toMatchObject(NOT_RUN);
    node.cameAt = 5;
    const id = node.perform(ADD);
    expect(node.outcome(id)).toBeUndefined();
    node.commit();
    expect(node.outcome(id)).toBe(1);
  });

  test("a call that has waited is decided with the current time", () => {
    const node = UpdatesNode.proven("all");
    node.perform({ ...ADD, ttlMs: 500 });
    node.perform(TURN, "c");
    const id = node.perform(ADD);
    node.run(1000);
    expect(node.outcome(id)).toBe(1);
  });
});
