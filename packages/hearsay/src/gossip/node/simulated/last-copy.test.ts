/** `close()` of a gossip node hands over maps that the node has only read. */
import { describe, expect, onTestFinished, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

describe.for(["plumtree", "pushpull"] as const)("with %s", (protocol) => {
  function scene() {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
    onTestFinished(() => cluster.close());
    const troubles: string[] = [];

    async function start(name: string) {
      const node = cluster.createGossip({ name, protocol, discovery: "kubernetes" });
      node.on("trouble", ({ error }) => troubles.push(`${name}: ${error.code}`));
      node.map("flags");
      await node.start();
      await node.ready();
      return node;
    }

    /** Starts a node for each letter. They all have a key whose writer has crashed. */
    async function startReaders(names: string) {
      const writer = await start("writer");
      const readers = [];
      for (const name of names) readers.push(await start(name));
      await writer.map("flags").set("checkout", "new");
      await cluster.sleep("5s");
      await cluster.kill("writer");
      await cluster.sleep("10s");
      return readers;
    }

    async function timeToClose(nodes: { close(): Promise<void> }[]) {
      const startedAt = cluster.now();
      await Promise.all(nodes.map((node) => node.close()));
      return cluster.now() - startedAt;
    }

    return { cluster, troubles, start, startReaders, timeToClose };
  }

  test.for(["a", "abc"])("the last copy reaches a paused successor: %s", async (names) => {
    const { cluster, troubles, start, startReaders, timeToClose } = scene();
    await cluster.run(async () => {
      const readers = await startReaders(names);
      const successor = await start("successor");
      cluster.pause("successor", "2s");
      expect(successor.map("flags").has("checkout")).toBe(false);
      expect(await timeToClose(readers)).toBeLessThan(3000);
      expect(successor.map("flags").get("checkout")).toBe("new");
      expect(troubles).toEqual([]);
    });
  });

  test("close() reports a last copy that no peer confirms", async () => {
    const { cluster, troubles, start, startReaders, timeToClose } = scene();
    await cluster.run(async () => {
      const readers = await startReaders("a");
      await start("successor");
      cluster.pause("successor", "20s");
      await timeToClose(readers);
      expect(troubles).toEqual(["a: ERR_TIMEOUT"]);
    });
  });

  test("the last copy reaches a seed that restarts during a short outage", async () => {
    const { cluster, troubles } = scene();
    const start = async (name: string) => {
      const node = cluster.createGossip({ name, protocol, seeds: ["seed"] });
      node.on("trouble", ({ error }) => troubles.push(error.code));
      const got: unknown[] = [];
      node.topic("news").subscribe(({ value }) => void got.push(value));
      const flags = node.map("flags");
      await node.start();
      return { node, flags, got };
    };
    await cluster.run(async () => {
      const [first, app] = [await start("seed"), await start("app")];
      await app.flags.ready();
      await app.flags.set("dark", true);
      await cluster.sleep("10s");
      await first.node.close();
      await cluster.sleep("1s");
      cluster.partition(["seed"], ["app"]);
      cluster.setTimeout(() => cluster.repair(), 700);
      const second = await start("seed");
      await app.node.topic("news").publish("last");
      await app.node.close();
      expect([second.flags.get("dark"), second.got]).toEqual([true, ["last"]]);
      expect(troubles).not.toContain("ERR_TIMEOUT");
    });
  });

  describe.for([
    ["all nodes", ["a", "b"]],
    ["only the closing node", ["a"]],
  ] as const)("if the seeds name %s, close()", ([, seeds]) => {
    async function closeAfter(fault: (cluster: VirtualCluster) => unknown) {
      const { cluster, timeToClose } = scene();
      return cluster.run(async () => {
        const start = (name: string) => cluster.createGossip({ name, protocol, seeds: [...seeds] });
        const [a, b] = [start("a"), start("b")];
        const got: unknown[] = [];
        const codes: string[] = [];
        a.on("trouble", ({ error }) => error.code === "ERR_JOIN" || codes.push(error.code));
        b.topic("news").subscribe(({ value }) => void got.push(value));
        const [ours, theirs] = [a.map("flags"), b.map("flags")];
        await Promise.all([a.start(), b.start()]);
        await cluster.sleep("10s");
        await fault(cluster);
        await cluster.sleep(20);
        await a.topic("news").publish("last");
        await ours.set("dark", true);
        const ms = await timeToClose([a]);
        return { ms, codes, got, has: () => theirs.has("dark") };
      });
    }

    test.for(["a", "b"])("waits for the restarting proxy of %s", async (name) => {
      const { codes, got, has } = await closeAfter((cluster) => cluster.restartProxy(name, "3s"));
      expect([codes, got, has()]).toEqual([[], ["last"], true]);
    });

    test("reports a proxy that stays down", async () => {
      const { codes } = await closeAfter((cluster) => cluster.restartProxy("a", "1m"));
      expect(codes).toEqual(["ERR_TIMEOUT"]);
    });

    test.for([0, 10_000])("is quick and quiet %i ms after a crash of the peer", async (ago) => {
      const { ms, codes } = await closeAfter(async (cluster) => {
        await cluster.kill("b");
        await cluster.sleep(ago);
      });
      expect(codes).toEqual([]);
      expect(ms).toBeLessThan(1000);
    });
  });

  test.for(["b", "c"])(
    "a map survives close() and the crash of %s right after it",
    async (victim) => {
      const { cluster, troubles, start } = scene();
      await cluster.run(async () => {
        const [a, b, c] = [await start("a"), await start("b"), await start("c")];
        await Promise.all([a, b, c].map((node) => node.map("flags").ready()));
        await cluster.sleep("10s");
        const survivor = victim === "b" ? c : b;
        // The survivor is paused during the writes, and can get them only from their writer.
        cluster.partition(["b"], ["c"]);
        cluster.pause(survivor.name, "600ms");
        const writes = Array.from({ length: 200 }, (_, i) =>
          a.map("flags").set(`key ${i}`, "x".repeat(10_000)),
        );
        await Promise.all(writes);
        await a.close();
        await cluster.kill(victim);
        await cluster.sleep("2s");
        expect(survivor.map("flags").size).toBe(200);
        expect(troubles).toEqual([]);
      });
    },
  );

  test.for([
    [100, "b"],
    [100, "c"],
    [500, "b"],
    [500, "c"],
  ] as const)(
    "%i keys on a slow line survive close() and the crash of %s",
    async ([keys, victim]) => {
      const { cluster, start } = scene();
      await cluster.run(async () => {
        const [a, b, c] = [await start("a"), await start("b"), await start("c")];
        await a.map("flags").ready();
        await cluster.sleep("5s");
        const messages: string[] = [];
        a.on("trouble", ({ error }) => messages.push(error.message));
        cluster.links.setLatency([100, 400]);
        cluster.links.setLine("a", 512_000);
        for (let i = 0; i < keys; i++) await a.map("flags").set(`key ${i}`, "x".repeat(1000));
        await a.close();
        await cluster.kill(victim);
        expect((victim === "b" ? c : b).map("flags").size).toBe(keys);
        expect(messages.filter((message) => message.includes("timed out"))).toEqual([]);
      });
    },
  );

  describe("with seeds, a map that is opened after the loss of the last peer", () => {
    async function readyAfter(lose: (cluster: VirtualCluster) => unknown) {
      const { cluster } = scene();
      return cluster.run(async () => {
        const seeds = ["a", "b"];
        const [a, b] = seeds.map((name) => cluster.createGossip({ name, protocol, seeds }));
        await Promise.all([a!.start(), b!.start()]);
        await cluster.sleep("10s");
        await lose(cluster);
        await cluster.sleep("20s");
        const codes = new Set<string>();
        a!.on("trouble", ({ error }) => codes.add(error.code));
        const startedAt = cluster.now();
        await a!.map("fresh").ready();
        return { ms: cluster.now() - startedAt, isPartial: codes.has("ERR_SEPARATED") };
      });
    }

    test("begins empty if that peer has crashed", async () => {
      const { ms, isPartial } = await readyAfter((cluster) => cluster.kill("b"));
      expect(ms).toBeLessThan(5000);
      expect(isPartial).toBe(false);
    });

    test("is reported as partial after half a minute if that peer is unreachable", async () => {
      const { ms, isPartial } = await readyAfter((cluster) => cluster.partition(["a"], ["b"]));
      expect(ms).toBeGreaterThan(25_000);
      expect(ms).toBeLessThan(50_000);
      expect(isPartial).toBe(true);
    });
  });

  test("close() does not report a second copy that a paused peer lacks", async () => {
    const { cluster, troubles, startReaders, timeToClose } = scene();
    await cluster.run(async () => {
      const [first] = await startReaders("abc");
      cluster.pause("c", "20s");
      expect(await timeToClose([first!])).toBeLessThan(3000);
      expect(troubles).toEqual([]);
    });
  });

  test("readers that all close together reach no timeout", async () => {
    const { cluster, troubles, startReaders, timeToClose } = scene();
    await cluster.run(async () => {
      expect(await timeToClose(await startReaders("abcdefgh"))).toBeLessThan(3000);
      expect(troubles).toEqual([]);
    });
  });
});
