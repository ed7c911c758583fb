/** The rules by which a plain map becomes durable. */
import { describe, expect, test } from "vitest";
import type { SessionEnd } from "../../../core/kernel/index.ts";
import type { DatabaseRow, PeerId } from "../../../core/kernel/index.ts";
import { stampOf } from "../../../gossip/crdt/index.ts";
import { MigratingNode } from "./test/migrating-node.ts";
import { PEER_A, PEER_C, storedRow } from "./test/scripted-node.ts";

/** The database's clock at the start, and a time whose deletions are cleaned up. */
const [NOW, LONG_AGO] = [1_000_000, 500_000];
const ADD = { type: "add", amount: 1, ttlMs: undefined } as const;
const row = (ms: number, value?: string, expiresAt?: number) =>
  storedRow("k", ms * 1000, value, { map: "n", expiresAt });
const mark = (map: string, ms = NOW - 1) => storedRow("n", ms * 1000, "1", { map });
const values = (node: MigratingNode) => [node.value("k", "n"), node.plainValue("k")];
const signal = (node: MigratingNode, type: string, reason?: string) =>
  node.signal(type as never, PEER_A, { reason });

const expectsA = ({ history }: MigratingNode) =>
  history.effectsOf("expect").findLast(({ peer }) => peer === PEER_A)?.isExpected;

/** "a" is a plain replica, and the plain store still searches. */
function withPlain(rows: DatabaseRow[] = [], stored = {}): MigratingNode {
  const node = new MigratingNode(rows, stored);
  node.declare(PEER_A, "store", "n");
  return node.tell("joined");
}

function stopPlain(node: MigratingNode, reason = "left"): void {
  signal(node, "peerDown", reason);
  node.declare(PEER_A, "store", "n", false);
  node.serve();
}

