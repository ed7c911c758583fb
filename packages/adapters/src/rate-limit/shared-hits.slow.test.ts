/** How much more than a limit instances let through together, whatever happens to them: in the simulator, with one client. */
import { expect, test } from "vitest";
import { VirtualCluster } from "hearsay/sim";
import type { NetworkOptions } from "hearsay/sim";
import { virtualProgram } from "../test/cluster.ts";
import { SharedHits } from "./shared-hits.ts";

const LIMIT = 100;
const WINDOW_MS = 60_000;

/** Instances by name. A restarted one has a new store. */
type Instances = ReadonlyMap<string, SharedHits>;

async function withInstances<T>(
  count: number,
  network: NetworkOptions,
  program: (instances: Instances, cluster: VirtualCluster) => Promise<T>,
): Promise<T> {
  const cluster = new VirtualCluster({ seed: 1, network });
  const instances = new Map<string, SharedHits>();
  const names = Array.from({ length: count }, (_, i) => `web-${i}`);
  return cluster.run(async () => {
    await cluster.form(names, {}, (node, platform) => {
      instances.set(node.name, new SharedHits(virtualProgram(node, platform), "api"));
    });
    await cluster.sleep("20s");
    return program(instances, cluster);
  });
}

/** A client asks the living instances in turn, 400 times a second. Returns how many of its requests they let through. */
async function passed(instances: Instances, cluster: VirtualCluster, seconds: number) {
  let count = 0;
  const ask = async (hits: SharedHits | undefined): Promise<void> => {
    const answer = await hits?.add("client", WINDOW_MS);
    if (answer !== undefined && answer.total <= LIMIT) count++;
  };
  for (let i = 0; i < 400 * seconds; i++) {
    const living = cluster.nodes;
    void ask(instances.get(living[i % living.length]?.name ?? ""));
    if (i % 2 === 1) await cluster.sleep(5);
  }
  await cluster.sleep("3s");
  return count;
}

test.each([
  [4, { latencyMs: 0.5 }],
  [20, { latencyMs: [0.5, 200] as const }],
])("%i instances let through what the limit says, with %o", async (count, network) => {
  expect(await withInstances(count, network, (...all) => passed(...all, 2))).toBe(LIMIT);
});

test("instances that get no answers in time let through three times the limit at most", async () => {
  const through = await withInstances(10, { latencyMs: [600, 1500] }, (...all) =>
    passed(...all, 2),
  );
  expect(through).toBeGreaterThanOrEqual(LIMIT);
  expect(through).toBeLessThanOrEqual(3 * LIMIT);
});

test("a client beyond the limit is refused without waiting for others, and the count goes on", async () => {
  const network = { latencyMs: 100 };
  await withInstances(4, network, async (instances, cluster) => {
    const all = [...instances.values()];
    const ask = () => Promise.all(all.map((hits) => hits.add("client", WINDOW_MS, { limit: 4 })));
    expect((await ask()).map(({ total }) => total).toSorted()).toEqual([1, 2, 3, 4]);
    for (const { total } of await ask()) expect(total).toBeGreaterThan(4);
    const before = cluster.now();
    for (const { total } of await ask()) expect(total).toBeGreaterThan(4);
    expect(cluster.now()).toBe(before);
    await cluster.sleep("1s");
    expect((await all[0]?.get("client"))?.total).toBe(12);
  });
});

test("20 clients get their limit and hardly more, whichever instance dies, stands still or comes back", async () => {
  await withInstances(3, { latencyMs: 1 }, async (instances, cluster) => {
    const limit = 500;
    const clients = Array.from({ length: 20 }, (_, i) => ({ key: `client ${i}`, passed: 0 }));
    const living = new Set(instances.keys());
    const askFor = async (seconds: number): Promise<void> => {
      for (let i = 0; i < 20 * seconds; i++) {
        const hits = instances.get([...living][i % living.size]!)!;
        for (const client of clients) {
          void hits.add(client.key, 600_000).then(({ total }) => {
            if (total <= limit) client.passed++;
          });
        }
        await cluster.sleep(50);
      }
    };
    await askFor(4);
    living.delete("web-0");
    await cluster.kill("web-0");
    await askFor(4);
    living.delete("web-1");
    cluster.pause("web-1", "12s");
    await askFor(12);
    living.add("web-1");
    await askFor(4);
    await cluster.restart("web-0");
    living.add("web-0");
    await askFor(12);
    await cluster.sleep("3s");
    for (const client of clients) {
      expect(client.passed).toBeGreaterThanOrEqual(limit);
      expect(client.passed).toBeLessThanOrEqual(1.02 * limit);
    }
  });
});
