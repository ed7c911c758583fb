/** What the last instance of a deployment leaves to its successor, and what it reports. */
import { expect, test } from "vitest";
import type { Discovery } from "../../core/kernel/index.ts";
import { failureOf, simulate } from "../maps/test/durable-cluster.ts";
import type { DurableCluster } from "../maps/test/durable-cluster.ts";

/** Starts nodes with a common registry, which answers each node's first lookup after `delayMs`. */
function registryOf({ cluster, node }: DurableCluster) {
  const listed = new Set<string>();
  return (name: string, delayMs = 0) => {
    let waitMs = delayMs;
    const discovery: Discovery = {
      name: "a registry",
      isRegistry: true,
      listsAll: true,
      async find({ address }) {
        listed.add(address);
        await cluster.sleep(waitMs);
        waitMs = 0;
        return [...listed];
      },
      withdraw: async ({ address }) => void listed.delete(address),
    };
    return node(name, { discovery, database: undefined as never });
  };
}

test.for(["the node", "a hook"])(
  "a successor that has not joined yet gets a map that %s closes",
  (closer) =>
    simulate(async (scene) => {
      const start = registryOf(scene);
      const old = await start("old");
      const map = old.map("m");
      if (closer === "a hook") old.onClose("an adapter", () => map.close());
      await map.ready();
      await map.set("k", 1);
      const copy = (await start("new", 200)).map("m");
      await old.close();
      await copy.ready({ complete: true });
      expect([copy.get("k"), scene.troubles]).toEqual([1, []]);
    }),
);

test.for(["all", "majority"] as const)(
  "a successor that has not joined yet repeats no tick: %s",
  (policy) =>
    simulate(async (scene) => {
      const start = registryOf(scene);
      const old = await start("old");
      expect(await old.ring("cron", { policy }).once("k")).toBe(true);
      const ring = (await start("new", 200)).ring("cron", { policy });
      await old.close();
      expect([await ring.once("k"), await ring.once("next")]).toEqual([false, true]);
    }),
);

test("without a successor, close() takes only one more lookup", () =>
  simulate(async (scene) => {
    const node = await registryOf(scene)("a");
    await node.map("m").ready();
    const closedAt = scene.cluster.now();
    await node.close();
    expect([scene.cluster.now() - closedAt < 50, scene.troubles]).toEqual([true, []]);
  }));

test.for(["close", "stop"] as const)("every write that resolves during %s arrives", (end) =>
  simulate(async ({ cluster, node, troubles }) => {
    const [a, b] = [await node("a"), await node("b")];
    const [map, copy] = [a.map("m"), b.map("m")];
    await Promise.all([map.ready(), copy.ready()]);
    let written = 0;
    const writeOn = async () => {
      for (; ; await cluster.sleep(0.1)) {
        await map.set(`k${written}`, 1);
        written++;
      }
    };
    const failure = failureOf(writeOn());
    await a[end]();
    expect(await failure).toMatchObject({
      code: "ERR_STATE",
      message: expect.stringContaining("shutting down"),
    });
    expect([copy.size, troubles]).toEqual([written, []]);
  }),
);

test("the last replica reports updates that a paused replica lacks", () =>
  simulate(async ({ cluster }) => {
    const [a, b] = await cluster.form(["a", "b"]);
    const messages: string[] = [];
    a.on("trouble", ({ error }) => messages.push(error.message));
    const map = a.map<number>("m", { policy: "majority" });
    await map.add("k", 1);
    await b.map("m", { policy: "majority" }).latest("k");
    await cluster.sleep("60s");
    cluster.pause(b);
    await cluster.sleep("20s");
    await map.add("k", 1);
    await a.close();
    expect(messages).toEqual([expect.stringContaining('"m"')]);
  }));

test("a lock that close() abandons rejects as lost, unlike a call that never got it", () =>
  simulate(async ({ cluster, node }) => {
    const a = await node("a");
    const holder = failureOf(a.lock("l", () => cluster.sleep("7s")));
    await cluster.sleep("1s");
    const waiter = failureOf(a.lock("l", () => {}));
    await a.close();
    expect([await holder, await waiter]).toMatchObject([
      { code: "ERR_LEASE_LOST" },
      { code: "ERR_STATE" },
    ]);
  }));