describe("rows", () => {
  test.for<[string, DatabaseRow[], number, string | undefined, string | undefined]>([
    ["a newer plain value is imported", [row(NOW - 2, "db")], NOW - 1, "pl", "pl"],
    ["a newer plain deletion is imported", [row(NOW - 2, "db")], NOW - 1, undefined, undefined],
    ["a newer durable value is exported", [row(NOW - 1, "db")], NOW - 2, "pl", "db"],
    ["a newer durable value replaces a deletion", [row(NOW - 1, "db")], NOW - 2, undefined, "db"],
    ["a newer durable deletion is exported", [row(NOW - 1)], NOW - 2, "pl", undefined],
    ["the database wins a tie", [row(NOW, "db")], NOW, "dx", "db"],
    ["the database wins a tie with a longer value", [row(NOW, "db")], NOW, "db2", "db"],
    ["the first import takes old values", [], LONG_AGO, "pl", "pl"],
    ["a later import does not revive an old value", [mark("~imported")], LONG_AGO, "pl", undefined],
    ["a later import takes a recent value", [mark("~imported")], NOW - 2, "pl", "pl"],
    [
      "a later import takes an old value from after the previous import",
      [mark("~imported", 1)],
      LONG_AGO,
      "pl",
      "pl",
    ],
    [
      "a later import replaces a still older row",
      [mark("~imported"), row(1, "db")],
      LONG_AGO,
      "pl",
      "pl",
    ],
  ])("%s", ([, rows, ms, value, expected]) => {
    const node = withPlain(rows);
    node.writePlain("k", ms, value);
    expect(values(node.tell("plainReady"))).toEqual([expected, expected]);
  });

  test("a later plain write within the same microsecond is imported", () => {
    const node = withPlain().tell("plainReady");
    for (const count of [999, 1000]) {
      node.writePlain("k", NOW, `${count}`, { order: stampOf(NOW, count) });
      node.serve();
    }
    expect(values(node)).toEqual(["1000", "1000"]);
  });

  test("a value keeps its stamp and its expiry in both directions", () => {
    const node = withPlain([row(NOW - 1, "db", NOW + 50)]);
    node.writePlain("lasting", NOW - 2, "pl", { expires: NOW + 70 });
    node.writePlain("expired", NOW - 2, "pl", { expires: NOW + 10 });
    node.serve(10);
    node.tell("plainReady");
    const table = node.machine.table("n")!;
    expect(node.store.map.rowsAt("k")).toMatchObject([
      { order: stampOf(NOW - 1), expires: NOW + 50 },
    ]);
    expect(table.row("lasting")).toMatchObject({ stamp: (NOW - 2) * 1000, expiresAt: NOW + 70 });
    expect(table.row("expired")).toEqual({ stamp: (NOW - 2) * 1000 });
  });

  test("an own write is exported at once, and another replica's write within a second", () => {
    const node = withPlain().tell("plainReady");
    node.operate({ type: "put", value: Uint8Array.of(55), ttlMs: undefined }, 100, "k", "n");
    node.serve();
    node.gossip(row(NOW + 1, "other"));
    node.serve(999);
    expect(node.plainValue("k")).toBe("7");
    node.serve(1);
    expect(node.plainValue("k")).toBe("other");
  });

  test.for([true, false])(
    "a failed import is repeated before the migration ends (it may have run: %s)",
    (mayHaveRun) => {
      const node = withPlain().tell("plainReady");
      node.writePlain("k", NOW, "pl");
      node.run(0);
      node.next("write").fail(mayHaveRun);
      stopPlain(node);
      expect(node.isPlainOpen).toBe(true);
      node.serve(25);
      expect([node.value("k", "n"), node.isPlainOpen]).toEqual(["pl", false]);
    },
  );

  test("a map is ready, and marked as imported, when the database has its first copy", () => {
    const node = withPlain();
    node.writePlain("k", NOW, "pl");
    expect([node.machine.isReady("n"), node.hasMark("~imported")]).toEqual([false, false]);
    node.tell("plainReady").serve(1000);
    const types = node.history.events
      .map(({ type }) => type)
      .filter((type) => type.startsWith("durable"));
    expect([types.slice(-2), node.hasMark("~imported")]).toEqual([
      ["durableChanged", "durableReady"],
      true,
    ]);
  });

  test("nothing is compared while the table reloads", () => {
    const node = withPlain([mark("~imported"), row(LONG_AGO, "db")]).tell("plainReady");
    node.run(1000);
    node.next("changes").answer([], { isRestored: true });
    node.writePlain("k", NOW, "pl");
    node.run(0);
    expect(node.isCalling("write")).toBe(false);
    node.serve();
    expect(values(node)).toEqual(["pl", "pl"]);
  });

  test("if an import loses to a newer row, that row is exported at once", () => {
    const node = withPlain().tell("plainReady");
    node.writePlain("k", NOW - 1, "pl");
    node.run(0);
    node.refuse(row(NOW, "db"));
    node.serve();
    expect(values(node)).toEqual(["db", "db"]);
  });

  test("a drain and the migration wait for an import of several statements", () => {
    const node = new MigratingNode([], { hasSnapshot: true }).tell("joined");
    for (let i = 0; i < 1001; i++) node.writePlain(`k${i}`, NOW, "v");
    node.tell("plainReady").tell("drain", { id: 9, timeoutMs: 100 }).serve(5);
    expect([node.machine.table("n")?.size, node.isPlainOpen, node.outcome(9)]).toEqual([
      1001,
      false,
      { isDrained: true },
    ]);
  });

  test("in a rollback, the plain store gets all rows before it searches, without the database", () => {
    const node = new MigratingNode().tell("joined");
    for (let i = 0; i < 1001; i++) node.gossip({ ...row(NOW, "db"), key: `k${i}` });
    node.declare(PEER_A, "store", "n");
    expect([node.isPlainOpen, node.machine.isSeeding("n")]).toEqual([true, true]);
    node.run(1);
    expect([node.history.eventsOf("plainSeeded").length, node.machine.isSeeding("n")]).toEqual([
      1,
      false,
    ]);
    node.serve();
    expect([node.store.size, node.hasMark("~migrated")]).toEqual([1001, false]);
  });
});

