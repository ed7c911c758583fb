/** Stores that are full, have large values, or lose instances. */
import type { HearsayNode, NodeOptions } from "hearsay";
import type { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { createDriver } from "../entry/unstorage.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";

/** With a key of up to eight characters, it weighs about 1,640 bytes. */
const VALUE = "x".repeat(1000);
/** Room for 100 such values. */
const FULL = { maxBytes: 165_000 };

const mapOf = (node: HearsayNode) => node.map("unstorage cache");
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

test("instances that all write to a full store stay bounded, and evict each value once, the oldest first", async () => {
  await inVirtualTime(async (cluster) => {
    const nodes = await cluster.form(["a", "b", "c", "d", "e"]);
    const drivers = nodes.map((node) => createDriver(node, FULL));
    await Promise.all(drivers.map((driver) => driver.ready()));
    const rounds = sized(40, 600);
    for (let round = 100; round < 100 + rounds; round++) {
      await Promise.all(drivers.map((driver, i) => driver.setItem(`${round} ${i}`, VALUE)));
      for (const node of nodes) expect(mapOf(node).size).toBeLessThanOrEqual(110);
    }
    await cluster.sleep("2s");
    for (const driver of drivers) {
      const kept = (await driver.getKeys()).map((key) => Number.parseInt(key, 10));
      expect([kept.length, Math.min(...kept)]).toEqual([100, 80 + rounds]);
    }
    const evictions = sum(nodes.map((node) => mapOf(node).view().writes)) - 5 * rounds;
    expect(evictions).toBe(5 * rounds - 100);
  });
});

test("bursts of all instances, far beyond the size, all succeed and leave a full store", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const drivers = nodes.map((node) => createDriver(node, FULL));
    await Promise.all(drivers.map((driver) => driver.ready()));
    const sets = drivers.flatMap((driver, i) => {
      return Array.from({ length: 200 }, (_, n) => driver.setItem(`${100 + n} ${i}`, VALUE));
    });
    await drivers[2]!.ready();
    for (const node of nodes) expect(mapOf(node).size).toBeLessThanOrEqual(126);
    await Promise.all(sets);
    await cluster.sleep("2s");
    expect(nodes.map((node) => mapOf(node).size)).toEqual([100, 100, 100]);
  });
});

test("the next instance evicts if the first holder only keeps a copy", async () => {
  await inVirtualTime(async (cluster) => {
    const nodes = await cluster.form(["agent", "b", "c"], { maps: { holdAll: true } });
    const drivers = [createDriver(nodes[1], FULL), createDriver(nodes[2], FULL)];
    await cluster.until(() => mapOf(nodes[1]).view().holders.includes("agent"));
    for (let i = 100; i < 220; i++) await drivers[1]!.setItem(`key ${i}`, VALUE);
    await cluster.sleep("2s");
    expect(nodes.map((node) => mapOf(node).size)).toEqual([100, 100, 100]);
    expect(mapOf(nodes[2]).view().writes).toBe(120);
  });
});

test("after a partition the newest values stay, and no eviction brings back an older value", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const drivers = nodes.map((node) => createDriver(node, FULL));
    await drivers[0]!.setItem("price", "old");
    cluster.partition(["a"], ["b", "c"]);
    await drivers[1]!.setItem("price", "new");
    await cluster.sleep("30s");
    for (let i = 100; i < 210; i++) await drivers[1]!.setItem(`bc ${i}`, VALUE);
    await cluster.sleep("1s");
    for (let i = 100; i < 160; i++) await drivers[0]!.setItem(`a ${i}`, VALUE);
    expect(await drivers[0]!.getItem("price")).toBe("old");
    expect(await drivers[1]!.getItem("price")).toBeNull();
    const prices: string[] = [];
    for (const driver of drivers) {
      driver.watch((event, key) => key === "price" && prices.push(event));
    }
    cluster.repair();
    await cluster.sleep("60s");
    expect(prices).toEqual(["remove"]);
    for (const driver of drivers) {
      const keys = await driver.getKeys();
      expect([keys.length, keys.filter((key) => key.startsWith("a")).length]).toEqual([100, 60]);
    }
  });
});

