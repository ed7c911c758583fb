/** The conditions within single steps. `shutdown.test.ts` has the order of the steps. */
import { describe, expect, test, vi } from "vitest";
import type { Work } from "../../runtime/calls/work.ts";
import { SteppedClock } from "../test/stepped-clock.ts";
import { Deadline } from "./deadline.ts";
import { ShutdownRun } from "./shutdown-run.ts";
import type { ShutdownMethod } from "./shutdown-run.ts";
import { ShutdownSteps } from "./shutdown-steps.ts";

const never = () => new Promise<void>(() => {});

function setUp(changes: object = {}, method: ShutdownMethod = "close") {
  const clock = new SteppedClock();
  const deadline = new Deadline(clock);
  const run = new ShutdownRun(method, deadline);
  const peers: object[] = [];
  const membership = {
    members: () => ["alive", "suspect", "dead"].map((state) => ({ state, address: state })),
    gone: () => [{ state: "left", address: "left" }],
    livingPeers: () => peers,
  };
  const findSuccessor = vi.fn<(departed: string[]) => Promise<string[]>>(async () => ["b"]);
  const running = {
    membership,
    seeds: { discovery: { findSuccessor, withdraw() {}, endSearch() {} } },
  };
  const handlers = new Set<Work>();
  const requests = {
    drain: vi.fn<() => Promise<void>>(async () => {}),
    handlers: { running: () => [...handlers] },
  };
  const parts = {
    readiness: { by: "joined" },
    maps: { hasDataInMemory: true },
    groups: {},
    requests,
    ...changes,
  };
  const subsystems = { ...parts, need: (name: keyof typeof parts) => parts[name] };
  const node = { running, need: () => running, subsystems, request: async () => false };
  const context = {
    node,
    clock,
    deadline,
    missedSuccessors: [],
    isClosing: () => method === "close",
  };
  const steps = new ShutdownSteps(context as never, run);
  const handle = (name: string, ms: number): void => {
    const giveUp = (): void => void handlers.delete(work);
    const work = {
      name,
      giveUp,
      ended: new Promise<void>((end) => clock.after(ms, end)).then(giveUp),
    };
    handlers.add(work);
  };
  /** Resolves with the time at which a step ended, and with what timed out. */
  const finish = async (step: Promise<unknown>) => {
    const [[at]] = await Promise.all([clock.timed(step), clock.advance(20_000)]);
    return [at, run.trouble?.received];
  };
  const limit = deadline.limit("leave", 500);
  return {
    clock,
    deadline,
    run,
    node,
    context,
    steps,
    limit,
    peers,
    findSuccessor,
    requests,
    handlers,
    handle,
    finish,
  };
}

describe("the search for a successor", () => {
  test.for<[string, object, number]>([
    ["runs once for maps in memory", {}, 1],
    ["runs once for rings in memory", { maps: undefined, groups: { hasDataInMemory: true } }, 1],
    ["is skipped without data in memory", { maps: { hasDataInMemory: false } }, 0],
    ["is skipped before the node is ready", { readiness: {} }, 0],
    ["runs if the node has reached no seed", { readiness: { by: "alone" } }, 1],
    ["is skipped after a leave", { groups: { isLeaving: true } }, 0],
  ])("%s", async ([, changes, count]) => {
    const { steps, limit, findSuccessor } = setUp(changes);
    await Promise.all([steps.findSuccessor(limit), steps.findSuccessor(limit)]);
    expect(findSuccessor).toHaveBeenCalledTimes(count);
  });

  test("ignores members that have died or left", async () => {
    const { steps, limit, findSuccessor } = setUp();
    await steps.findSuccessor(limit);
    expect(findSuccessor).toHaveBeenCalledWith(["dead", "left"]);
  });

  test.for([true, false])(
    "reports a miss once, if all peers are still forming: %s",
    async (isForming) => {
      const { steps, limit, peers, run, context } = setUp();
      peers.push({ isForming: true }, { isForming });
      await steps.findSuccessor(limit);
      steps.reportMissedSuccessors();
      expect([run.trouble?.received, context.missedSuccessors]).toEqual(
        isForming ? [["b"], []] : [undefined, ["b"]],
      );
    },
  );
});