describe("plain replicas", () => {
  test("updates and drains wait until the last plain replica has left", () => {
    const node = withPlain().tell("plainReady");
    const [brief, patient] = [node.operate(ADD, 10, "k", "n"), node.operate(ADD, 100, "k", "n")];
    node.writePlain("k", NOW, "5");
    node.tell("drain", { id: 9, timeoutMs: 10 }).serve(10);
    expect(node.outcome(brief)).toEqual({
      code: "ERR_TIMEOUT",
      message: expect.stringContaining("(a)"),
      mayHaveRun: false,
    });
    expect([node.outcome(9), expectsA(node), node.hasMark("~migrated")]).toEqual([
      { isDrained: false },
      true,
      false,
    ]);
    stopPlain(node);
    expect([node.outcome(patient), expectsA(node), node.hasMark("~migrated")]).toEqual([
      { sum: 6 },
      false,
      true,
    ]);
    expect(node.tell("drain", { id: 10, timeoutMs: 10 }).outcome(10)).toEqual({ isDrained: true });
    expect(node.history.eventsOf("plainLost")).toEqual([]);
  });

  test("a new update does not overtake an update that has waited", () => {
    const node = new MigratingNode().tell("joined");
    node.declared["store n"] = node.declared["durable n"] = [PEER_A];
    const first = node.operate(ADD, 100, "k", "n");
    node.declare(PEER_A, "store", "n", false);
    node.operate(ADD, 100, "k", "n");
    node.serve();
    expect(node.outcome(first)).toEqual({ sum: 1 });
  });

  test("a durable replica with an open plain store is not a plain replica", () => {
    const node = withPlain();
    for (const kind of ["durable", "store"] as const) node.declare(PEER_C, kind, "n");
    node.tell("confirm", { id: 9 }).flushed(PEER_C, 9);
    expect(node.outcome(9)).toEqual({ copies: 1, unconfirmed: ["a"] });
    expect([node.machine.replicas("n"), node.machine.plainReplicas("n")]).toEqual([
      ["c", "a"],
      ["a"],
    ]);
  });

  test.for([false, true])(
    "a failed plain replica blocks updates for 30 s (restarted before: %s)",
    (hasRestarted) => {
      const node = withPlain().tell("plainReady");
      if (hasRestarted) for (const type of ["processExited", "peerUp"]) signal(node, type);
      stopPlain(node, "failed");
      node.serve(29_999);
      expect(node.machine.isMigrating("n")).toBe(true);
      node.serve(1);
      expect(node.machine.isMigrating("n")).toBe(false);
    },
  );

  test.for(["exit fail", "fail exit", "refused fail", "fail refused", "fail timeout"])(
    "only evidence of an exit ends that wait: %s",
    (steps) => {
      const node = withPlain().tell("plainReady");
      for (const step of steps.split(" ")) {
        if (step === "fail") stopPlain(node, "failed");
        else if (step === "exit") signal(node, "processExited");
        else node.sessionDown(PEER_A, step as SessionEnd);
      }
      node.serve(1000);
      expect(node.machine.isMigrating("n")).toBe(steps === "fail timeout");
    },
  );

  test.for([
    ["a durable replica", 1],
    ["a plain replica", 0],
    ["a voter", 0],
  ] as const)("a failure that leaves %s reports %i losses", ([left, count]) => {
    const node = withPlain().tell("plainReady");
    if (left !== "a plain replica") node.declare(PEER_C, "durable", "n");
    node.declare(PEER_C, "store", "n");
    if (left === "a voter") node.tell("ringFound");
    stopPlain(node, "failed");
    expect(node.history.eventsOf("plainLost")).toHaveLength(count);
  });
});