test("readers get a large value whole, old or new; later writes win; no piece stays behind", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const [writer, reader] = nodes.map((node) => createDriver(node));
    const large = (letter: string): string => letter.repeat(150_000);
    await writer!.setItem("page", large("é"));
    const seen = new Set<string | null>();
    const write = { isDone: false };
    void writer!.setItem("page", large("b")).then(() => (write.isDone = true));
    for (; !write.isDone; await cluster.sleep(1)) seen.add(await reader!.getItem("page"));
    seen.add(await reader!.getItem("page"));
    expect([...seen].map((value) => [large("é"), large("b")].indexOf(value!))).toEqual([0, 1]);

    await Promise.all([writer!.setItem("page", large("c")), writer!.setItem("page", "small")]);
    expect(await reader!.getItem("page")).toBe("small");
    await Promise.all([writer!.setItem("other", large("d")), writer!.clear()]);
    await cluster.sleep("1s");
    expect(nodes.map((node) => mapOf(node).size)).toEqual([0, 0, 0]);
  });
});

test("a large value is evicted with all its pieces", async () => {
  await inVirtualTime(async (cluster) => {
    const node = await cluster.launch({ name: "a" });
    const driver = createDriver(node, { maxBytes: 300_000 });
    await driver.setItem("first", "x".repeat(250_000));
    await driver.setItem("second", "x".repeat(60_000));
    expect([await driver.getKeys(), mapOf(node).size]).toEqual([["second"], 1]);
  });
});

test("a rolling deployment and a crash lose nothing, and first reads wait for the copy", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const running = nodes.map((node) => ({ node, driver: createDriver(node) }));
    let count = 0;
    for (const name of ["d", "e", "f"]) {
      const old = running.shift()!;
      for (let i = 0; i < 20; i++) await old.driver.setItem(`key ${count++}`, VALUE);
      const node = await cluster.launch({ name, seeds: [running[0]!.node.name] });
      const driver = createDriver(node);
      expect(await driver.getKeys()).toHaveLength(count);
      running.push({ node, driver });
      if (name === "e") await cluster.kill(old.node);
      else await old.node.close();
    }
    for (const { driver } of running) expect(await driver.getKeys()).toHaveLength(60);
  });
});

test("a process that writes and closes its node before it has met the others is heard", async () => {
  await inVirtualTime(async (cluster) => {
    const server = createDriver(await cluster.launch({ name: "server" }));
    await server.setItem("old", "1");
    const node = await cluster.launch({ name: "script", seeds: ["server"] });
    const script = createDriver(node);
    await Promise.all([script.setItem("new", "2"), script.removeItem("old"), node.close()]);
    expect(await server.getKeys()).toEqual(["new"]);
  });
});

test("tombstones stay within the size of a store, on every replica", async () => {
  const [writes, pauseMs] = [sized(150, 5000), 500];
  const program = async (cluster: VirtualCluster): Promise<void> => {
    const nodes = await cluster.form(["a", "agent"], { maps: { holdAll: true } });
    const driver = createDriver(nodes[0], { maxBytes: 20_000 });
    for (let i = 0; i < writes; i++) {
      await driver.setItem(`page ${i}`, VALUE);
      await cluster.sleep(pauseMs);
    }
    for (const node of nodes) {
      expect(mapOf(node).size).toBe(12);
      expect(mapOf(node).view().bytes).toBeLessThan(25_000);
    }
  };
  // At night, the pauses alone exceed the default limit of ten minutes.
  await inVirtualTime(program, undefined, { within: writes * pauseMs + 60_000 });
});

test("a deleted value does not return from a partition after its tombstone is forgotten", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const drivers = nodes.map((node) => createDriver(node, { maxBytes: 10_000 }));
    const [a, b] = [drivers[0]!, drivers[1]!];
    await Promise.all(drivers.map((driver) => driver.ready()));
    for (const key of ["kept", "seen"]) await a.setItem(key, "old");
    cluster.partition(["a"], ["b", "c"]);
    await a.setItem("unseen", "old");
    await cluster.sleep("30s");
    for (const key of ["seen", "unseen"]) await b.removeItem(key);
    for (let i = 0; i < 60; i++) await b.removeItem(`other ${i}`);
    await cluster.sleep("20s");
    expect(mapOf(nodes[1]).view().deleted).toBeLessThan(30);
    await a.setItem("recent", "new");
    const arrived: string[] = [];
    // The replica that drops a late value deletes its key again, and the other replica sees that deletion.
    for (const node of nodes.slice(1))
      mapOf(node).watch(({ type, key }) => type === "set" && arrived.push(key));
    cluster.repair();
    await cluster.sleep("90s");
    expect(arrived).toEqual(["krecent", "krecent"]);
    drivers.push(
      createDriver(await cluster.launch({ name: "d", seeds: [nodes[0].address] }), {
        maxBytes: 10_000,
      }),
    );
    for (const driver of drivers)
      expect((await driver.getKeys()).toSorted()).toEqual(["kept", "recent"]);
  });
});

