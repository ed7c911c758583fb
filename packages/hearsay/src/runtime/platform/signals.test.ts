/** The rules for signals, with a played process. `signals.slow.test.ts` has real ones. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { closeOnSignals } from "./automatic-shutdown.ts";
import { busyNode } from "./test/busy-node.ts";
import { HttpServers } from "./http-servers.ts";

let listeners: Set<(signal: string) => void>;
let acts: string[];

const EMITTER = "__signal_exit_emitter__";
let emitter: unknown;

/** Another test of this process may have loaded signal-exit 4, whose emitter cannot be replaced. So this plays version 3. */
function playObservers(count: number): void {
  const loaded = Reflect.get(globalThis, Symbol.for("signal-exit emitter"))?.count ?? 0;
  Reflect.set(process, EMITTER, { count: count - loaded });
}

beforeEach(() => {
  emitter = Reflect.get(process, EMITTER);
  [listeners, acts] = [new Set(), []];
  vi.useFakeTimers({ toFake: ["setTimeout", "performance"] });
  vi.stubGlobal(Symbol.for("hearsay.shutdown"), undefined);
  vi.spyOn(HttpServers.prototype, "watch").mockReturnValue();
  playObservers(0);
  const played = {
    prependListener: (_: string, listener: () => void) => listeners.add(listener),
    off: (_: string, listener: () => void) => listeners.delete(listener),
    listenerCount: () => listeners.size,
    listeners: () => [...listeners],
    on: () => {},
    kill: (_: number, signal: string) => acts.push(`raises ${signal}`),
    exit: (status: number) => acts.push(`exits ${status}`),
  };
  for (const [name, fake] of Object.entries(played)) {
    vi.spyOn(process, name as "kill").mockImplementation(fake as never);
  }
});

afterEach(() => {
  Reflect.set(process, EMITTER, emitter);
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

const node = (name: string) => closeOnSignals(busyNode(() => acts.push(`closes ${name}`)));

function send(signal: string): void {
  for (const listener of Array.from(listeners)) listener(signal);
}

test("a signal closes all nodes, and ends the process a moment after the last one", () => {
  const [endA, endB] = [node("a"), node("b")];
  send("SIGTERM");
  endA();
  vi.advanceTimersByTime(5000);
  endB();
  vi.advanceTimersByTime(99);
  expect(acts.splice(0)).toEqual(["closes a", "closes b"]);
  vi.advanceTimersByTime(1);
  expect(acts.splice(0)).toEqual(["raises SIGTERM"]);
  // The first process of a container survives that.
  vi.runAllTimers();
  expect(acts).toEqual(["exits 143"]);
});

test("a second signal ends the process at once, but the echo of the first does not", () => {
  node("a");
  send("SIGINT");
  vi.advanceTimersByTime(250);
  send("SIGINT");
  expect(acts).toEqual(["closes a"]);
  vi.advanceTimersByTime(1);
  send("SIGINT");
  expect(acts).toEqual(["closes a", "raises SIGINT"]);
});

test.each([
  ["the program", 0, ["closes a"]],
  ["signal-exit", 1, ["closes a", "raises SIGTERM", "exits 143"]],
])("beside a listener of %s, only one of the two ends the process", (_, count, expected) => {
  playObservers(count);
  listeners.add(() => {});
  const end = node("a");
  send("SIGTERM");
  end();
  vi.runAllTimers();
  expect(acts).toEqual(expected);
});

test("a node that ends without a signal leaves no listener, and the process goes on", () => {
  node("a")();
  vi.runAllTimers();
  expect([listeners.size, acts]).toEqual([0, []]);
});
