/** Writes that meet failures or stale rows. `durable.test.ts` has the other transcripts. */
import { expect, test } from "vitest";
import { PEER_A, PEER_C, ScriptedNode, storedRow } from "./test/scripted-node.ts";

const ADD = { type: "add", amount: 1, ttlMs: undefined } as const;
const PUT = { type: "put", value: Uint8Array.of(55), ttlMs: undefined } as const;
const SWAP = { ...PUT, type: "swap", ifStamp: 0, losses: 0, computeMs: 0 } as const;
const READ = { type: "read" } as const;
const CLAIM = { type: "claim", map: "m", key: "k", losses: 2, holdMs: 50 } as const;

test.for([
  [true, false],
  [false, true],
  [false, false],
])("a write stays uncertain if any attempt may have run: %s, %s", (attempts) => {
  const node = new ScriptedNode();
  const id = node.operate(ADD);
  for (const mayHaveRun of attempts) {
    node.next("write").fail(mayHaveRun);
    node.run(200);
  }
  node.refuse(storedRow("k", 1, "5"));
  if (node.isCalling("write")) node.commit(2);
  expect(node.outcome(id)).toMatchObject(
    attempts.includes(true) ? { mayHaveRun: true } : { sum: 6 },
  );
});

test.for([
  ["5", { sum: 6 }],
  ["true", { code: "ERR_HANDLER" }],
] as const)(
  "an addition to a cached non-number depends on the database's value %s",
  ([value, outcome]) => {
    const node = new ScriptedNode([storedRow("k", 1, "true")]);
    const id = node.operate(ADD);
    node.next("read").answer([storedRow("k", 2, value)]);
    if (node.isCalling("write")) node.commit(3);
    expect(node.outcome(id)).toMatchObject(outcome);
  },
);

test("the operations of a key run in order, and swaps never share a write", () => {
  const node = new ScriptedNode();
  const swap = { ...SWAP, ifStamp: 2 };
  const ids = [PUT, ADD, READ, swap, swap].map((one) => node.operate(one));
  node.commit(1);
  node.commit(2);
  node.next("read").answer([storedRow("k", 2, "8")]);
  node.commit(3);
  node.refuse(storedRow("k", 3, "7"));
  expect(ids.map((id) => node.outcome(id))).toMatchObject([
    {},
    { sum: 8 },
    { version: { stamp: 2 } },
    {},
    { version: { stamp: 3 } },
  ]);
  expect(node.machine.isBusy).toBe(false);
});

test.for([{ ...PUT, ttlMs: 9 }, PUT, { ...PUT, value: undefined }])(
  "a shared write has the value and the time to live of its last operation (%#)",
  (last) => {
    const node = new ScriptedNode();
    for (const one of [PUT, { ...PUT, ttlMs: 5 }, last]) node.operate(one);
    const { writer } = node.commit(1);
    const write = node.commit(2);
    expect(write).toMatchObject({ value: last.value, ttlMs: last.ttlMs });
    expect(write.writer).not.toBe(writer);
  },
);

test.for([
  [1001, 1, 1000],
  [5, 1 << 20, 4],
] as const)(
  "behind four statements, %i writes of %i bytes form a statement of %i",
  ([count, bytes, rows]) => {
    const node = new ScriptedNode();
    const put = { ...PUT, value: new Uint8Array(bytes) };
    for (let i = 0; i < 4 + count; i++) node.operate(put, 1000, `k${i}`);
    expect(node.machine.isBusy).toBe(true);
    for (let i = 0; i < 4; i++) node.commit(1);
    expect([node.next("write").writes.length, node.next("write").writes.length]).toEqual([rows, 1]);
  },
);

test("reads that share a statement get the rows of their own map and key", () => {
  const node = new ScriptedNode();
  node.open("mk");
  const ids = [node.operate(READ)];
  node.next("read").fail();
  ids.push(node.operate(READ, 1000, "", "mk"), node.operate(READ, 1000, "none"));
  node.run(25);
  node.next("read").answer([storedRow("", 2, "b", { map: "mk" }), storedRow("k", 1, "a")]);
  expect(ids.map((id) => node.outcome(id))).toMatchObject(
    [1, 2, 0].map((stamp) => ({ version: { stamp } })),
  );
  expect([node.value("k"), node.value("", "mk")]).toEqual(["a", "b"]);
});

test("an addition starts from 0 if the database has cleaned up the cached row", () => {
  const node = new ScriptedNode([storedRow("k", 1, "5")]);
  const id = node.operate(ADD);
  node.refuse(undefined);
  node.next("read").answer();
  expect([node.commit(2).ifStamp, node.outcome(id)]).toEqual([0, { sum: 1 }]);
});