/** Makes a store of 10,000 bytes forget its oldest tombstones. */
async function removeMany(cluster: VirtualCluster, driver: ReturnType<typeof createDriver>) {
  for (let i = 0; i < 60; i++) {
    await cluster.sleep(10);
    await driver.removeItem(`other ${i}`);
  }
}

const openSmall = (node: HearsayNode) => createDriver(node, { maxBytes: 10_000 });

/** Replaces an instance on its side of the partition. */
async function replace(
  cluster: VirtualCluster,
  old: string,
  name: string,
  options: Partial<NodeOptions>,
) {
  const node = await cluster.launch({ name, ...options });
  cluster.partition([old, name], ["b"]);
  await openSmall(node).ready();
  await cluster.node(old).close();
}

async function restart(
  cluster: VirtualCluster,
  name: string,
  options: Partial<NodeOptions>,
  isHealed: boolean,
) {
  await cluster.node(name).close();
  if (isHealed) cluster.repair();
  await openSmall(await cluster.launch({ name, ...options })).ready();
}

const ENDS: Record<
  string,
  (cluster: VirtualCluster, options: Partial<NodeOptions>) => Promise<void>
> = {
  async "is replaced twice"(cluster, options) {
    await replace(cluster, "a", "c", options);
    await replace(cluster, "c", "d", options);
  },
  async "closes just as the partition heals"(cluster) {
    cluster.repair();
    await cluster.node("a").join([cluster.node("b").address]);
    await cluster.node("a").close();
  },
  "restarts from a snapshot after the partition": (cluster, options) =>
    restart(cluster, "a", options, true),
  async "has a successor that restarts from a snapshot"(cluster, options) {
    await replace(cluster, "a", "c", options);
    await restart(cluster, "c", options, false);
  },
};

test.each(Object.entries(ENDS))(
  "a deleted value does not return if the instance that has forgotten the deletion %s",
  (name, end) =>
    inVirtualTime(async (cluster) => {
      const options = {
        discovery: "auto",
        maps: name.includes("snapshot") ? { snapshots: "data" } : {},
      } as const;
      const nodes = await cluster.form(["a", "b"], options);
      const [a, b] = [openSmall(nodes[0]), openSmall(nodes[1])];
      await Promise.all([a.ready(), b.ready()]);
      cluster.partition(["a"], ["b"]);
      await cluster.sleep("15s");
      await b.setItem("deleted", "old");
      await cluster.sleep("1s");
      await a.setItem("kept", "old");
      await a.removeItem("deleted");
      await removeMany(cluster, a);
      await cluster.sleep("20s");
      expect(mapOf(nodes[0]).view().deleted).toBeLessThan(30);
      await a.setItem("later", "new");
      await b.setItem("recent", "new");
      await end(cluster, options);
      cluster.repair();
      await cluster.sleep("50s");
      expect((await b.getKeys()).toSorted()).toEqual(["kept", "later", "recent"]);
    }),
);

test("an instance that has started alone drops no value of a busy store", () =>
  inVirtualTime(async (cluster) => {
    const nodes = [await cluster.launch({ name: "a" }), await cluster.launch({ name: "b" })];
    const drivers = nodes.map((node) => createDriver(node, { maxBytes: 10_000 }));
    await drivers[0]!.setItem("kept", "old");
    await removeMany(cluster, drivers[0]!);
    await cluster.sleep("20s");
    await nodes[1]!.join([nodes[0]!.address]);
    await cluster.sleep("20s");
    for (const driver of drivers) expect(await driver.getKeys()).toEqual(["kept"]);
  }));
