/** Lets the library follow the fake timers of one test, which it otherwise ignores. */
import { onTestFinished } from "vitest";
import { realTime } from "../../../runtime/platform/real-time.ts";

const REAL = { ...realTime };

export function followFakeTime(): void {
  for (const name of ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] as const) {
    Reflect.set(realTime, name, (...args: unknown[]) =>
      Reflect.apply(globalThis[name], globalThis, args),
    );
  }
  realTime.now = () => performance.now();
  realTime.wallMs = () => Date.now();
  onTestFinished(() => void Object.assign(realTime, REAL));
}
