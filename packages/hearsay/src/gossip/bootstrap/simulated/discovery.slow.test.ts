import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { Sfc32 } from "../../../core/kernel/index.ts";
import type { Discovery, HearsayError } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = Array.from({ length: 10 }, (_, i) => `n${i}`);
const [OLD, NEW] = ["the old secret of this test, 1", "a-new-secret-for-this-test-0123456789"];

const liveCount = (node: HearsayNode) => node.stats().members.alive;

function troublesOf(node: HearsayNode): HearsayError[] {
  const troubles: HearsayError[] = [];
  node.on("trouble", ({ error }) => troubles.push(error));
  return troubles;
}

/** Ten instances start within a second. Returns the most runs of their job at one time. */
async function startTogether(
  seed: number,
  policy: "all" | "majority",
  isRegistry = false,
  lagMs = 5000,
) {
  const cluster = new VirtualCluster({ seed, network: { loss: 0.01 } });
  const rng = new Sfc32(seed);
  const addresses = new Map<string, string>();
  const startedAt = cluster.now();
  const kind = seed % 4;
  const discovery: Discovery = {
    name: "a lagging list",
    isRegistry,
    find: ({ name, address }) => {
      addresses.set(name, address);
      if (cluster.now() - startedAt >= lagMs) return [...addresses.values()];
      const pair = NAMES.indexOf(name) >> 1;
      const partner = [...addresses].filter(([other]) => NAMES.indexOf(other) >> 1 === pair);
      const some = [...addresses.values()].filter(() => rng.below(12) === 0);
      return [[], [address], partner.map(([, its]) => its), some][kind] as string[];
    },
  };
  const runs = { now: 0, most: 0, all: 0 };
  const job = ({ signal }: { signal: AbortSignal }) => {
    runs.all++;
    runs.most = Math.max(runs.most, ++runs.now);
    return new Promise<void>((resolve) => {
      signal.addEventListener("abort", () => resolve(void runs.now--));
    });
  };
  await cluster.run(async () => {
    const starts = NAMES.map(async (name) => {
      await cluster.sleep(seed % 3 === 0 ? 0 : rng.below(1000));
      return cluster.launch({ name, discovery }, (node) => node.single("job", job, { policy }));
    });
    const nodes = await Promise.all(starts);
    await cluster.until(() => nodes.every((node) => liveCount(node) === 10) && runs.now === 1);
    await Promise.all(nodes.map((node) => node.ready()));
    await cluster.sleep("3s");
  });
  return runs;
}

describe("ten instances that start at once, with lists that are empty, partial or name only the asker", () => {
  test.each(seeds(4, 30))("run their job once, seed %i", async (seed) => {
    expect(await startTogether(seed, seed % 8 < 4 ? "all" : "majority")).toMatchObject({ most: 1 });
  });

  // The lists lag for longer than a new ring waits for a call, so several rings start, which this
  // test must notice. In the end they meet, and one run is left.
  test.each(seeds(2, 30))(
    "run it several times if a provider falsely claims to be a registry, seed %i",
    async (seed) => {
      const { most, now } = await startTogether(seed, "all", true, 10_000);
      expect(most).toBeGreaterThan(1);
      expect(now).toBe(1);
    },
  );

  test("end with one run if a leader resigns while their rings merge", async () => {
    expect(await startTogether(519_135_676, "all", true)).toMatchObject({ now: 1 });
  });
});

