import { expect, test } from "vitest";
import { cancellable, Timeline } from "./timeline.ts";

test("a cancelled event does not run, and other events do", () => {
  const timeline = new Timeline();
  const ranAt: number[] = [];
  for (const ms of [10, 20, 30]) {
    const timer = cancellable(() => ranAt.push(timeline.now));
    timeline.after(ms, timer);
    if (ms === 20) timer.cancel();
  }
  while (timeline.step());
  expect(ranAt).toEqual([10, 30]);
});
