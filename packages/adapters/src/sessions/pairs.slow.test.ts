/** Two instances of a session store, of which the older one closes or fails at a bad moment. */
import type { NodeOptions } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { virtualProgram } from "../test/cluster.ts";
import { SESSION_OPTIONS, Sessions } from "./sessions.ts";

const LISTED = { discovery: "auto" } as const;
const SEEDS = { seeds: ["a"] };
const DISKS = { ...LISTED, maps: { snapshots: "data" } };

async function pair(
  options: Partial<NodeOptions>,
  act: (cluster: VirtualCluster, a: Sessions, b: Sessions) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 2 });
  const start = async (name: string): Promise<Sessions> => {
    let store!: Sessions;
    await cluster.launch({ name, ...options }, (node, platform) => {
      node.on("trouble", () => {});
      store = new Sessions(virtualProgram(node, platform), SESSION_OPTIONS.resolve({}));
    });
    await store.ready();
    return store;
  };
  await cluster.run(async () => {
    const [a, b] = [await start("a"), await start("b")];
    await a.set("id", { cookie: {} });
    await cluster.sleep("1s");
    await act(cluster, a, b);
  });
}

test.each([LISTED, SEEDS, DISKS])("the other instance is blocked throughout, with %j", (options) =>
  pair(options, async (cluster, _, b) => {
    cluster.pause("b", "10s");
    await cluster.node("a").close();
    await cluster.sleep("5s");
    expect(await b.get("id")).not.toBeNull();
  }),
);

test("both disks are slow", () =>
  pair(DISKS, async (cluster, _, b) => {
    for (const name of ["a", "b"]) cluster.disk(name).delayMs = 150;
    await cluster.node("a").close();
    expect(await b.get("id")).not.toBeNull();
  }));

test.each([0, 1, 3, 50])("an outdated instance has returned %i ms before", (gapMs) =>
  pair(DISKS, async (cluster, a, b) => {
    cluster.pause("b");
    await cluster.sleep("9s");
    await a.destroy("id");
    cluster.resume("b");
    await cluster.sleep(gapMs);
    await cluster.node("a").close();
    await cluster.sleep("5s");
    expect([null, "ERR_NO_OWNER"]).toContain(await b.get("id").catch(({ code }) => code));
  }),
);

test("a write that is retried after the loss of the leader still fails within its timeout", () =>
  pair(LISTED, async (cluster, _, b) => {
    const before = cluster.now();
    cluster.partition(["a"], ["b"]);
    await expect(b.destroy("id")).rejects.toThrow("cannot confirm the session");
    // The first attempt ends when the leader is declared dead.
    expect(cluster.now() - before).toBeGreaterThan(5000);
    expect(cluster.now() - before).toBeLessThanOrEqual(10_000);
  }));

test.each(["kill", "vanish"] as const)(
  "with seeds, sessions continue after a %s of the older",
  (how) =>
    pair(SEEDS, async (cluster, _, b) => {
      const before = cluster.now();
      await cluster[how]("a");
      expect(await b.get("id")).not.toBeNull();
      await b.destroy("id");
      expect(cluster.now() - before).toBeLessThan(8000);
    }),
);

test("an instance that discovery has dropped serves no session beside the other", () => {
  const started = new Set<string>();
  let dropped = "";
  const find = ({ name }: { name: string }) =>
    [...started.add(name)].filter((it) => it !== dropped);
  return pair({ discovery: { name: "DNS", listsAll: true, find } }, async (cluster, a, b) => {
    cluster.partition(["a"], ["b"]);
    dropped = "a";
    await cluster.sleep("15s");
    await expect(a.get("id")).rejects.toThrow("cannot confirm the session");
    await cluster.sleep("10s");
    await b.destroy("id");
    dropped = "";
    await cluster.sleep("10s");
    await expect(a.get("id")).rejects.toThrow("cannot confirm the session");
  });
});
