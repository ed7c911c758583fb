import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("disposing of a job ends it", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const signals: { readonly aborted: boolean }[] = [];
  const job = a.single("report", ({ signal }) => void signals.push(signal));
  await cluster.until(() => job.isHere);
  await cluster.sleep("1s");
  expect(signals.map(({ aborted }) => aborted)).toEqual([false]);
  await cluster.run(() => job[Symbol.asyncDispose]());
  expect([signals[0]?.aborted, a.jobs()]).toEqual([true, []]);
});

test("the backoff of a job resets after a healthy run", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  a.on("trouble", () => {});
  let runs = 0;
  let fail: ((error: Error) => void) | undefined;
  a.single("report", () => {
    if (++runs <= 4) throw new Error("not yet");
    return new Promise((_, reject) => (fail = reject));
  });
  await cluster.sleep("2m");
  expect(runs).toBe(5);
  fail?.(new Error("again"));
  await cluster.sleep("2s");
  expect(runs).toBe(6);
});

test("a node without requests refuses a job, and names the option", () => {
  const node = new VirtualCluster().createNode({ name: "a", requests: false });
  expect(() => node.single("report", () => {})).toThrow(
    expect.objectContaining({
      code: "ERR_STATE",
      message: expect.stringContaining("`requests: false`"),
    }),
  );
});

test("a job that awaits its own stop() continues after stopWithinMs", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const troubles: Error[] = [];
  a.on("trouble", ({ error }) => troubles.push(error));
  let isStopped = false;
  const stopsItself = (): Promise<unknown> => job.stop().then(() => (isStopped = true));
  const job = a.single("report", stopsItself, { stopWithinMs: 500 });
  await cluster.until(() => isStopped);
  expect([a.jobs(), troubles]).toMatchObject([[], [{ code: "ERR_TIMEOUT" }]]);
});
