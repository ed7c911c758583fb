/** Combined leases against a scripted server. `interop/postgres-leases.test.ts` runs the SQL. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { within } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { CombinedCalls } from "./combined-calls.ts";
import type { LeaseStatements } from "./combined-calls.ts";
import { statementError, tableObjects } from "./postgres-errors.ts";
import type { PostgresRow } from "./postgres-errors.ts";
import { postgresArbiter } from "./postgres-arbiter.ts";

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `job ${i}`);
const stored = (names: string[]): PostgresRow[] => names.map((key) => ({ key }));
const namesIn = ([json]: string[]): string[] => (JSON.parse(json!) as [string][]).map(([n]) => n);

function fail(code: string): never {
  throw statementError(Object.assign(new Error("scripted"), { code }), tableObjects("t", ""));
}

/** The timers that have not fired. `pass` is the only thing that moves the clock. */
const timers = new Set<{ at: number; act: () => void }>();
let now = 0;

beforeEach(() => {
  timers.clear();
  vi.spyOn(realTime, "now").mockImplementation(() => now);
  vi.spyOn(realTime, "clearTimeout").mockImplementation((one) => void timers.delete(one as never));
  vi.spyOn(realTime, "setTimeout").mockImplementation(((act: () => void, ms: number) => {
    const timer = { at: now + ms, act, unref: (): unknown => timer };
    timers.add(timer);
    return timer;
  }) as never);
  onTestFinished(() => void vi.restoreAllMocks());
});

async function pass(ms: number): Promise<void> {
  const until = now + ms;
  for (;;) {
    for (let i = 0; i < 3; i++) await nextIteration();
    const [next] = [...timers].toSorted((a, b) => a.at - b.at);
    now = Math.min(until, next?.at ?? until);
    if (next === undefined || next.at > until) return;
    timers.delete(next);
    next.act();
  }
}

type Answer = (names: string[]) => PostgresRow[] | Promise<PostgresRow[]>;
const silence = (): Promise<never> => new Promise(() => {});
const after = (ms: number) => new Promise<void>((resolve) => realTime.setTimeout(resolve, ms));

/** @param rejected the names that the server reports when it tests each row */
function serve(answer: Answer, kind: LeaseStatements["kind"] = "update", rejected: string[] = []) {
  const statements: string[][] = [];
  const plain: string[] = [];
  const inputs: { values: string[]; signal: { aborted: boolean } | undefined }[] = [];
  const calls = new CombinedCalls({
    kind,
    combined: async (values, { signal }) => {
      statements.push(namesIn(values));
      inputs.push({ values, signal });
      return within(Promise.resolve(answer(namesIn(values))), { signal });
    },
    plain: async ([name = ""]) => (plain.push(name), stored([name])),
    usesIndex: async () => true,
    findRejected: async (parameter) =>
      namesIn([parameter]).flatMap((name, i) => (rejected.includes(name) ? i : [])),
  });
  const call = (name: string, signal?: AbortSignal, value = "") =>
    calls.call(name, name, [name, value], { signal });
  /** Resolves with the names whose calls have failed. */
  const failuresOf = async (names: string[]): Promise<string[]> => {
    const outcomes = await Promise.allSettled(names.map((name) => call(name)));
    return names.filter((_, i) => outcomes[i]!.status === "rejected");
  };
  return { statements, plain, inputs, call, failuresOf };
}

test("concurrent calls share a statement, and each gets its own rows", async () => {
  const { statements, call } = serve(() => stored(["c", "a"]));
  const rows = await Promise.all(["a", "b", "c"].map((name) => call(name)));
  expect(rows).toEqual([[{ key: "a" }], [], [{ key: "c" }]]);
  expect(statements).toHaveLength(1);
});

test.each([
  [300, 0, [256, 44]],
  [5, 100_000, [2, 2, 1]],
  [2, 300_000, [1, 1]],
])("%i calls of %i bytes make statements of %j rows", async (count, bytes, sizes) => {
  const { statements, call } = serve(stored);
  await Promise.all(namesOf(count).map((name) => call(name, undefined, "x".repeat(bytes))));
  expect(statements.map(({ length }) => length)).toEqual(sizes);
});

test.each([
  [300, 2],
  [5000, 6],
])("%i waiting calls run in %i statements at a time", async (count, concurrent) => {
  const { statements, call } = serve(() => new Promise(() => {}));
  for (const name of namesOf(count)) void call(name);
  await nextIteration();
  expect(statements).toHaveLength(concurrent);
});

test("1,000 renewals take one round trip on four connections", async () => {
  const { statements, call } = serve(silence);
  for (const name of namesOf(1000)) void call(name);
  await nextIteration();
  expect(statements.map(({ length }) => length)).toEqual([256, 256, 256, 232]);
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
  const { statements, call } = serve((names) =>
    names.map((key) => ({ key, locked: String(key === "a" && statements.length <= times) })),
  );
  const outcomes = Promise.allSettled([call("a"), call("b")]);
  await pass(2000);
  expect((await outcomes).map((one) => one.status)).toEqual([status, "fulfilled"]);
  expect(statements).toEqual([["a", "b"], ...Array.from({ length: count - 1 }, () => ["a"])]);
});

