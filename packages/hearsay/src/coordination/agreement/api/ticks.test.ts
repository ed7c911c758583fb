import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { claimInRing } from "./ticks.ts";

test.for([
  [50, "aborted"],
  [150, "claim at 100, release, aborted"],
  [Infinity, "claim at 100, late, release, false"],
] as const)(
  "a call with a head start leaves no claim behind: abort at %d ms",
  async ([ms, expected]) => {
    const [clock, controller] = [new SteppedClock(), new AbortController()];
    const log: unknown[] = [];
    const note = (step: unknown) => log.push(step);
    const group = {
      watch: () => () => {},
      addPendingTick: () => () => {},
      skipped: { add: (_: string, why: string) => note(why) },
      claim() {
        note(`claim at ${clock.now()}`);
        return { release: () => note("release") };
      },
    };
    const tick = { name: "x", ttlMs: 1000, askedAt: clock.now() };
    const options = { signal: controller.signal, headStartMs: 100 };
    claimInRing(group as never, tick, { clock } as never, options).then(note, note);
    clock.after(ms, () => controller.abort("aborted"));
    await clock.advance(1000);
    expect(log.join(", ")).toBe(expected);
  },
);
