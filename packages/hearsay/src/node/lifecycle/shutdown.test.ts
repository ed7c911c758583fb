/**
 * Transcripts of `close`, `leave` and `stop`: when each calls which part of a stub node.
 * @module
 */
import { describe, expect, test } from "vitest";
import type { HearsayError, Instant } from "../../core/kernel/index.ts";
import type { Work } from "../../runtime/calls/work.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import { Shutdown } from "./shutdown.ts";

interface Scene {
  /** How long the node takes to complete a call. */
  readonly takesMs: (call: string) => number;
  readonly hasLease?: boolean;
  readonly isJoining?: boolean;
  readonly isStarted?: boolean;
  readonly memberCount?: number;
  /** The time until which bulk data crosses a slow line. */
  readonly sendsUntil?: number;
  /** A call that rejects. */
  readonly fails?: string;
}

/** A manual clock, and the calls that were made at each time. */
class Transcript implements Clock {
  readonly #timers = new Set<{ at: number; callback: () => void }>();
  readonly #calls = new Map<number, string[]>();
  #now = 0;

  readonly now = (): Instant => this.#now as Instant;
  readonly epochSeconds = (): number => 0;
  /** A full yield takes 1 ms, so that it is visible. The brief read before a timeout takes no time. */
  readonly afterIo = (callback: () => void, received?: unknown): void =>
    void this.wake(this.#now + (received ? 0 : 1), callback);

  readonly note = (call: string): void => {
    this.#calls.set(this.#now, [...(this.#calls.get(this.#now) ?? []), call]);
  };

  wake(at: number, callback: () => void): () => void {
    const timer = { at, callback };
    if (at < Infinity) this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  async finish(): Promise<string> {
    await new Promise((resolve) => setImmediate(resolve));
    const [timer] = [...this.#timers].toSorted((a, b) => a.at - b.at);
    if (timer === undefined)
      return Array.from(this.#calls, ([at, calls]) => `${at}: ${calls.join(", ")}\n`).join("");
    this.#timers.delete(timer);
    this.#now = timer.at;
    timer.callback();
    return this.finish();
  }
}

function stubCalls(clock: Transcript, { takesMs, fails }: Scene) {
  const sleep = (ms: number) => new Promise<void>((end) => clock.wake(clock.now() + ms, end));
  const call = async (name: string): Promise<boolean> => {
    clock.note(name);
    await sleep(takesMs(name));
    if (name === fails) throw new Error(`${name} failed`);
    return true;
  };
  const work = (name: string): Work => {
    const ended = call(name).then(() => {});
    return { name, ended, giveUp: () => clock.note(`abandon ${name}`) };
  };
  const handlers = new Set<Work>();
  const startHandler = (name: string): void => {
    const { ended, giveUp } = work(name);
    const handler: Work = { name, ended, giveUp: () => handlers.delete(handler) && giveUp() };
    handlers.add(handler);
    void ended.then(() => handlers.delete(handler));
  };
  const maps = { isConfirmed: true };
  const flushMaps = async (ms: number, how: string) =>
    (maps.isConfirmed = await Promise.race([
      call(`maps (${how}, ${ms} ms)`),
      sleep(ms).then(() => false),
    ]));
  return { call, work, handlers, startHandler, maps, flushMaps, note: clock.note };
}

function stubSubsystems(calls: ReturnType<typeof stubCalls>, hasLease: boolean) {
  const { call, work, handlers, note } = calls;
  const groups = {
    hasLease,
    isOver: false,
    unconfirmed: () => ["r"],
    markProgress: () => () => false,
    leave() {
      if (groups.isOver) return undefined;
      Object.assign(groups, { isOver: true, hasLease: false });
      return call("leave rings");
    },
  };
  const giveUpKeys = (): void => {
    note("give up keys");
    calls.startHandler("second handler");
  };
  const all = {
    groups,
    readiness: { by: "join" },
    singles: { endAll: () => [work("job")] },
    locks: { endAll: () => [work("lock")] },
    rings: { leave: giveUpKeys, rowTicks: { endAll: () => [work("tick")] } },
    aggregates: { leave: () => note("leave aggregates") },
    topics: {
      flush: () => call("topics"),
      unconfirmed: () => ["publications"],
      unreceived: () => [],
      publications: { isFlushing: true },
    },
    maps: {
      hasDataInMemory: true,
      flushAll: calls.flushMaps,
      copyAgain: () => call("second copies"),
      unconfirmed: () => (calls.maps.isConfirmed ? [] : [{ what: "map writes", cause: "members" }]),
      saveEarly: () => note("save early"),
      save: () => call("save"),
    },
    channels: {
      names: ["c"],
      flush: () => call("sessions"),
      flushChannels: () => call("channels"),
      closeAll: () => call("close channels"),
    },
    requests: {
      drain: () => call("responses"),
      handlers: {
        running: () => [...handlers],
        refuseKeys: (late: Work[]) => late.length > 0 && note("refuse keys"),
      },
    },
  };
  return { ...all, need: (name: keyof typeof all) => all[name] };
}

function play(
  scene: Scene,
  act: (shutdown: Shutdown, clock: Transcript) => Promise<unknown>,
): Promise<string> {
  const { hasLease = true, isJoining = false, isStarted = true, memberCount = 3 } = scene;
  const clock = new Transcript();
  const calls = stubCalls(clock, scene);
  const { call, note } = calls;
  const running = {
    serf: {},
    machine: {
      isSendingSlowly: () => clock.now() < (scene.sendsUntil ?? 0),
      unflushed: () => ["b"],
    },
    agreement: {
      cluster: { instances: {}, seeds: {}, silentSeeds: [], failedSince: () => [] },
    },
    membership: { memberCount, members: () => [], gone: () => [], livingPeers: () => [] },
    seeds: {
      discovery: {
        findSuccessor: () => call("find successor").then(() => (isJoining ? ["a successor"] : [])),
        withdraw: () => call("withdraw"),
        endSearch: () => {},
      },
    },
  };
  const node = {
    subsystems: stubSubsystems(calls, hasLease),
    running: isStarted ? running : undefined,
    need: () => running,
    firstJoin: () => (isJoining ? new Promise(() => {}) : undefined),
    request: (protocol: string) => call(`announce to ${protocol}`),
    halt: () => note("halt"),
    release: () => call("close sockets"),
    finish: () => note("finish"),
    trouble: ({ received }: HearsayError) => note(`timed out: ${JSON.stringify(received)}`),
  };
  const shutdown = new Shutdown(node as never, clock);
  for (const name of ["older hook", "newer hook"]) shutdown.hooks.add(name, () => call(name));
  calls.startHandler("first handler");
  act(shutdown, clock).then(
    (outcome) => note(`resolves with ${String(outcome)}`),
    (error: Error) => note(`rejects with ${error.message}`),
  );
  return clock.finish();
}

const takesMs = (): number => 10;

function slow(calls: RegExp, ms: number): Scene {
  return { takesMs: (call) => (calls.test(call) ? ms : 10) };
}

const SCENES: Record<string, Scene> = {
  "each call takes 10 ms": { takesMs },
  "each call takes a minute": slow(/./u, 60_000),
  "data crosses a slow line for 5 s": { ...slow(/topics|maps/u, 5000), sendsUntil: 5000 },
  "other data crosses a slow line forever": { ...slow(/maps/u, Infinity), sendsUntil: Infinity },
  "a job is slow": slow(/job/u, 3000),
  "the search for a successor is slow": slow(/successor/u, 2000),
  "the handlers are stuck": slow(/handler/u, Infinity),
  "the hooks are stuck": slow(/hook/u, Infinity),
  "a ring with a lease is stuck": slow(/rings/u, Infinity),
  "a ring without a lease is stuck": { ...slow(/rings/u, Infinity), hasLease: false },
  "messages are slow": slow(/topics|sessions|channels|responses/u, 1100),
  "the withdrawal from discovery is slow": slow(/withdraw/u, 500),
  "the node is still joining, and misses its successor": { takesMs, isJoining: true },
  "the cluster is large": { takesMs, memberCount: 1000 },
  "a step fails": { takesMs, fails: "topics" },
};

describe.each(["close", "leave", "stop"] as const)("%s", (method) => {
  test("runs its phases in order, each within its limit", async () => {
    const parts = [];
    for (const [title, scene] of Object.entries(SCENES))
      parts.push(`# ${title}\n${await play(scene, (shutdown) => shutdown[method](8000))}`);
    await expect(parts.join("\n")).toMatchFileSnapshot(`transcripts/${method}.txt`);
  });
});

test("the default timeout yields to moving data, after the node has prepared for a kill", async () => {
  const scene = { ...slow(/topics/u, 9000), sendsUntil: 9020 };
  const transcript = await play(scene, (shutdown) => shutdown.close(8000, true));
  expect(transcript).toMatch(/^6000: give up keys, .*save early, timed out: .*"publications"/mu);
  expect(transcript).toMatch(/^6010: .*leave rings$/mu);
  expect(transcript).toMatch(/^9020: second copies/mu);
});

test.for([
  [Infinity, 66_000],
  [7500, 8000],
] as const)("data that moves until %d ms holds up close until %d ms", async ([sendsUntil, at]) => {
  const scene = { ...slow(/topics/u, Infinity), sendsUntil };
  const transcript = await play(scene, (shutdown) => shutdown.close(8000, true));
  expect(transcript).toMatch(new RegExp(`^${at}: second copies`, "mu"));
});

test("another timeout of close scales all limits", async () => {
  const stuck = slow(/./u, Infinity);
  const timesOf = async (ms: number) =>
    (await play(stuck, (shutdown) => shutdown.close(ms))).match(/^[\d.]+/gmu)!.map(Number);
  expect(await timesOf(4000)).toEqual((await timesOf(8000)).map((at) => at / 2));
});

test("close limits a stop that is stuck", async () => {
  const transcript = await play(slow(/./u, Infinity), (shutdown) =>
    Promise.all([shutdown.stop(), shutdown.close(8000)]),
  );
  expect(transcript).toMatch(/^8000: .*finish, resolves/mu);
  expect(transcript).not.toContain("announce");
});

test("calls during close share its run", async () => {
  const transcript = await play({ takesMs }, (shutdown) =>
    Promise.all([shutdown.close(8000), shutdown.close(1), shutdown.stop(), shutdown.leave()]),
  );
  const alone = await play({ takesMs }, (shutdown) => shutdown.close(8000));
  expect(transcript).toBe(alone.replace("with undefined", "with ,,,true"));
});

test("a node that has not started runs its hooks, and flushes nothing", async () => {
  const transcript = await play({ takesMs, isStarted: false }, (shutdown) => shutdown.close(8000));
  expect(transcript).toContain("10: older hook\n20: halt, close sockets\n");
});

test("a hook that calls close again starts no second run", async () => {
  const transcript = await play({ takesMs }, (shutdown) => {
    shutdown.hooks.add("closer", () => void shutdown.close(8000));
    return shutdown.close(8000);
  });
  expect(transcript.match(/close sockets/gu)).toHaveLength(1);
});

test("stop rejects a leave that is still waiting", async () => {
  const transcript = await play(slow(/successor/u, Infinity), (shutdown) =>
    Promise.all([shutdown.leave(), shutdown.stop()]),
  );
  expect(transcript).toContain("rejects with the node was stopped");
});

test("a leave that close overtakes resolves with the outcome of close", async () => {
  let jobs = 0;
  const scene = { takesMs: (call: string) => (call === "job" && jobs++ === 0 ? Infinity : 10) };
  const transcript = await play(scene, (shutdown) =>
    Promise.all([shutdown.leave(), shutdown.close(8000)]),
  );
  expect(transcript).toContain("resolves with true,");
});

test("a node finishes although its sockets fail to close", async () => {
  const transcript = await play({ takesMs, fails: "close sockets" }, (shutdown) => shutdown.stop());
  expect(transcript).toContain("finish, rejects with close sockets failed");
});
