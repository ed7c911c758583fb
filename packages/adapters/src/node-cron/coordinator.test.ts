/** Coordinators of several instances decide which one runs a task. */
import { createRequire } from "node:module";
import cron from "node-cron";
import { expect, onTestFinished, test, vi } from "vitest";
import { createCoordinator } from "../entry/node-cron.ts";
import { inVirtualTime, virtualProgram } from "../test/cluster.ts";
import { Coordinator } from "./coordinator.ts";

const slotAt = (ms: number): string => `report:${new Date(ms).toISOString()}`;

test("one instance runs each task, and members without the coordinator delay none", async () => {
  await inVirtualTime(async (cluster) => {
    const nodes = await cluster.form(["ann", "bob", "cem", "agent"]);
    const coordinators = nodes.slice(0, 3).map((node) => createCoordinator(node));
    const start = cluster.wallMs();
    const winners = new Set<number>();
    for (let i = 0; i < 30; i++) {
      const answers = await Promise.all(
        coordinators.map((each) => each.shouldRun(slotAt(start + i))),
      );
      expect(answers.filter(Boolean)).toHaveLength(1);
      winners.add(answers.indexOf(true));
    }
    expect(winners.size).toBe(3);
    // An instance that comes late, as after a pause, finds that the task has run.
    const old = slotAt(start - 60_000);
    const [first, second, third] = coordinators;
    const early = await Promise.all([first?.shouldRun(old), second?.shouldRun(old)]);
    expect([...early, await third?.shouldRun(old)].filter(Boolean)).toHaveLength(1);
    await Promise.all(coordinators.map((each) => each.close()));
  });
});

test("each second has one run, whichever instance dies, stands still or comes back", async () => {
  await inVirtualTime(async (cluster) => {
    const names = ["ann", "bob", "cem"];
    /** The instances that ran the task at each second. */
    const runs = new Map<number, string[]>();
    await cluster.form(names, {}, async (node, platform) => {
      const coordinator = new Coordinator(virtualProgram(node, platform), {});
      for (;;) {
        const second = Math.floor(platform.wallMs() / 1000) + 1;
        await platform.sleep(1000 * second - platform.wallMs());
        void coordinator.shouldRun(slotAt(1000 * second)).then((isOurs) => {
          if (isOurs) runs.set(second, [...(runs.get(second) ?? []), node.name]);
        });
      }
    });
    await cluster.until(() => runs.size >= 5);
    const first = Math.max(...runs.keys());
    await cluster.kill("ann");
    await cluster.sleep("10s");
    cluster.pause("bob", "12s");
    await cluster.sleep("17s");
    await cluster.restart("ann");
    await cluster.sleep("35s");
    const seconds = Array.from({ length: 60 }, (_, i) => runs.get(first + i) ?? []);
    expect(seconds.map(({ length }) => length)).toEqual(seconds.map(() => 1));
    expect(new Set(seconds.slice(30).flat())).toEqual(new Set(names));
  });
});

test("node-cron runs a distributed task when the coordinator lets it", async () => {
  const coordinator = createCoordinator({ name: "alone", bind: "127.0.0.1:0" });
  const shouldRun = vi.spyOn(coordinator, "shouldRun");
  const run = vi.fn<() => void>();
  const options = { name: "tick", distributed: true, runCoordinator: coordinator };
  const task = cron.schedule("* * * * * *", run, { ...options, suppressMissedWarning: true });
  await expect.poll(() => run.mock.calls.length).toBeGreaterThan(0);
  await task.destroy();
  await coordinator.close();
  expect(shouldRun.mock.calls[0]?.[0]).toMatch(/^tick:\d{4}-.*Z$/u);
});

test.each([
  ["a function", cron, () => {}],
  ["a file", cron, "/tasks/import.js"],
  ["the copy that require loads", createRequire(import.meta.url)("node-cron"), () => {}],
])("noOverlap is found in a task of %s", async (_, copy: typeof cron, work) => {
  await inVirtualTime(async (cluster) => {
    const [ann, bob] = (await cluster.form(["ann", "bob"])).map((node) => createCoordinator(node));
    const task = copy.createTask("0 3 * * *", work, { name: "report", noOverlap: true });
    onTestFinished(() => task.destroy());
    expect(await ann?.shouldRun(slotAt(1000), 30_000)).toBe(true);
    expect(await bob?.shouldRun(slotAt(2000), 30_000)).toBe(false);
  });
});

test("a task that the adapter cannot find is reported", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await inVirtualTime(async (cluster) => {
    const [node] = await cluster.form(["ann"]);
    expect(await createCoordinator(node).shouldRun(slotAt(1000), 30_000)).toBe(true);
  });
  expect(warn.mock.calls).toEqual([[expect.objectContaining({ code: "ERR_OPTION" })]]);
});

test.each([{ keys: "shop" }, { key: 7 }, null])("the options %j are refused", (options) => {
  const refusal = expect.objectContaining({ code: "ERR_OPTION" });
  expect(() => createCoordinator(undefined, options as never)).toThrow(refusal);
});