test("a leave that no member has received is not known", async () => {
  const { steps, limit, run } = setUp();
  await steps.announceLeave(limit);
  expect([steps.isLeaveKnown, run.trouble]).toEqual([false, undefined]);
});

test("maps that ignore their own timeout do not outlast close", async () => {
  const { steps, limit, deadline, finish } = setUp({ maps: { flushAll: never } });
  deadline.set(8000);
  expect(await finish(steps.flushWrites(limit))).toEqual([7900, ["the latest writes to maps"]]);
});

test("sessions are flushed to every member, and only the silent member is reported", async () => {
  const open = new Set(["b", "c"]);
  const flush = async (name: string) => (name === "b" ? never() : open.delete(name));
  const { steps, limit, finish, node } = setUp({ channels: { flush } });
  Object.assign(node.running, { machine: { unflushed: () => [...open] } });
  expect(await finish(steps.flushSessions(limit))).toEqual([500, ["messages to b"]]);
});

test.for<[ShutdownMethod, number, number]>([
  ["leave", 0, 500],
  ["leave", 2, 2500],
  ["close", 2, 2500],
  ["leave", Infinity, 6500],
  ["stop", 2, 500],
])("%s waits for rings that make progress %d times for %i ms", async ([method, count, ms]) => {
  const groups = { leave: never, unconfirmed: () => ["r"], markProgress: () => () => count-- > 0 };
  const { steps, limit, finish } = setUp({ groups }, method);
  expect(await finish(steps.leaveRings(limit))).toEqual([ms, ['the leave from ring "r"']]);
});

test("a node without jobs does not wait for them", () => {
  const idle = { endAll: () => [] };
  const { steps, limit } = setUp({ singles: idle, locks: idle, rings: {} });
  expect(steps.endJobs(limit)).toBeUndefined();
});

describe("the last responses", () => {
  test.for(["close", "leave"] as const)(
    "%s waits for a request that begins meanwhile",
    async (method) => {
      const { clock, steps, limit, handle, finish, requests } = setUp({}, method);
      handle("first", 100);
      clock.after(50, () => handle("second", 200));
      expect(await finish(steps.sendLastResponses(limit))).toEqual([250, undefined]);
      expect(requests.drain).toHaveBeenCalledTimes(2);
    },
  );

  test.for([
    ["close", 0],
    ["leave", 1],
  ] as const)("%s reports a stuck handler, and leaves %d running", async ([method, count]) => {
    const { steps, limit, handle, finish, handlers } = setUp({}, method);
    handle("stuck", Infinity);
    expect([await finish(steps.sendLastResponses(limit)), handlers.size]).toEqual([
      [500, ["stuck"]],
      count,
    ]);
  });

  test("no further round begins after the limit", async () => {
    const { clock, steps, limit, handle, finish, requests } = setUp();
    requests.drain.mockImplementation(never);
    clock.after(600, () => handle("late", Infinity));
    expect(await finish(steps.sendLastResponses(limit))).toEqual([1000, ["late"]]);
  });

  test.for([
    ["leave", "stopped", "fulfilled"],
    ["leave", "running", "rejected"],
    ["close", "stopped", "rejected"],
  ] as const)("after a failure, the %s of a %s node is %s", async ([method, state, status]) => {
    const { steps, limit, node, requests } = setUp({}, method);
    requests.drain.mockRejectedValue(new Error("failed"));
    if (state === "stopped") Object.assign(node, { running: undefined });
    expect(await Promise.allSettled([steps.sendLastResponses(limit)])).toMatchObject([{ status }]);
  });
});
