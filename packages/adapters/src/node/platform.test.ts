/** An adapter takes its time from its node, whoever calls the adapter. */
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { createKeyvStore } from "../entry/keyv.ts";
import { programNode } from "./program-node.ts";

test.each([true, false])(
  "with globals: %s, a value that the test stores expires in virtual time",
  async (globals) => {
    const cluster = new VirtualCluster({ globals });
    onTestFinished(() => cluster.close());
    await cluster.run(async () => {
      const [node] = await cluster.form(["a"]);
      const store = createKeyvStore(node);
      // Keyv 5 reads `opts`, and then passes times to live.
      void store.opts;
      await store.set("price", "12", 10_000);
      await cluster.sleep("9s");
      expect(await store.get("price")).toBe("12");
      await cluster.sleep("2s");
      expect(await store.get("price")).toBeUndefined();
    });
  },
);

test("an adapter's clock and timers have the faults of its node's machine", async () => {
  const cluster = new VirtualCluster();
  const [node] = await cluster.form(["a"]);
  const { platform } = programNode(node);
  cluster.stepClock(node, "1h");
  expect(platform.wallMs() - cluster.wallMs()).toBe(3_600_000);
  let hasFired = false;
  platform.setTimeout(() => (hasFired = true), 1000);
  cluster.pause(node, "3s");
  await cluster.sleep("2s");
  expect(hasFired).toBe(false);
  await cluster.sleep("2s");
  expect(hasFired).toBe(true);
});
