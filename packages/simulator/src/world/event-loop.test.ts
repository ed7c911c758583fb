/** The event loop of a simulated process. */
import { expect, test } from "vitest";
import { later } from "../../../hearsay/src/core/kernel/index.ts";
import { VirtualCluster } from "../programs/virtual-cluster.ts";

test("a crash cancels the timers of a process, and later timers never fire", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.launch({ name: "a" });
  const loop = cluster.loopOf("a");
  const fired: string[] = [];
  const set = (name: string) => loop.wake(later(loop.now(), 1000), () => fired.push(name));
  set("before the crash");
  await cluster.run(() => cluster.kill("a"));
  set("after the crash");
  await cluster.sleep(2000);
  expect(fired).toEqual([]);
});