describe("the start", () => {
  test.for([true, false])(
    "only a migrated map is ready before all instances have answered: %s",
    (isMarked) => {
      const node = new MigratingNode(isMarked ? [mark("~migrated")] : []).tell("contacted");
      expect(node.machine.isReady("n")).toBe(isMarked);
      expect(node.tell("joined").machine.isReady("n")).toBe(true);
    },
  );

  test.for(["read", "write"] as const)("a mark has one %s in flight at a time", (method) => {
    const node = new MigratingNode();
    node.command({ type: "joined", map: "n" });
    node.run(0);
    if (method === "write") node.next("read").answer();
    node.next(method);
    node.run(1000);
    expect(node.isCalling(method)).toBe(false);
  });

  test("late reports of a closed plain store are ignored", () => {
    const node = new MigratingNode().tell("joined");
    node
      .tell("plainChanged", { keys: ["k"] })
      .tell("plainReady")
      .tell("ringFound");
    expect([node.isPlainOpen, node.machine.isMigrating("n")]).toEqual([false, false]);
  });

  test("readiness and updates wait for the directory", () => {
    const node = new MigratingNode([mark("~migrated")]);
    node.isDirectorySettled = false;
    const id = node.tell("joined").operate(ADD, 10, "k", "n");
    node.serve(10);
    expect([node.machine.isReady("n"), node.outcome(id), node.hasMark("~migrated")]).toMatchObject([
      false,
      { code: "ERR_TIMEOUT" },
      true,
    ]);
  });

  test("during an outage, a waiting update blames the database, and the mark is read again", () => {
    const node = new MigratingNode([mark("~migrated")]);
    const id = node.operate(ADD, 10, "k", "n");
    node.command({ type: "contacted", map: "n" });
    node.run(0);
    node.next("read").fail();
    node.serve(25);
    expect([node.outcome(id), node.machine.isReady("n")]).toMatchObject([
      { code: "ERR_DATABASE" },
      true,
    ]);
  });

  test.for([
    [{}, [], false],
    [{ hasDisk: true }, ["~searched"], true],
    [{ hasDisk: true }, ["~migrated"], true],
    [{ hasDisk: true }, ["~searched", "~migrated"], false],
    [{ hasDisk: true, hasSnapshot: true }, ["~searched", "~migrated"], true],
  ] as const)(
    "with %j and the marks %j, updates wait for a search: %s",
    ([stored, marks, searches]) => {
      const node = new MigratingNode(
        marks.map((name) => mark(name)),
        stored,
      ).tell("joined");
      expect([node.isPlainOpen, node.machine.isMigrating("n")]).toEqual([searches, searches]);
    },
  );

  test("a new node is not ready before it has the rows that another member imports", () => {
    const node = new MigratingNode();
    node.declared["store n"] = node.declared["durable n"] = [PEER_A];
    expect([node.tell("joined").isPlainOpen, node.machine.isReady("n")]).toEqual([true, false]);
  });

  test("a node opens its plain store once for the searches of other nodes", () => {
    const node = new MigratingNode().tell("joined");
    expect(node.tell("snapshotSought").tell("snapshotSought").isPlainOpen).toBe(true);
    expect(node.tell("plainReady").isPlainOpen).toBe(false);
  });

  test.for(["nothing", "a plain replica", "a lender", "the shutdown"])(
    "only an undisturbed search is final: it meets %s",
    (met) => {
      const node = new MigratingNode([], { hasDisk: true }).tell("joined");
      if (met === "a lender") node.declared["store n"] = node.declared["durable n"] = [PEER_A];
      if (met === "a plain replica")
        for (const isOpen of [true, false]) node.declare(PEER_A, "store", "n", isOpen);
      node.tell("plainReady", { isNodeEnding: met === "the shutdown" });
      expect([node.isPlainOpen, node.hasMark("~searched")]).toEqual([false, met === "nothing"]);
    },
  );

  /** The node has ended its search, while "a" and "c" still import. */
  function besideImporters(isNodeEnding = false): MigratingNode {
    const node = new MigratingNode([], { hasDisk: true }).tell("joined");
    node.declared["store n"] = [PEER_A, PEER_C];
    node.declared["durable n"] = [PEER_A, PEER_C];
    return node.tell("plainReady", { isNodeEnding });
  }

  function closeAt(node: MigratingNode, peer: PeerId, ...kinds: ("durable" | "store")[]): boolean {
    for (const kind of kinds) node.declare(peer, kind, "n", false);
    node.serve();
    return node.hasMark("~searched");
  }

  test("a search becomes final when the last other member has finished its import", () => {
    const node = besideImporters();
    expect([
      closeAt(node, PEER_A, "store"),
      closeAt(node, PEER_A, "durable"),
      closeAt(node, PEER_C, "store"),
    ]).toEqual([false, false, true]);
  });

  test("a search does not become final if a member stops during its import", () => {
    const node = besideImporters();
    closeAt(node, PEER_A, "store", "durable");
    expect(closeAt(node, PEER_C, "store")).toBe(false);
  });

  test("a search that met the shutdown does not become final later", () => {
    const node = besideImporters(true);
    closeAt(node, PEER_A, "store");
    expect(closeAt(node, PEER_C, "store")).toBe(false);
  });
});

