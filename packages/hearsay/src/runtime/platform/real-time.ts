/**
 * The timers and clocks as they were when the library was loaded. A node talks to real peers, so
 * the fake timers of a test must neither stop it nor discard its timers.
 * @module
 */
import timers from "node:timers";

interface RealTime extends Pick<
  typeof timers,
  "setTimeout" | "clearTimeout" | "setInterval" | "clearInterval" | "setImmediate"
> {
  nextTick(callback: () => void): void;
  /** The original `performance.now()`. */
  now(): number;
  /** The original `Date.now()`. */
  wallMs(): number;
  /** The number of the event loop's current iteration, or `NaN` if the runtime does not count. */
  iteration(): number;
}

export const realTime: RealTime = /* @__PURE__ */ capture();

function capture(): RealTime {
  const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
  const timing: Partial<typeof performance.nodeTiming> | undefined = performance.nodeTiming;
  return {
    setTimeout,
    clearTimeout,
    setInterval,
    clearInterval,
    setImmediate,
    nextTick: process.nextTick,
    now: performance.now.bind(performance),
    wallMs: Date.now,
    iteration: () => timing?.uvMetricsInfo?.loopCount ?? NaN,
  };
}
