/** `ready()` of a map means that the data is there, although the node cannot find its cluster. */
import { describe, expect, onTestFinished, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

function newCluster(seed = 1): VirtualCluster {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [2, 5] } });
  onTestFinished(() => cluster.close());
  return cluster;
}

describe.for(["createNode", "createGossip"] as const)("with %s", (kind) => {
  function scene(seeds = ["a"]) {
    const cluster = newCluster();

    async function start(name: string) {
      const options = { name, seeds };
      const node =
        kind === "createNode" ? cluster.createNode(options) : cluster.createGossip(options);
      await node.start();
      return node;
    }

    async function read(name: string) {
      const node = await start(name);
      const map = node.map("prices");
      await map.ready();
      return { node, map, price: map.get("tea") };
    }

    /** Starts a cluster that has a price, and returns its first node. */
    async function fill(names: string) {
      const [first] = await Promise.all(Array.from(names, read));
      await first!.map.set("tea", 3);
      await cluster.sleep("6s");
      return first!.node;
    }

    return { cluster, start, read, fill };
  }

  test.for([
    ["close", 0],
    ["close", 20_000],
    ["crash", 0],
    ["crash", 20_000],
  ] as const)("the only seed has the data after a %s and %i ms", async ([end, pauseMs]) => {
    const { cluster, read, fill } = scene();
    await cluster.run(async () => {
      const seed = await fill("abcd");
      await (end === "close" ? seed.close() : cluster.kill("a"));
      await cluster.sleep(pauseMs);
      expect((await read("a")).price).toBe(3);
    });
  });

  test.for([
    ["close", 0],
    ["close", 500],
    ["crash", 0],
    ["crash", 2000],
  ] as const)("so has a seed that is 300 ms away, after a %s and %i ms", async ([end, pauseMs]) => {
    const { cluster, read, fill } = scene();
    await cluster.run(async () => {
      const seed = await fill("abc");
      cluster.links.setLatency(300);
      await cluster.sleep("10s");
      await (end === "close" ? seed.close() : cluster.kill("a"));
      await cluster.sleep(pauseMs);
      expect((await read("a")).price).toBe(3);
    });
  });

  test("a node that joins a restarted seed without the map has the data", async () => {
    const { cluster, start, read, fill } = scene();
    await cluster.run(async () => {
      await (await fill("abc")).close();
      await cluster.sleep("3300ms");
      await start("a");
      expect((await read("new")).price).toBe(3);
    });
  });

  test.for([0, 8, 16, 30])(
    "a node has the data if its seed restarts %i ms after the join has begun",
    async (ms) => {
      const { cluster, read, fill } = scene();
      await cluster.run(async () => {
        await fill("abc");
        const joining = read("new");
        await cluster.sleep(ms);
        await cluster.kill("a");
        const nodes = await Promise.all([read("a"), joining]);
        expect(nodes.map(({ price }) => price)).toEqual([3, 3]);
      });
    },
  );

  test("seeds that restart together have the data", async () => {
    const { cluster, read, fill } = scene(["a", "b"]);
    await cluster.run(async () => {
      await fill("abcd");
      await Promise.all([cluster.kill("a"), cluster.kill("b")]);
      await cluster.sleep("10s");
      const seeds = await Promise.all([read("a"), read("b")]);
      expect(seeds.map(({ price }) => price)).toEqual([3, 3]);
    });
  });

  test("a seed that joins a running seed does not wait", async () => {
    const { cluster, read, fill } = scene(["a", "b"]);
    await cluster.run(async () => {
      await (await fill("abc")).close();
      const startedAt = cluster.now();
      expect((await read("a")).price).toBe(3);
      expect(cluster.now() - startedAt).toBeLessThan(1000);
    });
  });
});

test("a node that is alone hands its map to an instance that has just started", async () => {
  const cluster = newCluster();
  await cluster.run(async () => {
    const silent = await cluster.launch({ name: "silent" });
    cluster.links.isolate(["silent"]);
    const addresses = new Set<string>([silent.address]);
    const discovery = {
      name: "registry",
      find: ({ address }: { address: string }) => [...addresses.add(address)],
    };
    const before = await cluster.launch({ name: "before", discovery });
    expect(await before.ready()).toBe("alone");
    await before.map("prices").set("tea", 3);
    await cluster.sleep("3s");
    const prices = (await cluster.launch({ name: "after", discovery })).map("prices");
    await before.close();
    await prices.ready();
    expect(prices.get("tea")).toBe(3);
  });
});
