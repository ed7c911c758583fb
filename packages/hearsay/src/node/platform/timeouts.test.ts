/** What statements and lookups hold after their callers have given up. */
import dns from "node:dns/promises";
import { EventEmitter } from "node:events";
import disk from "node:fs/promises";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { postgresArbiter } from "../../coordination/database/platform/postgres-arbiter.ts";
import { postgres } from "../../coordination/database/platform/postgres.ts";
import { dnsDiscovery } from "../../runtime/platform/discovery/dns.ts";
import { fileDiscovery } from "../../runtime/platform/discovery/file.ts";
import { DnsResolver } from "../../runtime/platform/resolver.ts";
import type { Callback } from "../../coordination/database/platform/pg-call.ts";
import { queryOf } from "../../runtime/platform/test/discovery-query.ts";
import { followFakeTime } from "./test/fake-time.ts";

beforeEach(() => {
  vi.useFakeTimers();
  followFakeTime();
});
afterEach(() => void vi.useRealTimers().restoreAllMocks());

/** Starts a call on a pool of `pg` whose connections and answers come only when the test gives them. */
function silentCall(kind: string = "arbiter", hasSignal = true) {
  const waiting: (() => void)[] = [];
  const sent: Callback[] = [];
  const released: unknown[] = [];
  const query = (_: string, __: string[], done: Callback): number => sent.push(done);
  const client = Object.assign(new EventEmitter(), { query });
  const pool = {
    Client: Object,
    idleCount: 0,
    query: () => new Promise(() => {}),
    connect: (take: (...given: unknown[]) => void) =>
      waiting.push(() => take(undefined, client, (error: unknown) => released.push(error))),
  };
  const caller = new AbortController();
  const options = hasSignal ? { signal: caller.signal } : {};
  const call =
    kind === "arbiter"
      ? postgresArbiter(pool).read("a", options)
      : postgres(pool)
          .connect("shop")
          .rows.read([{ map: "m", key: "k" }], options);
  call.catch(() => {});
  return { caller, sent, released, connect: () => waiting.shift()?.() };
}

test.each(["arbiter", "map"])(
  "an aborted %s statement loses its silent connection",
  async (kind) => {
    const { caller, released, connect } = silentCall(kind);
    connect();
    caller.abort();
    await vi.advanceTimersByTimeAsync(1000);
    expect(released).toEqual([expect.any(Error)]);
  },
);

test("an aborted statement that is answered soon returns its connection to the pool", async () => {
  const { caller, sent, released, connect } = silentCall();
  connect();
  caller.abort();
  await vi.advanceTimersByTimeAsync(900);
  sent[0]?.(undefined, []);
  await vi.advanceTimersByTimeAsync(1000);
  expect(released).toEqual([undefined]);
});

test("a statement that has timed out in the pool's queue is not sent", async () => {
  const { caller, sent, released, connect } = silentCall();
  caller.abort();
  await vi.advanceTimersByTimeAsync(1000);
  connect();
  expect([sent, released]).toEqual([[], [undefined]]);
});

test("a statement without a signal, and the creation of a table, get a minute", async () => {
  const [plain, creating] = [silentCall("arbiter", false), silentCall()];
  plain.connect();
  creating.connect();
  creating.sent[0]?.(Object.assign(new Error("no such table"), { code: "42P01" }));
  await vi.advanceTimersByTimeAsync(0);
  creating.connect();
  creating.caller.abort();
  await vi.advanceTimersByTimeAsync(59_000);
  expect([plain.released.length, creating.released.length]).toEqual([0, 1]);
  await vi.advanceTimersByTimeAsync(1000);
  expect([plain.released.length, creating.released.length]).toEqual([1, 2]);
});

/** A server behind a query function. It answers only the list of its backends, and runs other statements forever. */
function stalledServer() {
  const server = { running: [] as string[], list: "answers" };
  const query = (text: string): Promise<unknown> => {
    if (!text.includes("pg_stat_activity")) server.running.push(text);
    else if (server.list === "answers") {
      return Promise.resolve(server.running.map((each, id) => ({ id, query: each })));
    } else if (server.list === "refuses") return Promise.reject({ code: "42501" });
    return new Promise(() => {});
  };
  const send = vi.fn<typeof query>(query);
  const { rows, arbiter, discovery } = postgres(send).connect("shop");
  /** Makes each kind of call every 30 s. Resolves with the last failure. */
  const run = async (seconds: number): Promise<string> => {
    let failure = "";
    for (let second = 0; second < seconds; second += 30) {
      const caller = new AbortController();
      const { signal } = caller;
      const calls = Promise.allSettled([
        ...Array.from({ length: 6 }, () => arbiter.read("a", { signal })),
        postgresArbiter(send).read("a", { signal }),
        rows.cleanUp(0, { signal }),
        rows.read([{ map: "m", key: "k" }], { signal }),
        discovery.find({ ...queryOf(), signal }),
      ]);
      await vi.advanceTimersByTimeAsync(2500);
      caller.abort();
      failure = `${((await calls)[0] as PromiseRejectedResult).reason}`;
      await vi.advanceTimersByTimeAsync(27_500);
    }
    return failure;
  };
  return { server, send, run };
}

