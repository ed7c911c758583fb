/** `close()` transfers each map and message, or reports it, unless no other instance can be running. */
import { describe, expect, test } from "vitest";
import { around, VirtualCluster } from "../../../../simulator/src/index.ts";
import { loseHost, scenario } from "../../cluster/maps/simulated/test/visits.ts";
import { bytesEncoding } from "../../runtime/encoding/topic-encoding.ts";
import type { HearsayNode } from "../node.ts";

async function write(...nodes: HearsayNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.map("m").ready()));
  await nodes[0]!.map("m").set("k", 1);
}

describe("close() reports", () => {
  test.for([
    ["paused", 0],
    ["cut off", 0],
    ["cut off", 60_000],
  ] as const)("a map while the instance that stays has been %s for %i ms", ([fault, ms]) =>
    scenario(["a", "b", "stays"], async ({ cluster, nodes: [a, b, stays], reports }) => {
      await write(a, b);
      await cluster.sleep("1m");
      if (fault === "paused") cluster.pause(stays, "12s");
      else cluster.partition([a, b], [stays]);
      await cluster.sleep(ms);
      await Promise.all([a.close(), b.close()]);
      expect(reports).toContainEqual(expect.stringMatching(/^[ab]: ERR_TIMEOUT: .* "m"/u));
    }),
  );

  test("a map that a hook has closed", () =>
    scenario(["a", "b"], async ({ cluster, nodes: [a, b], reports }) => {
      await write(a, b);
      cluster.partition([a], [b]);
      await cluster.sleep("1m");
      a.onClose("maps", () => a.map("m").close());
      await a.close();
      expect(reports).toEqual([expect.stringMatching(/close\(\) got no confirmation of .* "m"/u)]);
    }));

  test("a map for which the other member has no room", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const reports: string[] = [];
    await cluster.run(async () => {
      const a = await cluster.launch({ name: "a" });
      const b = await cluster.launch({ name: "b", seeds: ["a"], maps: { maxMapBytes: 65_536 } });
      a.on("trouble", ({ error }) => reports.push(error.message));
      b.on("trouble", () => {});
      await a.map("m").ready();
      for (let i = 0; i < 100; i++) await a.map("m").set(`${i}`, "x".repeat(4000));
      await cluster.sleep("30s");
      await a.close();
    });
    expect(reports).toEqual([expect.stringMatching(/no confirmation of .* "m".* no room/u)]);
  });

  test("messages whose only subscriber is cut off, but not those from before", () =>
    scenario(["a", "b"], async ({ cluster, nodes: [a, b], reports }) => {
      for (const name of ["before", "during"]) b.topic(name).subscribe(() => {});
      await a.topic("before").publish(1);
      await cluster.sleep("10s");
      cluster.partition([a], [b]);
      await a.topic("during").publish(1);
      await cluster.sleep("1m");
      await a.close();
      expect(reports).toEqual([expect.stringContaining('of publications on "during". Another')]);
    }));
});

describe("close() is silent and quick", () => {
  test.for(["close", "kill", "forceLeave"])("on the last instance, after the other's %s", (how) =>
    scenario(["a", "b"], async ({ cluster, nodes: [a, b], reports }) => {
      await write(a, b);
      if (how === "forceLeave") await loseHost(cluster, b);
      else await (how === "close" ? b.close() : cluster.kill(b));
      await cluster.sleep("30s");
      if (how === "forceLeave") await a.forceLeave("b");
      await a.topic("t").publish(1);
      const began = cluster.now();
      await a.close();
      expect([reports, cluster.now() - began < 1000]).toEqual([[], true]);
    }),
  );

  test("when all instances close together", () =>
    scenario(["a", "b", "c"], async ({ nodes, reports }) => {
      await write(...nodes);
      await Promise.all(nodes.map((node) => node.close()));
      expect(reports).toEqual([]);
    }));
});

describe.for(["node", "gossip"] as const)("on a slow line, close() of a %s", (kind) => {
  /** Writes what the line carries in 12 s, and closes. */
  async function closeSlowly(
    options: { closeTimeoutMs?: number },
    diesAtMs = Infinity,
    rate = 2e6,
  ) {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 20 } });
    const launch = async (name: string) => {
      const all = { name, seeds: ["near"], ...options };
      const node = kind === "node" ? cluster.createNode(all) : cluster.createGossip(all);
      await node.start();
      return node;
    };
    return cluster.run(async () => {
      const [near, far] = [await launch("near"), await launch("far")] as [HearsayNode, HearsayNode];
      await Promise.all([near, far].map((node) => node.map("m").ready()));
      cluster.links.setBandwidth(rate, around("far"));
      for (let i = 0; i < 750; i++) await far.map("m").set(`${i}`, "x".repeat(rate / 500));
      const began = cluster.now();
      const reports: [seconds: number, message: string][] = [];
      near.on("trouble", () => {});
      far.on("trouble", ({ error }) =>
        reports.push([(cluster.now() - began) / 1000, error.message]),
      );
      if (diesAtMs < Infinity)
        cluster.setTimeout(() => cluster.partition(["near"], ["far"]), diesAtMs);
      await far.close();
      return { seconds: (cluster.now() - began) / 1000, keys: near.map("m").size, reports };
    });
  }

  test.for([2e6, 128e3])(
    "continues while data moves at %i bit/s, and says so in time",
    async (rate) => {
      const { keys, reports } = await closeSlowly({}, Infinity, rate);
      expect([keys, reports]).toEqual([
        750,
        [[expect.any(Number), expect.stringContaining("still waiting")]],
      ]);
      expect(reports[0]![0]).toBeLessThan(9);
    },
  );

  test("keeps a timeout that the program has set", async () => {
    const { seconds, reports } = await closeSlowly({ closeTimeoutMs: 8000 });
    expect(seconds).toBeLessThan(8.1);
    expect(reports).toEqual([[expect.any(Number), expect.stringContaining("timed out")]]);
  });

  test("ends soon after the line has died", async () => {
    const { seconds, reports } = await closeSlowly({}, 7000);
    expect(seconds).toBeLessThan(17);
    expect(reports.at(-1)![1]).toContain("timed out");
  });
});

test("closing publishers wait for a slow reader, which misses nothing", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
  const open = (node: HearsayNode) => node.topic("results", { encoding: bytesEncoding });
  const types: string[] = [];
  await cluster.run(async () => {
    const [reader, ...workers] = await cluster.form(Array.from({ length: 41 }, (_, i) => `n${i}`));
    const read = async () => {
      for await (const { type } of open(reader!)) {
        if (types.push(type) === 80 || type === "missed") return;
        await cluster.sleep(200);
      }
    };
    const work = async (node: HearsayNode) => {
      node.on("trouble", () => {});
      for (let i = 0; i < 2; i++) await open(node).publish(new Uint8Array(1e6));
      await node.close();
    };
    await Promise.all([
      read(),
      open(reader!)
        .ready()
        .then(() => Promise.all(workers.map(work))),
    ]);
  });
  expect(types).toEqual(Array(80).fill("message"));
});
