/** A task each second on three processes: one is killed, one stands still for a while, one is restarted. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { Instances } from "../test/instances.ts";

/** Who ran the task at each second. */
const runs = new Map<number, string[]>();
const instances = new Instances(new URL("test/instance.mjs", import.meta.url), (name, second) => {
  runs.set(Number(second), [...(runs.get(Number(second)) ?? []), name]);
});

afterAll(() => instances.end());

test("each second has one run, whoever dies, stands still or comes back", async () => {
  const names = ["ann", "bob", "cem"];
  await instances.startAll(names);
  await expect.poll(() => runs.size, { timeout: 60_000 }).toBeGreaterThan(3);
  await sleep(3000);
  const first = Math.max(...runs.keys());
  instances.signal("ann", "SIGKILL");
  await sleep(10_000);
  instances.signal("bob", "SIGSTOP");
  await sleep(12_000);
  instances.signal("bob", "SIGCONT");
  await sleep(5000);
  const returned = Math.max(...runs.keys());
  await instances.start("ann");
  // Whose turn it is depends on the time of day.
  const isBack = (): boolean => {
    return [...runs].some(([second, who]) => second > returned && who.includes("ann"));
  };
  await expect.poll(isBack, { timeout: 60_000 }).toBe(true);
  await sleep(8000);
  const last = Math.max(...runs.keys()) - 4;
  const seconds = Array.from({ length: last - first }, (_, i) => first + i);
  const wrong = seconds.filter((second) => runs.get(second)?.length !== 1);
  const story = wrong.map((second) => `${second - first}: ${runs.get(second)?.join() ?? "none"}`);
  expect(seconds.length).toBeGreaterThan(30);
  expect(story).toEqual([]);
  const ran = new Set(seconds.flatMap((second) => runs.get(second) ?? []));
  expect([...ran].sort()).toEqual(names);
}, 180_000);
