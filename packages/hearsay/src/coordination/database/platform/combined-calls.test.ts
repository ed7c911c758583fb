/** Combined leases against a scripted server. `interop/postgres-leases.test.ts` runs the SQL. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { within } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { CombinedCalls } from "./combined-calls.ts";
import { statementError, tableObjects } from "./postgres-errors.ts";
import type { PostgresRow } from "./postgres-errors.ts";
import { postgresArbiter } from "./postgres-arbiter.ts";

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `job ${i}`);
const stored = (names: string[]): PostgresRow[] => names.map((key) => ({ key }));
const namesIn = ([json]: string[]): string[] => (JSON.parse(json!) as [string][]).map(([n]) => n);

function fail(code: string): never {
  throw statementError(Object.assign(new Error("scripted"), { code }), tableObjects("t", ""));
}

function serve(answer: (names: string[]) => PostgresRow[] | Promise<PostgresRow[]>, writes = true) {
  const statements: string[][] = [];
  const inputs: { values: string[]; signal: { aborted: boolean } | undefined }[] = [];
  const calls = new CombinedCalls(async (values, { signal }) => {
    statements.push(namesIn(values));
    inputs.push({ values, signal });
    return within(Promise.resolve(answer(namesIn(values))), { signal });
  }, writes);
  const call = (name: string, signal?: AbortSignal, value = "") =>
    calls.call(name, name, [name, value], { signal });
  /** Resolves with the names whose calls have failed. */
  const failuresOf = async (names: string[]): Promise<string[]> => {
    const outcomes = await Promise.allSettled(names.map((name) => call(name)));
    return names.filter((_, i) => outcomes[i]!.status === "rejected");
  };
  return { statements, inputs, call, failuresOf };
}

test("concurrent calls share a statement, and each gets its own rows", async () => {
  const { statements, call } = serve(() => stored(["c", "a"]));
  const rows = await Promise.all(["a", "b", "c"].map((name) => call(name)));
  expect(rows).toEqual([[{ key: "a" }], [], [{ key: "c" }]]);
  expect(statements).toHaveLength(1);
});

test.each([
  [300, 0, [128, 128, 44]],
  [5, 100_000, [2, 2, 1]],
  [2, 300_000, [1, 1]],
])("%i calls of %i bytes make statements of %j rows", async (count, bytes, sizes) => {
  const { statements, call } = serve(stored);
  await Promise.all(namesOf(count).map((name) => call(name, undefined, "x".repeat(bytes))));
  expect(statements.map(({ length }) => length)).toEqual(sizes);
});

test.each([
  [300, 2],
  [1000, 5],
  [5000, 6],
])("%i waiting calls run in %i statements at a time", async (count, concurrent) => {
  const { statements, call } = serve(() => new Promise(() => {}));
  for (const name of namesOf(count)) void call(name);
  await nextIteration();
  expect(statements).toHaveLength(concurrent);
});

test("an aborted call leaves a statement that still waits for a connection", async () => {
  const { statements, inputs, call } = serve(() => new Promise(() => {}));
  const controllers = new Map(Array.from("abcde", (name) => [name, new AbortController()]));
  const abort = (name: string) => controllers.get(name)!.abort();
  for (const names of ["ab", "c", "d", "e"]) {
    for (const name of names) call(name, controllers.get(name)!.signal).catch(() => {});
    await nextIteration();
  }
  abort("d");
  abort("a");
  expect([namesIn(inputs[0]!.values), inputs[0]!.signal?.aborted]).toEqual([["b"], false]);
  abort("b");
  expect(inputs[0]!.signal?.aborted).toBe(true);
  expect(statements).toEqual([["a", "b"], ["c"]]);
});

test("calls wait behind two statements, and an aborted call is never sent", async () => {
  const ends: (() => void)[] = [];
  const { statements, call } = serve((names) =>
    names.includes("d") ? stored(names) : new Promise((done) => ends.push(() => done([]))),
  );
  for (const name of "ab") {
    void call(name);
    await nextIteration();
  }
  const controller = new AbortController();
  const waiting = Promise.allSettled([call("c", controller.signal), call("d")]);
  await nextIteration();
  controller.abort();
  ends[0]!();
  await waiting;
  expect(statements).toEqual([["a"], ["b"], ["d"]]);
});

