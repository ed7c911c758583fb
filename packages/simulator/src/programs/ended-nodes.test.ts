import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { VirtualCluster } from "./virtual-cluster.ts";

test("the simulator does not keep killed nodes in memory until their timers are due", async () => {
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("gc") as () => void;
  const cluster = new VirtualCluster();
  const runs: WeakRef<object>[] = [];
  await cluster.launch({ name: "a" }, (node, platform) => {
    runs.push(new WeakRef(node));
    platform.setTimeout(() => node.members(), 86_400_000);
  });
  for (let i = 0; i < 20; i++) {
    await cluster.restart("a");
    await cluster.sleep("2s");
  }
  await setImmediate();
  collectGarbage();
  expect(runs).toHaveLength(21);
  expect(runs.filter((run) => run.deref() !== undefined).length).toBeLessThan(5);
});