const voter = (rows: DatabaseRow[] = []) =>
  new MigratingNode(rows, { foundedMs: LONG_AGO }).tell("joined").tell("plainReady");

describe("the old ring", () => {
  test.for([0, 1])("only a mark that is newer than the ring ends its votes: by %i ms", (ms) => {
    const node = voter([mark("~votes", LONG_AGO + ms)]);
    expect([node.history.eventsOf("votesImported").length, node.isPlainOpen]).toEqual([
      ms,
      ms === 0,
    ]);
  });

  test("without a quorum, the node asks once a second and is ready after 10 s, but updates wait", () => {
    const node = voter();
    node.serve(9999);
    expect([node.machine.isReady("n"), node.history.eventsOf("votesWanted").length]).toEqual([
      false,
      10,
    ]);
    node.serve(1);
    expect([node.machine.isReady("n"), node.machine.isMigrating("n")]).toEqual([true, true]);
  });

  test("readiness does not wait for a ring that plain replicas still run", () => {
    expect(withPlain([], { foundedMs: LONG_AGO }).tell("plainReady").machine.isReady("n")).toBe(
      true,
    );
  });

  test("an update that times out names the voters as the cause", () => {
    const node = voter();
    const id = node.operate(ADD, 10, "k", "n");
    node.serve(10);
    expect(node.outcome(id)).toMatchObject({ message: expect.stringContaining("voters") });
  });

  test("a ring that is reported twice counts from its first report", () => {
    const node = withPlain([mark("~votes", NOW + 1)]).tell("ringFound");
    node.serve(10);
    expect(
      node.tell("ringFound").tell("plainReady").history.eventsOf("votesImported"),
    ).toHaveLength(1);
  });

  test("the leader sets the mark after it has imported the confirmed updates", () => {
    const node = voter();
    node.writePlain("k", NOW, "5");
    node.command({ type: "votesConfirmed", map: "n" });
    node.run(0);
    expect([node.commit(NOW * 1000).key, node.isCalling("write")]).toEqual(["k", false]);
    node.serve();
    expect([node.hasMark("~votes"), node.isPlainOpen]).toEqual([true, false]);
  });

  test("a confirmation does not count while a plain replica can add updates", () => {
    const node = withPlain([mark("~votes")]).tell("plainReady");
    expect(node.history.eventsOf("ringSought")).not.toEqual([]);
    node.tell("ringFound").tell("votesConfirmed").serve(1);
    stopPlain(node);
    expect(node.history.eventsOf("votesWanted")).toMatchObject([
      { mayConfirm: false },
      { mayConfirm: true },
    ]);
    expect(node.isPlainOpen).toBe(true);
  });
});