test.each([
  [3, "fulfilled", 4],
  [Infinity, "rejected", 20],
])("a row that is locked %d times is repeated alone, and %s", async (times, status, count) => {
  const pause = vi.spyOn(realTime, "setTimeout");
  pause.mockImplementation(((act: () => void) => realTime.setImmediate(act)) as never);
  const { statements, call } = serve((names) =>
    names.map((key) => ({ key, locked: String(key === "a" && statements.length <= times) })),
  );
  const outcomes = await Promise.allSettled([call("a"), call("b")]);
  pause.mockRestore();
  expect(outcomes.map((one) => one.status)).toEqual([status, "fulfilled"]);
  expect(statements).toEqual([["a", "b"], ...Array.from({ length: count - 1 }, () => ["a"])]);
});

test.each(["23514", "P0001", "57014", "42501"])(
  "a row that fails with %s fails only its call, and stays apart until it succeeds",
  async (code) => {
    let bad = "job 7";
    const { statements, failuresOf } = serve((names) =>
      names.includes(bad) ? fail(code) : stored(names),
    );
    const sizesOf = async (failures: string[]): Promise<number[]> => {
      expect(await failuresOf(namesOf(100))).toEqual(failures);
      return statements.splice(0).map(({ length }) => length);
    };
    expect((await sizesOf([bad])).length).toBeLessThanOrEqual(24);
    expect(await sizesOf([bad])).toEqual([99, 1]);
    bad = "";
    expect([await sizesOf([]), await sizesOf([])]).toEqual([[99, 1], [100]]);
  },
);

test.each([
  ["ECONNREFUSED", 1],
  ["EPIPE", 1],
  ["57P01", 1],
  ["53300", 1],
  ["25006", 1],
  ["57014", 2],
  ["42501", 2],
])("an outage with %s costs 100 calls %i statements each time", async (code, count) => {
  const { statements, failuresOf } = serve(() => fail(code));
  for (let round = 1; round <= 3; round++) {
    expect(await failuresOf(namesOf(100))).toHaveLength(100);
    expect(statements).toHaveLength(round * count);
  }
});

test("a statement that may have run is not repeated, but later calls avoid its bad row", async () => {
  const { statements, call, failuresOf } = serve((names) =>
    names.includes("a") ? fail("U0001") : stored(names),
  );
  const unknown = { status: "rejected", reason: { mayHaveRun: true } };
  expect(await Promise.allSettled([call("a"), call("b")])).toMatchObject([unknown, unknown]);
  expect(statements).toEqual([["a", "b"], []]);
  expect(await failuresOf(["a", "b"])).toEqual(["a"]);
});

test.each([
  ["writes are split", true, [["a"], ["b"]]],
  ["reads stay together", false, [["a", "b"]]],
])("after a statement that has outlasted all its calls, %s", async (_, writes, next) => {
  const { statements, call, failuresOf } = serve(
    (names) => (statements.length === 1 ? new Promise(() => {}) : stored(names)),
    writes,
  );
  const controller = new AbortController();
  const first = Promise.allSettled(["a", "b"].map((name) => call(name, controller.signal)));
  await nextIteration();
  controller.abort();
  await first;
  await failuresOf(["a", "b"]);
  expect(statements.slice(1)).toEqual(next);
});

test("separated rings run four statements at a time, and healthy rings pass them", async () => {
  const { statements, call, failuresOf } = serve((names) => {
    if (statements.length === 1) fail("P0001");
    return names.includes("healthy") ? stored(names) : new Promise(() => {});
  });
  void failuresOf(namesOf(100));
  await expect.poll(() => statements.length).toBe(5);
  expect(await call("healthy")).toEqual([{ key: "healthy" }]);
  expect(statements).toHaveLength(6);
});

test("an arbiter with one name sends plain statements without delay", async () => {
  const sent: string[][] = [];
  const arbiter = postgresArbiter(async (_, values) => (sent.push(values), []));
  const swap = arbiter.swap("a", "v", "1");
  expect(sent).toEqual([["", "a", expect.any(String), "1", "v"]]);
  await swap;
});
