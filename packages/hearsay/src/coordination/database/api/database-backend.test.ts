/** The commands that a durable map sends to its machine. */
import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { DatabaseBackend } from "./database-backend.ts";
import { DurableCommands } from "./durable-commands.ts";
import { methodSpies, outcomeReader } from "../../../cluster/maps/api/test/port-doubles.ts";
import { WRITE_OPTIONS } from "../../../gossip/maps/api/write-options.ts";

const OPTIONS = { timeoutMs: 1000, signal: undefined };
const [ONE, TWO] = [Uint8Array.of(1), Uint8Array.of(2)];

function setUp(config = {}) {
  const clock = new SteppedClock();
  const table = {
    size: 2,
    bytes: 100,
    deletedBytes: 30,
    ...methodSpies("row", "hasValue", "growth"),
  };
  const machine = {
    bytes: 200,
    databaseMs: () => 50,
    ...methodSpies("isReady", "isPartial", "table"),
  };
  machine.table.mockReturnValue(table);
  machine.isReady.mockReturnValue(true);
  table.row.mockReturnValue({ stamp: 1, value: ONE });
  const log: any[] = [];
  const running = {
    durable: machine,
    driver: { command: (_: string, command: object) => log.push(command) },
  };
  const host = { now: clock.now, after: clock.after, nextTurn: clock.afterIo } as never;
  const commands = new DurableCommands(
    { running, need: () => running } as never,
    { host, options: { config } } as never,
  );
  const { onClosed, change, ...listener } = methodSpies(
    "onClosed",
    "change",
    "ready",
    "failed",
    "changed",
  );
  const backend = new DatabaseBackend("m", host, commands, onClosed);
  const sent = (type: string) => log.filter((one) => one.type === type);
  /** Settles all commands of a type. */
  const answer = async (type: string, result = {}) => {
    await clock.advance();
    for (const { id } of sent(type)) commands.settle({ type: "durableSettled", id, result });
    await clock.advance();
  };
  change.mockReturnValue(TWO);
  return {
    clock,
    table,
    machine,
    commands,
    backend,
    onClosed,
    listener,
    change,
    sent,
    answer,
    operations: () => sent("operate").map(({ operation }) => operation),
    write: (options = {}) =>
      outcomeReader(
        backend.write(
          { type: "set", key: "k", value: ONE, ttlMs: 7 },
          { ...WRITE_OPTIONS.defaults, ...options },
        ),
      ),
    update: (options = {}) =>
      outcomeReader(backend.updates().update("k", change, { ...OPTIONS, ...options })),
    close: () => outcomeReader(backend.close(() => new Error("closed"))),
  };
}

test("every kind of write carries its time to live, and a burst is flushed once", async () => {
  const { clock, backend, write, update, sent } = setUp();
  write(OPTIONS);
  void backend.updates().add("k", 1, { ...OPTIONS, ttlMs: 7 });
  update({ ttlMs: 7 });
  await clock.advance();
  expect(sent("operate")).toMatchObject(
    ["put", "add", "swap"].map((type) => ({ timeoutMs: 1000, operation: { type, ttlMs: 7 } })),
  );
  expect(sent("flush")).toHaveLength(1);
});

test.for([false, true])("a failed write says whether it may have run: %s", async (mayHaveRun) => {
  const { clock, commands, write } = setUp();
  const outcome = write();
  const failure = { code: "ERR_DATABASE", message: "down", mayHaveRun } as const;
  commands.settle({ type: "durableSettled", id: 1, failure });
  await clock.advance();
  expect(outcome()).toMatchObject(failure);
});

test("writes that commit together share a confirmation, which fails only strict writes", async () => {
  const { write, answer, sent } = setUp();
  for (const unconfirmed of [[], ["c"]]) {
    const result = { copies: 1, unconfirmed };
    const [lax, strict] = [write({ copies: "all" }), write({ copies: "all", strict: true })];
    await answer("operate");
    await answer("confirm", result);
    expect([lax(), strict()]).toMatchObject([
      result,
      unconfirmed.length > 0 ? { code: "ERR_TIMEOUT" } : result,
    ]);
  }
  expect(sent("confirm")).toHaveLength(2);
});

test("nothing waits for a map that the machine has closed", async () => {
  const { backend, machine, write, answer } = setUp();
  const committed = write({ copies: "all" });
  machine.table.mockReturnValue(undefined);
  const drained = outcomeReader(backend.drain(1));
  await answer("operate");
  expect([committed(), drained()]).toEqual([{ copies: 0, unconfirmed: [] }, true]);
  expect(write).toThrow("is closed");
});

test.for([false, true])(
  "a drain waits for running updates, and gives writes the remaining time: %s",
  async (isDrained) => {
    const { clock, backend, update, answer, sent } = setUp();
    update();
    const outcome = outcomeReader(backend.drain(500));
    await clock.advance(200);
    await answer("operate");
    await answer("drain", { isDrained });
    expect([sent("drain"), outcome()]).toMatchObject([[{ timeoutMs: 300 }], isDrained]);
  },
);

test("close waits for the drain, and then fails only its own map's writes", async () => {
  const { clock, backend, commands, write, close, answer, sent, onClosed } = setUp();
  const [own, other] = [write(), outcomeReader(commands.operate("n", "k", { type: "read" }, 1))];
  const closed = close();
  await clock.advance();
  expect([own(), closed()]).toEqual(["pending", "pending"]);
  await answer("drain");
  backend.finishClosing();
  expect([own(), other()]).toMatchObject([{ code: "ERR_STATE", mayHaveRun: true }, "pending"]);
  expect([sent("close").length, onClosed.mock.calls.length]).toEqual([1, 1]);
});