describe("a node with discovery", () => {
  test("is first after five seconds with nothing but itself", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const node = await cluster.launch({ name: "a", discovery: ({ address }) => [address] });
      const startedAt = cluster.now();
      expect(await node.ready()).toBe("first");
      expect(cluster.now() - startedAt).toBeGreaterThanOrEqual(4990);
      expect(cluster.now() - startedAt).toBeLessThan(5100);
    });
  });

  test("is alone while a listed instance is silent, and first when that is no longer listed", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const gone = await cluster.launch({ name: "gone" });
      let listed = [gone.address];
      await gone.stop();
      const node = await cluster.launch({ name: "a", discovery: () => listed });
      const troubles = troublesOf(node);
      const ring = node.ring("jobs", { policy: "majority" });
      expect(await node.ready()).toBe("alone");
      expect(troubles[0]?.code).toBe("ERR_JOIN");
      expect(troubles[0]?.message).toContain(`${listed[0]}: refused`);
      expect(ring.members).toEqual([]);
      listed = [];
      await cluster.until(() => ring.members.length === 1, { within: "15s" });
      expect(await node.ready()).toBe("first");
    });
  });

  test("joins a running cluster at once, and nobody sees an update of it", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const discovery = ["a", "b"];
      const old = await cluster.form(["a", "b"], { discovery });
      await Promise.all(old.map((node) => node.ready()));
      const updates: unknown[] = [];
      old[0].on("update", (event) => updates.push(event));
      const startedAt = cluster.now();
      const node = await cluster.launch({ name: "c", discovery, tags: { role: "web" } });
      node.on("update", (event) => updates.push(event));
      expect(await node.ready()).toBe("joined");
      expect(cluster.now() - startedAt).toBeLessThan(100);
      await cluster.sleep("3s");
      expect(updates).toEqual([]);
      expect([...(old[0].member("c")?.tags ?? [])]).toEqual([["role", "web"]]);
    });
  });

  test("merges clusters that the provider lists to each other only later", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      let listed: string[] = [];
      const discovery = () => listed;
      const nodes = await Promise.all(
        ["a", "b"].map((name) => cluster.launch({ name, discovery })),
      );
      const troubles = troublesOf(nodes[0] as HearsayNode);
      await cluster.sleep("40s");
      expect(troubles.map(({ message }) => message)).toEqual([
        expect.stringContaining("lists nothing, not even this instance"),
      ]);
      listed = ["a", "b"];
      await cluster.until(() => nodes.every((node) => liveCount(node) === 2), { within: "6s" });
    });
  });

  test.each([
    ["throws", () => Promise.reject(new Error("no route")), "has failed: no route"],
    ["hangs", () => new Promise(() => {}), "an answer within 5000 ms"],
    ["gives no list", () => "a,b", 'got "a,b"'],
    ["gives a wrong entry", () => ["a,b"], 'got the entry "a,b"'],
    ["gives a port as a host", () => ["7946"], 'got the entry "7946"'],
    ["gives too much", () => Array.from({ length: 20_000 }, () => "a"), "more than 16384"],
  ])("reports a provider that %s, and the cluster goes on", async (_, broken, expected) => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      let find: () => unknown = () => ["a", "b"];
      const discovery = () => find() as string[];
      const [a, b] = await cluster.form(["a", "b"], { discovery });
      await a.ready();
      const troubles = troublesOf(a);
      find = broken;
      const lone = await cluster.launch({ name: "c", discovery });
      expect(await lone.ready()).toBe("alone");
      expect(troubles).toMatchObject([
        { code: "ERR_DISCOVERY", message: expect.stringContaining(expected) },
      ]);
      expect([a, b].map(liveCount)).toEqual([2, 2]);
      find = () => ["a"];
      await cluster.until(() => liveCount(lone) === 3, { within: "11s" });
      expect(await lone.ready()).toBe("joined");
    });
  });

  test("withdraws from a registry when it ends, and does not wait long for that", async () => {
    const cluster = new VirtualCluster();
    const calls: string[] = [];
    const discovery: Discovery = {
      name: "a registry",
      isRegistry: true,
      find: ({ address }) => (calls.push("find"), [address]),
      withdraw: () => (calls.push("withdraw"), new Promise(() => {})),
    };
    await cluster.run(async () => {
      const node = await cluster.launch({ name: "a", discovery });
      expect(await node.ready()).toBe("first");
      const closedAt = cluster.now();
      await node.close();
      expect(cluster.now() - closedAt).toBeLessThan(1000);
      await cluster.sleep("20s");
      expect(calls).toEqual(["find", "withdraw"]);
    });
  });
});

describe("a secret", () => {
  test("changes in two deployments without a failed request", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      let launched = 0;
      const troubles: HearsayError[] = [];
      const launch = async (secret: string) => {
        const options: NodeOptions = { name: `n${launched++}`, discovery: "auto", secret };
        const node = await cluster.launch(options, (own) => own.handle("echo", (value) => value));
        node.on("trouble", ({ error }) => troubles.push(error));
        expect(await node.ready()).not.toBe("alone");
        return node;
      };
      const old = OLD.replace(",", "");
      const nodes = [await launch(old), await launch(old), await launch(old)];
      for (const secret of [`${NEW},${old}`, NEW]) {
        for (let i = 0; i < 3; i++) {
          nodes.push(await launch(secret));
          await cluster.until(() => nodes.every((node) => liveCount(node) === 4), { within: "3s" });
          for (const from of nodes) {
            for (const { name } of nodes) expect(await from.requestTo(name, "echo", i)).toBe(i);
          }
          await nodes.shift()?.close();
        }
      }
      expect(troubles).toEqual([]);
    });
  });

  test("keeps out a node with another one, and both say so", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const a = await cluster.launch({ name: "a", discovery: "auto", secret: OLD });
      const ofA = troublesOf(a);
      const b = await cluster.launch({ name: "b", discovery: "auto", secret: NEW });
      const ofB = troublesOf(b);
      expect(await b.ready()).toBe("alone");
      expect([a, b].map(liveCount)).toEqual([1, 1]);
      expect(ofA.map(({ code }) => code)).toContain("ERR_STRANGER");
      expect(ofB.map(({ code }) => code)).toContain("ERR_JOIN");
    });
  });

  test.each(["", "hunter2", `${NEW},`, `${NEW},hunter2`])("%j is refused", (secret) => {
    const make = () => new VirtualCluster().createNode({ name: "a", secret });
    expect(make).toThrow(/at least 24 characters.*openssl rand -base64 32/u);
    expect(make).not.toThrow(/hunter2|a-new-secret/u);
  });
});
