import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, onTestFinished, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

const DAY_MS = 86_400_000;

async function collectGarbage(): Promise<void> {
  setFlagsFromString("--expose-gc");
  // A WeakRef keeps its target until the event-loop iteration is over.
  await setImmediate();
  (runInNewContext("gc") as () => void)();
}

/**
 * Poll this: V8 optimizes functions on another thread, and each pending job holds its function's closure,
 * and with it perhaps a node. Virtual time does not pass meanwhile, so a reference of the cluster's stays.
 */
async function survivorsOf(held: readonly WeakRef<object>[]): Promise<(string | undefined)[]> {
  await collectGarbage();
  return held.map((one) => one.deref()?.constructor.name);
}

const ENDINGS: Record<string, (cluster: VirtualCluster, name: string) => Promise<unknown>> = {
  killed: (cluster, name) => cluster.kill(name),
  restarted: (cluster, name) => cluster.restart(name),
  closed: (cluster, name) => cluster.node(name).close(),
  stopped: (cluster, name) => cluster.node(name).stop(),
};

for (const globals of [false, true]) {
  test.each(Object.entries(ENDINGS))(
    `a %s node is released; globals: ${globals}`,
    async (how, end) => {
      const cluster = new VirtualCluster({ globals });
      onTestFinished(() => cluster.close());
      const held: WeakRef<object>[] = [];
      await cluster.run(async () => {
        await cluster.form(["a", "b", "c"], {}, async (node, platform) => {
          const map = node.map("m");
          if (node.name === "c" && held.length === 0)
            held.push(new WeakRef(node), new WeakRef(map));
          node.topic("t").subscribe(() => map.size);
          await map.set(node.name, 1);
          // After `close` and `stop`, the process and its timers continue.
          if (how === "closed" || how === "stopped") return;
          platform.setTimeout(() => node.members(), DAY_MS);
          if (globals) Number(setInterval(() => node.members(), DAY_MS));
        });
        await cluster.sleep("5s");
        await end(cluster, "c");
        await cluster.sleep("1s");
      });
      await expect.poll(() => survivorsOf(held)).toEqual([undefined, undefined]);
      expect(cluster.node("c").name).toBe("c");
      expect(cluster.node("c").members().length > 0).toBe(how === "restarted");
    },
  );
}

test("the cluster returns the same killed node as long as the test refers to it", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  await cluster.kill(node);
  await collectGarbage();
  expect(cluster.node("a")).toBe(node);
});
