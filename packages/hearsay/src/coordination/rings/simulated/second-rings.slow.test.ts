/** Situations in which a second ring could start beside the first, or in place of it. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/virtual-deployment.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const newCluster = () => new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 3] } });

test("with listed-majority, a job runs once while the only seed restarts", async () => {
  const cluster = newCluster();
  const running = new Set<string>();
  let mostRunners = 0;
  const program = (node: HearsayNode): void => {
    const job = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
      mostRunners = Math.max(mostRunners, running.add(node.name).size);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      running.delete(node.name);
    };
    node.single("billing", job, { policy: "listed-majority" });
  };
  await cluster.run(async () => {
    await cluster.form(["a", "b", "c"], { seeds: ["a"] }, program);
    await cluster.until(() => running.size === 1, { within: "6s" });
    await cluster.node("a").close();
    await cluster.sleep("10s");
    await cluster.restart("a");
    await cluster.sleep("20s");
  });
  expect([mostRunners, running.size]).toEqual([1, 1]);
});

test.for([
  { seeds: ["a", "c"], forMs: 90_000, later: [] },
  { seeds: ["a", "c"], forMs: 15_000, later: ["e"] },
  { seeds: ["a"], forMs: 90_000, later: [], minority: ["a"] },
])(
  "a partition before the first lock gives it one holder: seeds $seeds, $forMs ms, new instances $later",
  async ({ seeds, forMs, later, minority = ["a", "b"] }) => {
    const cluster = newCluster();
    const names = ["a", "b", "c", "d"];
    const holders: string[] = [];
    await cluster.run(async () => {
      await cluster.form(names, { seeds });
      await cluster.sleep("10s");
      const others = names.filter((name) => !minority.includes(name));
      cluster.partition(minority, others);
      await cluster.sleep(forMs);
      const starts = later.map((name) => cluster.launch({ name, seeds }));
      cluster.partition(minority, [...others, ...later]);
      await Promise.all(starts);
      const lock = async (name: string): Promise<void> => {
        await cluster.node(name).acquireLock("x", { policy: "majority", timeoutMs: 15_000 });
        holders.push(name);
      };
      await Promise.allSettled(["a", "c", ...later].map(lock));
    });
    expect(holders).toEqual(["a"]);
  },
);

test("listed seeds that restart in a partition of 25 s repeat no tick", async () => {
  const cluster = newCluster();
  const answers: boolean[] = [];
  await cluster.run(async () => {
    await cluster.form(["a", "b", "c", "d", "e"], { discovery: ["a", "b", "c"] }, async (node) => {
      answers.push(await node.ring("cron").once("report"));
    });
    await cluster.until(() => answers.length === 5);
    cluster.partition(["a", "b"], ["c", "d", "e"]);
    await Promise.all([cluster.restart("a"), cluster.restart("b")]);
    await cluster.sleep("25s");
    cluster.repair();
    await cluster.until(() => answers.length === 7);
  });
  expect(answers.filter(Boolean)).toHaveLength(1);
});

/** The three voters count to 5 in a map with snapshots. `d` has not opened the map. */
async function besideVoters(cluster: VirtualCluster, options: object): Promise<string[]> {
  const voters = ["a", "b", "c"];
  await cluster.form([...voters, "d"], { ...options, maps: { snapshots: "data" } }, (node) => {
    if (node.name !== "d") invoices(node);
  });
  await cluster.sleep("12s");
  await invoices(cluster.node("a")).add("next", 5);
  await Promise.all(voters.map((name) => cluster.node(name).close()));
  await cluster.sleep("1s");
  return voters;
}

const invoices = (node: HearsayNode) => node.map<number>("invoices", { policy: "majority" });

test.for([{ seeds: ["a", "b", "c"] }, { discovery: "auto" }])(
  "a member that opens a map while its voters restart waits for their disks: %j",
  async (options) => {
    const cluster = newCluster();
    await cluster.run(async () => {
      const voters = await besideVoters(cluster, options);
      const late = invoices(cluster.node("d")).add("next", 1);
      await cluster.sleep("2s");
      await Promise.all(voters.map((name) => cluster.restart(name)));
      expect(await late).toBe(6);
    });
  },
);

