/**
 * Redirects the global timers, clocks and `Math.random` to the simulated process that calls them.
 *
 *     setTimeout ─▶ which process is running? ─┬─ a simulated one ─▶ its event loop
 *                   (AsyncLocalStorage)        └─ none ────────────▶ the real function
 *
 * All clusters of a thread share one set of replacements, which is removed when the last cluster
 * closes.
 * @see docs/internals/testing.md#virtual-globals
 * @module
 */
import type { Rng } from "../../../../hearsay/src/core/kernel/index.ts";
import type { SimulatedNodes } from "../../../../hearsay/src/node/simulated-nodes.ts";
import type { EventLoop } from "../../world/event-loop.ts";
import { builtin, host } from "./host.ts";
import type { ContextStorage } from "./host.ts";
import { Patches } from "./patches.ts";
import { immediate, interval, timeout, timeoutSignal } from "./timer-promises.ts";
import type { TimerOptions } from "./timer-promises.ts";
import { Immediate, Timeout, Timers } from "./timers.ts";

const NS_PER_MS = 1_000_000;
const NS_PER_SECOND = 1_000_000_000n;

let storage: ContextStorage<ProcessGlobals> | undefined;
let patches: Patches | undefined;
let users = 0;

/** The state behind the globals of one simulated process. */
export class ProcessGlobals {
  readonly loop: EventLoop;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly nodes: SimulatedNodes;
  /** The value of `performance.timeOrigin` in this process. */
  readonly originMs: number;

  constructor(loop: EventLoop, rng: Rng, nodes: SimulatedNodes) {
    this.loop = loop;
    this.timers = new Timers(loop);
    this.rng = rng;
    this.nodes = nodes;
    this.originMs = loop.wallMs() - loop.now();
  }
}

/**
 * Runs a task, and the promises that it creates, in the context of a process. With `undefined`, the
 * task runs outside all processes.
 */
export function runIn<T>(globals: ProcessGlobals | undefined, task: () => T): T {
  return storage === undefined || users === 0 ? task() : storage.run(globals, task);
}

/**
 * Replaces the globals until the returned function is called.
 * @throws HearsayError `ERR_OPTION` outside Node.js
 */
export function installGlobals(): () => void {
  storage ??= new (builtin("node:async_hooks").AsyncLocalStorage)<ProcessGlobals>();
  patches ??= new Patches();
  // Every cluster applies the patches again, because fake timers may have restored the real
  // functions since the previous cluster.
  patchTimers(patches);
  patchClocks(patches);
  divert(patches, host.Math, "random", ({ rng }) => rng.unit());
  patches.shadow(host, Symbol.for("hearsay.simulator"), () => storage?.getStore()?.nodes);
  builtin("node:module").syncBuiltinESMExports();
  users++;
  return () => {
    if (--users > 0) return;
    patches?.restore();
    builtin("node:module").syncBuiltinESMExports();
    // An enabled `AsyncLocalStorage` slows down every promise of the thread.
    storage?.disable();
  };
}

type Callable = (...args: unknown[]) => unknown;

/**
 * Redirects calls from simulated processes to `virtual`. A proxy is used because it keeps the
 * properties of the real function, such as the symbol for `util.promisify`.
 */
function divert<Args extends unknown[]>(
  into: Patches,
  target: object,
  key: string,
  virtual: (globals: ProcessGlobals, ...args: Args) => unknown,
): void {
  into.wrap(target, key, (real: Callable) => {
    return new Proxy(real, {
      apply(_, self, args: Args) {
        const globals = storage?.getStore();
        return globals === undefined ? Reflect.apply(real, self, args) : virtual(globals, ...args);
      },
    });
  });
}

/**
 * Wraps a function that clears timers. Any code may clear any timer, so the argument, not the
 * caller, determines whether the timer is simulated.
 */
function clearing(real: Callable): Callable {
  return new Proxy(real, {
    apply(_, self, [given]: unknown[]) {
      const timer = storage?.getStore()?.timers.find(given) ?? given;
      if (timer instanceof Timeout || timer instanceof Immediate) timer.close();
      else Reflect.apply(real, self, [given]);
    },
  });
}

function patchTimers(into: Patches): void {
  for (const target of [host, builtin("node:timers")]) {
    for (const key of ["setTimeout", "setInterval", "setImmediate"] as const) {
      divert(into, target, key, ({ timers }, ...args: [unknown, unknown]) => timers[key](...args));
    }
    for (const key of ["clearTimeout", "clearInterval", "clearImmediate"]) {
      into.wrap(target, key, clearing);
    }
  }
  type Timed = [ms: unknown, value: unknown, options?: TimerOptions];
  const promises = builtin("node:timers/promises");
  divert(into, promises, "setTimeout", ({ timers }, ...args: Timed) => timeout(timers, ...args));
  divert(into, promises, "setInterval", ({ timers }, ...args: Timed) => interval(timers, ...args));
  divert(into, promises, "setImmediate", ({ timers }, value: unknown, options?: TimerOptions) => {
    return immediate(timers, value, options);
  });
  divert(into, promises.scheduler, "wait", ({ timers }, ms: unknown, options?: TimerOptions) => {
    return timeout(timers, ms, undefined, options);
  });
  divert(into, promises.scheduler, "yield", ({ timers }) => immediate(timers, undefined));
  divert(into, host.AbortSignal, "timeout", ({ timers }, ms: unknown) => timeoutSignal(timers, ms));
}

function patchClocks(into: Patches): void {
  divert(into, host.Date, "now", ({ loop }) => loop.wallMs());
  into.wrap(host, "Date", virtualDate);
  into.wrap(host.Date.prototype, "constructor", () => host.Date);
  divert(into, host.performance, "now", ({ loop }) => loop.now());
  const originMs = Reflect.get(host.performance, "timeOrigin") as number;
  into.shadow(host.performance, "timeOrigin", () => storage?.getStore()?.originMs ?? originMs);
  divert(into, host.process, "uptime", ({ loop }) => loop.now() / 1000);
  divert(into, Reflect.get(host.process, "hrtime") as object, "bigint", nanoseconds);
  divert(into, host.process, "hrtime", (globals, [seconds, rest]: [number, number] = [0, 0]) => {
    const ns = nanoseconds(globals) - BigInt(seconds) * NS_PER_SECOND - BigInt(rest);
    return [Number(ns / NS_PER_SECOND), Number(ns % NS_PER_SECOND)];
  });
}

/**
 * Wraps the `Date` constructor. It still creates real dates, so `instanceof` and subclasses keep
 * working.
 */
function virtualDate(real: DateConstructor): DateConstructor {
  return new Proxy(real, {
    construct(_, args, subclass) {
      const now = args.length === 0 ? storage?.getStore()?.loop.wallMs() : undefined;
      return Reflect.construct(real, now === undefined ? args : [now], subclass) as object;
    },
    apply() {
      const now = storage?.getStore()?.loop.wallMs();
      return now === undefined ? real() : new real(now).toString();
    },
  });
}

function nanoseconds({ loop }: ProcessGlobals): bigint {
  return BigInt(Math.round(loop.now() * NS_PER_MS));
}