test("a close that is cut short during the drain resolves, and fails the writes", async () => {
  const { clock, backend, write, close, onClosed } = setUp();
  const [written, closed] = [write(), close()];
  await clock.advance();
  backend.finishClosing();
  await clock.advance();
  expect(written()).toMatchObject({ code: "ERR_STATE", mayHaveRun: true });
  expect([closed(), onClosed.mock.calls.length]).toEqual([undefined, 1]);
});

test.for([false, true])(
  "opening a map cancels its close, even if another close follows: %s",
  async (closesAgain) => {
    const { clock, backend, commands, listener, close, sent } = setUp();
    close();
    backend.open(listener);
    if (closesAgain) close();
    commands.settle({ type: "durableSettled", id: 1 });
    await clock.advance();
    expect([sent("close"), listener.ready.mock.calls.length]).toEqual([[], 1]);
  },
);

test("a map is loading until its first outcome", () => {
  const { backend, machine, listener } = setUp();
  machine.isReady.mockReturnValue(false);
  backend.open(listener);
  expect(backend.isLoading).toBe(true);
  backend.settle(new Error("stopped"));
  backend.settle();
  expect([backend.isLoading, listener.failed.mock.calls.length, listener.ready.mock.calls]).toEqual(
    [false, 1, []],
  );
});

test.for([
  [50, []],
  [51, [ONE]],
])("at time 50, an update sees only unexpired values: %i", ([expiresAt, values]) => {
  const { table, update, change } = setUp();
  table.row.mockReturnValue({ stamp: 1, value: ONE, expiresAt });
  update();
  expect(change).toHaveBeenCalledWith(values);
});

test("an update of a loading map reads the database first", async () => {
  const { machine, update, answer, operations } = setUp();
  machine.isReady.mockReturnValue(false);
  update();
  await answer("operate", { version: { stamp: 9 } });
  expect(operations()).toMatchObject([{ type: "read" }, { type: "swap", ifStamp: 9 }]);
});

test.for([false, true])(
  "a lost swap is retried until the deadline, and only a failure abandons the key: %s",
  async (wins) => {
    const { clock, update, answer, sent } = setUp();
    const outcome = update();
    await clock.advance(400);
    await answer("operate", { version: { stamp: 2 } });
    expect(sent("operate")[1]).toMatchObject({
      timeoutMs: 600,
      operation: { ifStamp: 2, losses: 1 },
    });
    await clock.advance(600);
    await answer("operate", wins ? {} : { version: { stamp: 3 } });
    expect([outcome(), sent("abandonUpdate").length]).toMatchObject(
      wins ? [undefined, 0] : [{ code: "ERR_TIMEOUT", mayHaveRun: false }, 1],
    );
  },
);

test.for([
  [1, "sold out"],
  [2, undefined],
])(
  "the error of a function counts only if the cached row was current: stamp %i",
  async ([stamp, expected]) => {
    const { update, change, answer } = setUp();
    change.mockRejectedValueOnce("sold out");
    const outcome = update();
    await answer("operate", { version: { stamp } });
    await answer("operate");
    expect(outcome()).toBe(expected);
  },
);

test("the updates of a key run one at a time, even after a queued update has timed out", async () => {
  const { clock, update, change, answer } = setUp();
  for (const timeoutMs of [1000, 100, 1000]) update({ timeoutMs });
  await clock.advance(200);
  expect(change).toHaveBeenCalledTimes(1);
  await answer("operate");
  update();
  expect(change).toHaveBeenCalledTimes(2);
});

test("aborted calls neither run their function nor reach the database", async () => {
  const { clock, backend, update, change, operations } = setUp();
  const options = { ...OPTIONS, signal: AbortSignal.abort("no") };
  const outcomes = [
    update(options),
    outcomeReader(backend.updates().add("k", 1, options)),
    outcomeReader(backend.updates().read("k", options)),
  ];
  await clock.advance();
  expect([outcomes.map((read) => read()), change.mock.calls, operations()]).toEqual([
    ["no", "no", "no"],
    [],
    [],
  ]);
});

test.for([
  ["maxEntries", { limits: { maxEntries: 3 } }, { limits: { maxEntries: 2 } }],
  ["maxMapBytes", { maxMapBytes: 80 }, { maxMapBytes: 79 }],
  ["maxBytes", { maxBytes: 210 }, { maxBytes: 209 }],
] as const)("a write may reach %s, but not exceed it", async ([option, enough, tooLow]) => {
  const [roomy, full] = [setUp(enough), setUp(tooLow)];
  for (const { table } of [roomy, full]) table.growth.mockReturnValue(10);
  expect(roomy.write).not.toThrow();
  expect(full.write).toThrow(option);
  await expect(full.backend.updates().add("k", 1, OPTIONS)).rejects.toThrow(option);
});

test("a map above its limits accepts reads, deletions and writes that do not grow it", () => {
  const { backend, table, write, operations } = setUp({ maxBytes: 1, limits: { maxEntries: 1 } });
  void backend.updates().read("k", OPTIONS);
  void backend.write({ type: "delete", key: "k" }, WRITE_OPTIONS.defaults);
  table.hasValue.mockReturnValue(true);
  table.growth.mockReturnValue(0);
  write();
  expect(operations()).toHaveLength(3);
});