test("a map whose last replica is gone for good names it, and starts after forceLeave", async () => {
  const cluster = newCluster();
  await cluster.run(async () => {
    await besideVoters(cluster, { discovery: "auto" });
    const node = cluster.node("d");
    const error: unknown = await invoices(node)
      .add("next", 1)
      .catch((reason: unknown) => reason);
    const keeper = /is on the disk of (\w)/u.exec(String(error))?.[1];
    expect(keeper).toBeDefined();
    await node.forceLeave(keeper!);
    expect(await invoices(node).add("next", 1)).toBe(6);
  });
});

test("after a crash of all nodes with external work, no job starts within their leases", async () => {
  const cluster = newCluster();
  const names = ["a", "b", "c"];
  const discovery = { name: "local", listsAll: true, isRegistry: true, find: () => names };
  const starts: number[] = [];
  await cluster.run(async () => {
    await cluster.form(names, { discovery, externalWork: true }, (node) => {
      const job = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
        starts.push(cluster.now());
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      };
      node.single("mail", job, { policy: "majority" });
    });
    await cluster.until(() => starts.length === 1);
    const crashedAt = cluster.now();
    await Promise.all(names.map((name) => cluster.kill(name)));
    await Promise.all(names.map((name) => cluster.restart(name)));
    await cluster.until(() => starts.length === 2, { within: "6s" });
    expect(starts[1]! - crashedAt).toBeGreaterThanOrEqual(5000);
  });
});

test("a tick does not repeat after deployments if its ring is opened on first use", async () => {
  const cluster = newCluster();
  const app = new VirtualDeployment(cluster, (node) => node.ready());
  const deliver = (id: string) => app.nodes[0]!.ring("webhooks").once(id, { ttlMs: 3_600_000 });
  await cluster.run(async () => {
    await app.scale(3);
    expect(await deliver("first")).toBe(true);
    await app.roll();
    await app.roll();
    expect([await deliver("first"), await deliver("second")]).toEqual([false, true]);
  });
});

test.for([0, -1])(
  "the first lock after a deployment does not wait for stale DNS: instance %i",
  async (i) => {
    const cluster = newCluster();
    const options = { discovery: "stale", reportsExits: false } as const;
    const app = new VirtualDeployment(cluster, (node) => node.ready(), options);
    await cluster.run(async () => {
      await app.scale(3);
      await cluster.sleep("40s");
      await app.roll();
      const lock = app.nodes.at(i)!.lock("x", () => true, { policy: "majority", timeoutMs: 7000 });
      expect(await lock).toBe(true);
    });
  },
);

test.for([0, 3000, 12_000])(
  "a member that opens a map while its last leader closes, and is then blocked for %i ms, counts on",
  async (blockedMs) => {
    for (const offsetMs of [-12, -4, 4, 12, 20]) {
      const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 5 } });
      await cluster.run(async () => {
        await cluster.form(["a", "b"], { discovery: "auto", maps: { snapshots: "data" } });
        await invoices(cluster.node("a")).add("next", 5);
        await cluster.sleep("12s");
        const restart = async (): Promise<void> => {
          await cluster.sleep(100);
          await cluster.node("a").close();
          await cluster.sleep("15s");
          await cluster.restart("a");
          invoices(cluster.node("a"));
        };
        const count = async (): Promise<number> => {
          await cluster.sleep(100 + offsetMs);
          const next = invoices(cluster.node("b")).add("next", 1, { timeoutMs: 60_000 });
          if (blockedMs > 0) cluster.pause("b", blockedMs);
          return next;
        };
        const [next] = await Promise.all([count(), restart()]);
        expect({ offsetMs, next }).toEqual({ offsetMs, next: 6 });
      });
      await cluster.close();
    }
  },
);