test("a failed addition does not block the key", () => {
  const node = new ScriptedNode([storedRow("k", 1, "true")]);
  const ids = [node.operate(ADD), node.operate(PUT)];
  node.next("read").answer([storedRow("k", 1, "true")]);
  node.commit(2);
  expect(ids.map((id) => node.outcome(id))).toMatchObject([{ mayHaveRun: false }, {}]);
});

test("an uncertain write is repeated unchanged while its key has the expected stamp", () => {
  const node = new ScriptedNode();
  node.operate(ADD);
  node.run(5025);
  const write = node.refuse(undefined);
  node.next("read").answer();
  expect(node.commit(1)).toEqual(write);
});

test.for(["no answer", "a late answer"])("a write with %s may have run", (what) => {
  const node = new ScriptedNode();
  const id = node.operate(ADD);
  if (what === "no answer") node.run(5000);
  else {
    node.now += 5000;
    node.commit(1);
  }
  node.run(25);
  node.refuse(storedRow("k", 2, "5"));
  expect(node.outcome(id)).toMatchObject({ code: "ERR_DATABASE", mayHaveRun: true });
});

test("a failed read does not make a refused write uncertain", () => {
  const node = new ScriptedNode();
  const id = node.operate(ADD, 10);
  node.refuse(undefined);
  node.next("read").fail(true);
  node.run(10);
  expect(node.outcome(id)).toMatchObject({ mayHaveRun: false });
});

test.for([true, false])(
  "a write that times out in an outage names the cause, and is not repeated (%s)",
  (mayHaveRun) => {
    const node = new ScriptedNode();
    const id = node.operate(ADD, 10);
    node.next("write").fail(mayHaveRun);
    node.run(100);
    const message = expect.stringContaining(
      mayHaveRun ? "down. The write may" : "down. Nothing was written",
    );
    expect([node.outcome(id), node.isCalling("write")]).toEqual([
      { code: "ERR_DATABASE", message, mayHaveRun },
      false,
    ]);
  },
);

test("the retry of a rejected write omits the additions that have timed out", () => {
  const node = new ScriptedNode();
  for (const ms of [1000, 10, 1000]) node.operate(ADD, ms);
  node.commit(1);
  node.next("write").fail();
  node.run(25);
  node.commit(2);
  expect(node.value("k")).toBe("2");
});

test("the pause after a failure doubles up to 500 ms, until a call succeeds", () => {
  const node = new ScriptedNode();
  const pause = (): number => {
    const start = node.now;
    node.next("write").fail();
    node.command({ type: "flush" });
    while (!node.isCalling("write") && node.now < 5000) node.run(25);
    return node.now - start;
  };
  node.operate(PUT);
  expect(Array.from({ length: 7 }, pause)).toEqual([25, 50, 100, 200, 400, 500, 500]);
  node.commit(1);
  node.operate(PUT);
  expect(pause()).toBe(25);
  // Only one failure came more than a second after the start of its outage.
  expect(node.history.eventsOf("databaseFailing")).toMatchObject([{ message: "down" }]);
});

test("an addition stays conditional after conflicts, and its success resets their count", () => {
  const node = new ScriptedNode();
  node.declared["durable m"] = [PEER_A];
  node.operate(ADD);
  node.operate(PUT);
  for (const stamp of [1, 2]) {
    node.run(200);
    node.refuse(storedRow("k", stamp, "1"));
  }
  expect(node.posted).toEqual([{ ...CLAIM, holdMs: 1000, to: PEER_A }]);
  expect([node.commit(3).ifStamp, node.commit(4).ifStamp]).toEqual([2, 3]);
});

test.for([
  [1, PEER_C, true],
  [2, PEER_A, true],
  [2, PEER_C, false],
  [3, PEER_A, false],
] as const)(
  "more losses win a key, and then the lower name: %i losses against 2 of peer %i",
  ([losses, peer, yields]) => {
    const node = new ScriptedNode();
    const id = node.operate(ADD, 10);
    for (let i = 1; i <= losses; i++) node.refuse(storedRow("k", i, "1"));
    node.receive(peer, CLAIM);
    node.refuse(storedRow("k", 9, "1"));
    node.run(10);
    expect([node.isCalling("write"), node.outcome(id)]).toMatchObject([
      !yields,
      { mayHaveRun: !yields },
    ]);
  },
);

