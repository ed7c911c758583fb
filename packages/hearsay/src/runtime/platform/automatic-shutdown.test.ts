/** How and when a process exits after a signal. `process` is a mock, so no real signal is sent. */
import { EventEmitter } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { ManagedNode } from "../host/managed-node.ts";
import { closeOnSignals } from "./automatic-shutdown.ts";
import { busyNode } from "./test/busy-node.ts";
import { HttpServers } from "./http-servers.ts";

// A process that is exiting never unsubscribes, and would reset the requests of later tests.
beforeEach(() => void vi.spyOn(HttpServers.prototype, "watch").mockReturnValue());
afterEach(() => void vi.restoreAllMocks());

const EXITED = new Error("the process has exited");

class MockProcess extends EventEmitter {
  readonly acts: string[] = [];
  readonly env = process.env;
  /** Cancels the count of signal-exit 4, which another test of this process may have loaded. */
  readonly ["__signal_exit_emitter__"] = {
    count: -(Reflect.get(globalThis, Symbol.for("signal-exit emitter"))?.count ?? 0),
  };
  exitCode: number | undefined;
  readonly #ticks: (() => void)[] = [];

  kill(_: number, signal: string): void {
    this.acts.push(`raises ${signal}`);
  }

  exit(status?: number): void {
    this.acts.push(`exits ${status}`);
    throw EXITED;
  }

  emitWarning(warning: unknown): void {
    this.acts.push(`warns ${warning}`);
  }

  nextTick(callback: (arg: unknown) => void, arg: unknown): void {
    this.#ticks.push(() => callback(arg));
  }

  /** Delivers a signal, and runs the ticks that follow. */
  receive(signal: string): void {
    this.emit(signal, signal);
    this.runTicks();
  }