test("a stall of an hour adds no statement to the server, and its end is noticed", async () => {
  const { server, run } = stalledServer();
  await run(60);
  expect(server.running).toHaveLength(10);
  expect(await run(3600)).toContain("a lock or a missing synchronous standby");
  expect(server.running).toHaveLength(10);
  server.running = [];
  await run(30);
  expect(server.running.length).toBeGreaterThanOrEqual(8);
});

test("a server that answers nothing does not fill the queue of the driver", async () => {
  const { server, send, run } = stalledServer();
  server.list = "hangs";
  expect(await run(3600)).toContain("give the pool a query_timeout");
  expect(send).toHaveBeenCalledTimes(64);
});

test("a role that may not list the backends still sends statements after a timeout", async () => {
  const { server, run } = stalledServer();
  server.list = "refuses";
  await run(30);
  server.running = [];
  await run(30);
  expect(server.running.length).toBeGreaterThanOrEqual(8);
});

test.each([
  ["a pool of unknown size", {}, 3],
  ["a driver that shows a pool of 2", { options: { max: 2 } }, 1],
])("with %s, statements of maps count until the driver ends them", async (_, shown, max) => {
  const { server, send } = stalledServer();
  const { rows, arbiter } = postgres({ query: send, ...shown }).connect("shop");
  for (let i = 0; i < 6; i++) {
    const caller = new AbortController();
    const { signal } = caller;
    const call = i % 2 ? rows.cleanUp(0, { signal }) : rows.load("m", undefined, 1, { signal });
    call.catch(() => {});
    caller.abort();
    await vi.advanceTimersByTimeAsync(5000);
  }
  expect(server.running).toHaveLength(max);
  void arbiter.read("a").catch(() => {});
  expect(server.running).toHaveLength(max + 1);
});

/** Every name but `up.test` fails after 10 s. Returns the names whose lookups are running. */
function silentNames(): string[] {
  const running: string[] = [];
  const lookup = async (name: string): Promise<object[]> => {
    if (name === "up.test") return [{ address: "10.0.0.1" }];
    running.push(name);
    // Real time: none passes, because the timers are fake.
    await new Promise((resolve) => setTimeout(resolve, 10_000));
    running.shift();
    throw Object.assign(new Error("no answer"), { code: "EAI_AGAIN" });
  };
  vi.spyOn(dns, "lookup").mockImplementation(lookup as never);
  return running;
}

test("lookups of a name never overlap, and unanswered names take turns", async () => {
  const running = silentNames();
  const ask = (): unknown =>
    Promise.allSettled(
      ["a.test", "b.test", "a.test"].map((name) => new DnsResolver().resolve(name, 1)),
    );
  ask();
  expect(running).toEqual(["a.test", "b.test"]);
  await vi.advanceTimersByTimeAsync(10_000);
  ask();
  await vi.advanceTimersByTimeAsync(1);
  expect(await new DnsResolver().resolve("up.test", 1)).toEqual(["10.0.0.1:1"]);
  expect(running).toEqual(["a.test"]);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(running).toEqual(["b.test"]);
  await vi.advanceTimersByTimeAsync(10_000);
});

test("a waiting lookup starts only if a caller still needs it", async () => {
  const running = silentNames();
  const closing = new AbortController();
  const names = ["x.test", "y.test", "z.test"];
  const ask = (some: string[], signal?: AbortSignal): unknown =>
    Promise.allSettled(some.map((name) => new DnsResolver().resolve(name, 1, signal)));
  ask(names);
  await vi.advanceTimersByTimeAsync(10_000);
  ask(names, closing.signal);
  ask(["z.test"]);
  await vi.advanceTimersByTimeAsync(1);
  closing.abort();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(running).toEqual(["z.test"]);
  await vi.advanceTimersByTimeAsync(10_000);
});

test("an SRV target that hangs is listed by name, and hides no other target", async () => {
  silentNames();
  const records = ["down.test", "up.test"].map((name) => ({ name, port: 7 }));
  vi.spyOn(dns.Resolver.prototype, "resolveSrv").mockResolvedValue(records as never);
  const found = dnsDiscovery("app.test", { srv: true }).find(queryOf());
  await vi.advanceTimersByTimeAsync(1000);
  expect(await found).toEqual(["down.test:7", "10.0.0.1:7"]);
  await vi.advanceTimersByTimeAsync(10_000);
});

test("a file on a stalled file system takes one thread", () => {
  const stat = vi.spyOn(disk, "stat").mockReturnValue(new Promise(() => {}));
  const provider = fileDiscovery("peers.txt");
  for (let i = 0; i < 3; i++) void provider.find(queryOf());
  expect(stat).toHaveBeenCalledOnce();
});
