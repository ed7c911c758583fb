import { expect, test } from "vitest";
import { WorkSlices } from "./work-slices.ts";

test("tasks run once and in order, and each event-loop iteration takes only its share", () => {
  const next: (() => void)[] = [];
  const slices = new WorkSlices((callback) => next.push(callback));
  let log = "";
  const add = (task: string): void => slices.add(1 / 2, () => (log += task));
  for (const task of "abcde") add(task);
  for (const callback of next) {
    log += " ";
    callback();
  }
  add("f");
  expect(log).toBe("ab cd ef");
});