  runTicks(): void {
    for (const tick of this.#ticks.splice(0)) tick();
  }

  /** Returns the function that reports the end of the node. */
  node(name: string, isByDefault = false): () => void {
    return closeOnSignals(
      busyNode(() => this.acts.push(`closes ${name}`)),
      isByDefault,
    );
  }
}

/** The body is synchronous, so the test runner never sees the mock. */
function mocked(body: (mock: MockProcess) => void): () => void {
  return () => {
    const mock = new MockProcess();
    vi.useFakeTimers({
      toFake: [
        "setTimeout",
        "clearTimeout",
        "setInterval",
        "clearInterval",
        "setImmediate",
        "performance",
      ],
    });
    for (const name of ["shutdown", "framework-exits", "draining-frameworks"]) {
      vi.stubGlobal(Symbol.for(`hearsay.${name}`), undefined);
    }
    vi.stubGlobal("process", mock);
    try {
      body(mock);
    } finally {
      vi.unstubAllGlobals();
      vi.useRealTimers();
    }
  };
}

function announceFramework(): void {
  vi.stubGlobal(Symbol.for("hearsay.framework-exits"), true);
}

test(
  "a framework's exit closes all nodes first, and keeps its first status",
  mocked((mock) => {
    announceFramework();
    const [endA, endB] = [mock.node("a", true), mock.node("b", true)];
    mock.on("SIGTERM", () => mock.exit(143));
    mock.receive("SIGTERM");
    mock.exit(0);
    endA();
    vi.advanceTimersByTime(1000);
    expect(mock.acts.splice(0)).toEqual(["closes a", "closes b"]);
    endB();
    expect(() => vi.runAllTimers()).toThrow(EXITED);
    expect(mock.acts).toEqual(["exits 143"]);
  }),
);

test(
  "an exit that reports a failure is not postponed",
  mocked((mock) => {
    announceFramework();
    mock.node("a", true);
    mock.on("SIGTERM", () => {});
    mock.receive("SIGTERM");
    expect(() => mock.exit(1)).toThrow(EXITED);
    expect(mock.acts).toEqual(["exits 1"]);
  }),
);

test.each([
  ["open", [expect.objectContaining({ name: "HearsayWarning", code: "ERR_STATE" })]],
  ["closed", []],
])("an exit after the program's handler warns only of an open node: %s", (state, expected) => {
  const warnings: unknown[] = [];
  mocked((mock) => {
    const end = mock.node("a", true);
    mock.on("warning", (warning) => warnings.push(warning)).on("SIGINT", () => {});
    mock.receive("SIGINT");
    if (state === "closed") end();
    mock.emit("exit");
  })();
  expect(warnings).toEqual(expected);
});

test(
  "a `once` listener that runs before ours handles the first signal, but not the second",
  mocked((mock) => {
    const end = mock.node("a", true);
    mock.prependOnceListener("SIGTERM", () => {});
    mock.receive("SIGTERM");
    expect(mock.acts).toEqual([]);
    mock.receive("SIGTERM");
    end();
    expect(mock.acts.splice(0)).toEqual(["closes a"]);
    vi.advanceTimersByTime(0);
    expect(mock.acts).toEqual(["raises SIGTERM"]);
  }),
);

test(
  "errors of the program during the shutdown do not change the exit status",
  mocked((mock) => {
    mock.node("a", true);
    mock.receive("SIGINT");
    mock.emit("uncaughtException", Object.assign(new Error("closed"), { code: "ERR_STATE" }));
    mock.emit("uncaughtException", new Error("a bug"));
    mock.emit("uncaughtException", null);
    mock.on("uncaughtException", () => {}).emit("uncaughtException", new Error("handled"));
    mock.exitCode = 1;
    mock.emit("exit");
    expect(mock.exitCode).toBe(130);
    expect(mock.acts).toEqual([
      "closes a",
      "warns Error: a bug",
      "warns uncaught during shutdown: null",
      "raises SIGINT",
    ]);
  }),
);

test(
  "a signal that the program raises again after the last node has closed terminates the process",
  mocked((mock) => {
    const end = mock.node("a");
    mock.once("SIGTERM", () => {});
    mock.receive("SIGTERM");
    end();
    // The pending signal needs one more iteration of the event loop.
    expect(vi.getTimerCount()).toBe(0);
    mock.emit("beforeExit");
    expect(vi.getTimerCount()).toBe(1);
    vi.runAllTimers();
    mock.receive("SIGTERM");
    expect(mock.acts).toEqual(["closes a", "raises SIGTERM"]);
  }),
);

test.each([
  ["terminates the process", ["closes a", "closes b", "closes by default"]],
  ["the program handles", ["closes a", "closes b"]],
])("a node that starts after a signal that %s reacts as earlier nodes do", (kind, expected) => {
  mocked((mock) => {
    mock.node("a");
    if (kind === "the program handles") mock.on("SIGTERM", () => {});
    mock.receive("SIGTERM");
    mock.node("b");
    mock.node("by default", true);
    expect(mock.acts).toEqual(["closes a"]);
    mock.runTicks();
    expect(mock.acts).toEqual(expected);
  })();
});

test(
  "a node that stays open hands over its data at each signal, and process.exit is not replaced",
  mocked((mock) => {
    const node = busyNode(() => mock.acts.push("closes"));
    const drain = () => mock.acts.push("drains");
    closeOnSignals({ ...node, drain, handOverData: () => mock.acts.push("hands over") }, true);
    mock.on("SIGINT", () => {}).receive("SIGINT");
    mock.receive("SIGINT");
    vi.advanceTimersByTime(60_000);
    expect(mock.acts).toEqual(["hands over", "hands over"]);
    expect(Object.hasOwn(mock, "exit")).toBe(false);
  }),
);

function addShared(mock: MockProcess, traits: Partial<ManagedNode> = {}): void {
  const node: ManagedNode = {
    closeTimeoutMs: 8000,
    hasDatabase: false,
    hasProgramHooks: () => false,
    runProgramHooks: () => mock.acts.push("runs hooks"),
    drain() {},
    unfinished: () => undefined,
    endPeriod: () => ({ hasNewWait: false, hasLastingWait: false }),
    unref() {},
    close: (ms) => mock.acts.push(`closes at ${performance.now()} within ${ms}`),
    ...traits,
  };
  closeOnSignals(node, false, true);
}

/** Sends a signal that the program handles to a shared node with these traits. */
function signalShared(mock: MockProcess, traits: Partial<ManagedNode>): void {
  addShared(mock, traits);
  mock.on("SIGTERM", () => {}).receive("SIGTERM");
}

const waits = (hasNewWait: boolean, hasLastingWait: boolean) => ({
  endPeriod: () => ({ hasNewWait, hasLastingWait }),
});

test.each<[string, Partial<ManagedNode>, "isListening" | "isBusy" | undefined, number | undefined]>(
  [
    ["nothing waits for it", {}, undefined, undefined],
    ["the program has a hook", { hasProgramHooks: () => true }, undefined, 0],
    ["an iterator is open", waits(true, true), undefined, 5000],
    ["an iterator is open, and an idle server listens", waits(true, true), "isListening", 30_000],
    ["an iterator is open, and a request runs", waits(true, true), "isBusy", undefined],
    ["only its pool is in use", { hasDatabase: true }, undefined, 30_000],
    [
      "it has a pool and gets calls",
      { hasDatabase: true, ...waits(true, false) },
      undefined,
      undefined,
    ],
    ["it has a pool, and a server listens", { hasDatabase: true }, "isListening", undefined],
  ],
)("when a draining node closes before the process is idle: %s", (_, traits, servers, atMs) => {
  if (servers) vi.spyOn(HttpServers.prototype, servers, "get").mockReturnValue(true);
  mocked((mock) => {
    signalShared(mock, traits);
    vi.advanceTimersByTime(60_000);
    expect(mock.acts).toEqual(atMs === undefined ? [] : [`closes at ${atMs} within 8000`]);
  })();
});

test(
  "with hooks of the program, the shared node closes after the HTTP servers in the remaining time",
  mocked((mock) => {
    const isOpen = vi.spyOn(HttpServers.prototype, "isOpen", "get").mockReturnValue(true);
    signalShared(mock, { hasProgramHooks: () => true });
    vi.advanceTimersByTime(5990);
    isOpen.mockReturnValue(false);
    vi.advanceTimersByTime(1000);
    expect(mock.acts).toEqual(["runs hooks", "closes at 6000 within 3000"]);
  }),
);

test(
  "an exit waits for unfinished work, but not for the rest of the close",
  mocked((mock) => {
    let unfinished: string | undefined = "its jobs";
    signalShared(mock, { unfinished: () => unfinished });
    mock.exit(0);
    vi.advanceTimersByTime(1000);
    unfinished = undefined;
    expect(() => vi.advanceTimersByTime(10)).toThrow(EXITED);
    expect(mock.acts).toEqual(["closes at 0 within 8000", "exits 0"]);
  }),
);

test("at an unhandled signal, a node drains while requests finish, and closes in the remaining time", async () => {
  vi.spyOn(HttpServers.prototype, "mayReceive", "get").mockReturnValue(true);
  const stopped = Promise.resolve();
  const stop = vi.spyOn(HttpServers.prototype, "stop").mockReturnValue(stopped);
  const [drain, close] = [vi.fn<() => void>(), vi.fn<ManagedNode["close"]>()];
  mocked((mock) => {
    addShared(mock, { drain, close });
    mock.receive("SIGTERM");
  })();
  expect(stop.mock.calls).toEqual([[3000, true]]);
  expect(drain).toHaveBeenCalledOnce();
  expect(close).not.toHaveBeenCalled();
  const now = vi.spyOn(performance, "now").mockReturnValue(1200);
  await stopped;
  now.mockRestore();
  expect(close.mock.calls).toEqual([[6800, undefined]]);
});

test(
  "at an unhandled signal, the program's hooks run before the HTTP servers are stopped",
  mocked((mock) => {
    vi.spyOn(HttpServers.prototype, "mayReceive", "get").mockReturnValue(true);
    const stop = vi.spyOn(HttpServers.prototype, "stop").mockResolvedValue();
    const close = vi.fn<ManagedNode["close"]>();
    addShared(mock, { hasProgramHooks: () => true, close });
    mock.receive("SIGTERM");
    expect(stop).not.toHaveBeenCalled();
    const [timeoutMs, beforeAdapters] = close.mock.lastCall ?? [];
    void beforeAdapters?.();
    expect([timeoutMs, stop.mock.calls]).toEqual([8000, [[3000, false]]]);
  }),
);
