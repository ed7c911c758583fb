/**
 * The timers and clocks as they were when the library was loaded. A node talks to real peers, so the fake timers of a test must
 * neither stop it nor discard its timers.
 * @module
 */
import * as timers from "node:timers";

interface RealTime extends Pick<
  typeof timers,
  "setTimeout" | "clearTimeout" | "setInterval" | "clearInterval" | "setImmediate"
> {
  nextTick(callback: () => void): void;
  /** `performance.now()` */
  now(): number;
  /** `Date.now()` */
  wallMs(): number;
}

export const realTime: RealTime = /* @__PURE__ */ capture();

function capture(): RealTime {
  return {
    setTimeout: timers.setTimeout,
    clearTimeout: timers.clearTimeout,
    setInterval: timers.setInterval,
    clearInterval: timers.clearInterval,
    setImmediate: timers.setImmediate,
    nextTick: process.nextTick,
    now: performance.now.bind(performance),
    wallMs: Date.now,
  };
}