test("a yield outlasts other timers and the rows of other peers", () => {
  const node = new ScriptedNode();
  node.run(990);
  node.receive(PEER_C, CLAIM);
  node.operate(ADD);
  node.gossip(storedRow("k", 1, "1"));
  node.run(49);
  expect(node.isCalling("write")).toBe(false);
  node.run(1);
  expect(node.isCalling("write")).toBe(true);
});

test.for([
  [100, 1400],
  [2000, 4000],
] as const)("a function of %i ms reserves its key for %i ms", ([computeMs, ms]) => {
  const node = new ScriptedNode();
  node.operate({ ...SWAP, computeMs });
  node.operate(PUT);
  node.refuse(storedRow("k", 1, "1"));
  node.run(ms - 1);
  expect(node.isCalling("write")).toBe(false);
  node.run(1);
  expect(node.isCalling("write")).toBe(true);
});

test.for(["is abandoned", "has timed out"])("an update that %s does not keep its key", (end) => {
  const node = new ScriptedNode();
  const id = node.operate(SWAP, 10);
  node.operate(PUT);
  if (end === "has timed out") node.run(10);
  node.refuse(storedRow("k", 1, "1"));
  if (end === "is abandoned") node.command({ type: "abandonUpdate", map: "m", key: "k" });
  expect([node.outcome(id), node.isCalling("write")]).toMatchObject([{}, true]);
});

test("closing a map drops only its own operations", () => {
  const node = new ScriptedNode();
  node.open("n");
  const ids = ["m", "m", "n"].map((map) => node.operate(PUT, 100, "k", map));
  node.command({ type: "close", map: "m" });
  node.commit(1);
  node.commit(2);
  node.run(1000);
  expect(ids.map((id) => node.outcome(id))).toEqual([undefined, undefined, {}]);
  expect([node.isCalling("write"), node.next("changes").cursor]).toEqual([false, "0"]);
  expect(["m", "n", "~maps"].map((name) => node.names.has(name))).toEqual([false, true, true]);
});

test("a write from before a map was reopened does not disturb the new queue of its key", () => {
  const node = new ScriptedNode();
  node.operate(PUT);
  node.command({ type: "close", map: "m" });
  node.open("m");
  node.operate(PUT);
  const id = node.operate(ADD);
  for (const stamp of [1, 2, 3]) node.commit(stamp);
  expect(node.outcome(id)).toEqual({ sum: 8 });
});

test("a read counts as a statement until its answer", () => {
  const node = new ScriptedNode();
  node.operate(READ);
  expect(node.machine.isBusy).toBe(true);
  node.next("read").answer();
  expect(node.machine.isBusy).toBe(false);
});

test("the answer or failure of a call that has timed out is ignored", () => {
  const node = new ScriptedNode();
  const id = node.operate(READ);
  const late = node.next("read");
  node.run(5025);
  late.answer([storedRow("k", 1, "stale")]);
  late.fail();
  expect([node.outcome(id), node.value("k"), node.machine.isBusy]).toEqual([
    undefined,
    undefined,
    true,
  ]);
});

test("a slow database is an ERR_DATABASE, and a drain that times out ends once", () => {
  const node = new ScriptedNode();
  const id = node.operate(PUT, 10);
  node.command({ type: "drain", id: 9, map: "m", timeoutMs: 5 });
  node.run(1000);
  expect([node.outcome(id), node.outcome(9)]).toMatchObject([
    { code: "ERR_DATABASE" },
    { isDrained: false },
  ]);
});

test("additions that gather during a pause are written once", () => {
  const node = new ScriptedNode();
  node.operate(ADD);
  node.next("write").fail();
  node.operate(ADD);
  node.run(25);
  expect(node.next("write").writes).toHaveLength(1);
});

test("a claim does not delay other keys", () => {
  const node = new ScriptedNode();
  node.receive(PEER_A, { ...CLAIM, key: "other" });
  node.operate(ADD);
  expect(node.isCalling("write")).toBe(true);
});

test.for([
  [0, 0],
  [1, 1000],
] as const)(
  "only a retry with a reservation overtakes a write: not %i losses after %i ms",
  ([losses, ms]) => {
    const node = new ScriptedNode();
    node.operate(SWAP);
    node.refuse(storedRow("k", 1, "1"));
    node.run(ms);
    for (const one of [READ, ADD, { ...SWAP, losses }]) node.operate(one);
    node.next("read").answer([storedRow("k", 1, "1")]);
    node.run(1000);
    node.commit(2);
    expect(node.value("k")).toBe("2");
  },
);