test.each(["23514", "P0001", "57014", "42501"])(
  "a row that fails with %s, and that the server cannot name, fails only its call, and stays apart until it succeeds",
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
  ["writes are split", "update", [["a"], ["b"]]],
  ["reads stay together", "read", [["a", "b"]]],
] as const)("after a statement that has outlasted all its calls, %s", async (_, kind, next) => {
  const { statements, call, failuresOf } = serve(
    (names) => (statements.length === 1 ? new Promise(() => {}) : stored(names)),
    kind,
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

test("eight rejected rows cost the other calls one repetition, and then share one statement", async () => {
  const bad = namesOf(100).filter((_, i) => i % 13 === 0);
  const { statements, failuresOf } = serve(
    (names) => (names.some((name) => bad.includes(name)) ? fail("P0001") : stored(names)),
    "update",
    bad,
  );
  const sizes = async (): Promise<number[]> => {
    expect(await failuresOf(namesOf(100))).toEqual(bad);
    return statements.splice(0).map(({ length }) => length);
  };
  expect(await sizes()).toEqual([100, 92]);
  expect(await sizes()).toEqual([8, 92]);
  bad.pop();
  expect(await sizes()).toEqual([8, 92, 1]);
  expect(await sizes()).toEqual([7, 93]);
});

test("an update on a dead connection is repeated whole after 500 ms, and is not split", async () => {
  const { statements, inputs, failuresOf } = serve((names) =>
    statements.length === 1 ? silence() : stored(names),
  );
  const failures = failuresOf(namesOf(100));
  await pass(499);
  expect(statements).toHaveLength(1);
  await pass(1);
  expect([await failures, inputs[0]!.signal?.aborted]).toEqual([[], true]);
  await failuresOf(namesOf(100));
  expect(statements.map(({ length }) => length)).toEqual([100, 100, 100]);
});

test.for<[string, Answer, Answer, object]>([
  ["stores the row", stored, () => [], { value: [{ key: "a" }] }],
  ["stores the row", stored, silence, { value: [{ key: "a" }] }],
  ["finds no row", () => [], stored, { value: [{ key: "a" }] }],
  ["finds no row", () => [], () => [], { value: [] }],
  ["finds no row", () => [], () => fail("EPIPE"), { reason: { mayHaveRun: true } }],
  ["is rejected", () => fail("P0001"), () => fail("EPIPE"), { reason: { mayHaveRun: true } }],
  ["is rejected", () => fail("P0001"), () => fail("P0001"), { reason: { mayHaveRun: false } }],
  ["loses its answer", () => fail("EPIPE"), () => [], { reason: { mayHaveRun: true } }],
  ["loses its answer", () => fail("EPIPE"), stored, { value: [{ key: "a" }] }],
])(
  "if a late update %s, the call is refused only if neither statement can have stored it (%#)",
  async ([, first, second, expected]) => {
    for (const secondMs of [50, 200]) {
      const { statements, call } = serve((names) => {
        const [ms, answer] = statements.length === 1 ? [600, first] : [secondMs, second];
        return after(ms).then(() => answer(names));
      });
      const outcomes = Promise.allSettled([call("a")]);
      await pass(700);
      expect(await outcomes).toMatchObject([expected]);
    }
  },
);

test("a database that is always slow gets only its first update twice", async () => {
  const { statements, call } = serve((names) => after(800).then(() => stored(names)));
  for (const name of "abc") await Promise.all([call(name), pass(800)]);
  expect(statements.flat().join("")).toBe("aabc");
});

test.each([
  ["update", 3],
  ["insert", 2],
] as const)("two stalled statements of the kind %s become %i", async (kind, count) => {
  const { statements, call } = serve(silence, kind);
  for (const name of namesOf(400)) void call(name);
  await pass(2000);
  expect(statements).toHaveLength(count);
});

test.each([
  [16, 16, [16]],
  [17, 0, [17, 17, 17]],
])(
  "after serialization failures, %i calls make %i plain statements a round, for a minute",
  async (count, plainCount, sizes) => {
    const { statements, plain, failuresOf } = serve((names) =>
      statements.length === 1 ? fail("40001") : stored(names),
    );
    const round = async (): Promise<number> => {
      expect((await Promise.all([failuresOf(namesOf(count)), pass(30_000)]))[0]).toEqual([]);
      return plain.splice(0).length;
    };
    expect([await round(), await round()]).toEqual([plainCount, plainCount]);
    expect(statements.map(({ length }) => length)).toEqual(sizes);
    expect(await round()).toBe(0);
  },
);

test.each([
  [50_000, 0],
  [70_000, 20],
])("conflicts for %i ms fail %i calls", async (ms, failures) => {
  const endsAt = now + ms;
  const { failuresOf } = serve(async (names) => {
    await after(500);
    return now < endsAt ? fail("40001") : stored(names);
  });
  expect((await Promise.all([failuresOf(namesOf(20)), pass(80_000)]))[0]).toHaveLength(failures);
});

test.each([
  ["Index Scan", "plain"],
  ["Seq Scan", "combined"],
])(
  "after three serialization failures with pauses, a plan with %s leads to a %s statement",
  async (plan, form) => {
    const sent: string[] = [];
    const arbiter = postgresArbiter(async (text) => {
      if (text.startsWith("EXPLAIN")) return [{ "QUERY PLAN": `->  ${plan} on arbiter` }];
      const isCombined = text.includes("json_array_elements");
      if (sent.push(isCombined ? "combined" : "plain") > 3 || !isCombined) return [];
      throw Object.assign(new Error("scripted"), { code: "40001" });
    });
    await arbiter.swap("a", "v", "");
    sent.length = 0;
    const swap = arbiter.swap("b", "v", "");
    await nextIteration();
    await nextIteration();
    expect(sent).toEqual(["combined"]);
    await Promise.all([swap, pass(60)]);
    expect(sent).toEqual(["combined", "combined", "combined", form]);
  },
);

test("an arbiter with one name sends plain statements without delay", async () => {
  const sent: string[][] = [];
  const arbiter = postgresArbiter(async (_, values) => (sent.push(values), []));
  const swap = arbiter.swap("a", "v", "1");
  expect(sent).toEqual([["", "a", expect.any(String), "1", "v"]]);
  await swap;
});
