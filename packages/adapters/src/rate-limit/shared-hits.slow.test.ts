/** How much more than a limit instances let through together, whatever happens to them: in the simulator, with one client. */
import { expect, test } from "vitest";
import type { HearsayError } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import type { NetworkOptions } from "hearsay/sim";
import { sized } from "../../../../scripts/gate.mjs";
import { virtualProgram } from "../test/cluster.ts";
import { countingInstances } from "./counting-instances.ts";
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

/** A client asks the live instances in turn, 400 times a second. Returns how many of its requests they let through. */
async function passed(instances: Instances, cluster: VirtualCluster, seconds: number) {
  let count = 0;
  const ask = async (hits: SharedHits | undefined): Promise<void> => {
    const answer = await hits?.add("client", WINDOW_MS);
    if (answer !== undefined && answer.total <= LIMIT) count++;
  };
  for (let i = 0; i < 400 * seconds; i++) {
    const live = cluster.nodes;
    void ask(instances.get(live[i % live.length]?.name ?? ""));
    if (i % 2 === 1) await cluster.sleep(5);
  }
  await cluster.sleep("3s");
  return count;
}

test.each([
  [4, { latencyMs: 0.5 }],
  [sized(8, 20), { latencyMs: [0.5, 200] as const }],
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

test("hits at all instances at once get their numbers in one round trip, also beyond a limit", async () => {
  await withInstances(4, { latencyMs: 100 }, async (instances, cluster) => {
    const all = [...instances.values()];
    for (const last of [4, 8, 12]) {
      const before = cluster.now();
      const hits = await Promise.all(all.map((one) => one.add("client", WINDOW_MS)));
      const totals = hits.map(({ total }) => total).toSorted((a, b) => a - b);
      expect(totals).toEqual([last - 3, last - 2, last - 1, last]);
      // The first request to a member also waits for the reply to a greeting.
      expect(cluster.now() - before).toBeLessThan(last === 4 ? 410 : 210);
    }
  });
});

test("clients get their limit and hardly more, whichever instance dies, stands still or comes back", async () => {
  await withInstances(3, { latencyMs: 1 }, async (instances, cluster) => {
    const limit = 500;
    const clients = Array.from({ length: sized(6, 20) }, (_, i) => ({
      key: `client ${i}`,
      passed: 0,
    }));
    const live = new Set(instances.keys());
    const askFor = async (seconds: number): Promise<void> => {
      for (let i = 0; i < 20 * seconds; i++) {
        const hits = instances.get([...live][i % live.size]!)!;
        for (const client of clients) {
          void hits.add(client.key, 600_000).then(({ total }) => {
            if (total <= limit) client.passed++;
          });
        }
        await cluster.sleep(50);
      }
    };
    await askFor(4);
    live.delete("web-0");
    await cluster.kill("web-0");
    await askFor(4);
    live.delete("web-1");
    cluster.pause("web-1", "12s");
    await askFor(12);
    live.add("web-1");
    await askFor(4);
    await cluster.restart("web-0");
    live.add("web-0");
    await askFor(12);
    await cluster.sleep("3s");
    for (const client of clients) {
      expect(client.passed).toBeGreaterThanOrEqual(limit);
      expect(client.passed).toBeLessThanOrEqual(1.02 * limit);
    }
  });
});

/** The two that count "client", and then the others. */
function inLine(instances: Instances): [string, string, string, string] {
  const counting = countingInstances("client", [...instances.keys()]);
  const others = [...instances.keys()].filter((name) => !counting.includes(name));
  return [...counting, ...others] as [string, string, string, string];
}

async function hit(instances: Instances, name: string, times = 1): Promise<number | undefined> {
  let total: number | undefined;
  for (let i = 0; i < times; i++) {
    total = (await instances.get(name)?.add("client", WINDOW_MS))?.total;
  }
  return total;
}

test("only the first request waits for an instance that stands still, and that one catches up", async () => {
  await withInstances(4, { latencyMs: 1 }, async (instances, cluster) => {
    const [first, , asker, other] = inLine(instances);
    await hit(instances, asker, 5);
    cluster.pause(first, "3s");
    const before = cluster.now();
    expect(await hit(instances, asker, 10)).toBe(15);
    expect(cluster.now() - before).toBeLessThan(1100);
    await cluster.sleep("3s");
    expect(await hit(instances, first)).toBe(16);
    expect(await hit(instances, other)).toBe(17);
  });
});

test("if both that count stand still, a request waits two seconds, and there is one trouble", async () => {
  await withInstances(4, { latencyMs: 1 }, async (instances, cluster) => {
    const [first, second, asker] = inLine(instances);
    const codes: unknown[] = [];
    cluster.node(asker).on("trouble", ({ error }) => void codes.push((error as HearsayError).code));
    for (const name of [first, second]) cluster.pause(name, "3s");
    const before = cluster.now();
    expect(await hit(instances, asker, 5)).toBe(5 * 4);
    expect(cluster.now() - before).toBeLessThan(2100);
    expect(codes).toEqual(["ERR_TIMEOUT"]);
    await cluster.sleep("3s");
    expect(await hit(instances, first)).toBe(6);
  });
});

test("the count outlasts both instances that count it", async () => {
  await withInstances(5, { latencyMs: 1 }, async (instances, cluster) => {
    const [first, second, asker, other] = inLine(instances);
    await hit(instances, first, 3);
    await hit(instances, asker, 5);
    await hit(instances, second, 2);
    await Promise.all([cluster.kill(first), cluster.kill(second)]);
    await cluster.sleep("15s");
    // Only the two had seen the last two hits.
    expect(await hit(instances, other)).toBe(9);
  });
});

test("each side of a cut counts alone; afterwards hits add up, and a reset holds on both", async () => {
  await withInstances(4, { latencyMs: 1 }, async (instances, cluster) => {
    const [a, b, c, d] = inLine(instances);
    const add = async (name: string, key: string) => {
      return (await instances.get(name)?.add(key, 600_000))?.total;
    };
    for (const name of [a, b, c, d]) for (const key of ["client", "reset"]) await add(name, key);
    cluster.partition([a, b], [c, d]);
    await cluster.sleep("40s");
    expect([await add(a, "client"), await add(d, "client"), await add(d, "reset")]).toEqual([
      5, 5, 5,
    ]);
    await instances.get(a)?.reset("reset");
    cluster.repair();
    await cluster.sleep("90s");
    expect([await add(c, "client"), await add(c, "reset")]).toEqual([7, 1]);
  });
});

test("an instance that stands still beyond the end of a window brings none of its hits back", async () => {
  await withInstances(4, { latencyMs: 1 }, async (instances, cluster) => {
    const [first, , asker] = inLine(instances);
    await hit(instances, asker, 20);
    await cluster.sleep(WINDOW_MS - 2000);
    cluster.pause(first, "4s");
    expect(await hit(instances, asker, 3)).toBe(23);
    await cluster.sleep(1500);
    expect(await hit(instances, asker, 2)).toBe(2);
    await cluster.sleep(2000);
    expect(await hit(instances, first)).toBe(3);
  });
});

test("clocks that differ by minutes change no count while the first instance answers", async () => {
  await withInstances(4, { latencyMs: 1 }, async (instances, cluster) => {
    const names = inLine(instances);
    for (const [i, name] of names.entries()) cluster.stepClock(name, [0, 3e5, -3e5, 3e4][i] ?? 0);
    for (let round = 0; round < 3; round++) {
      const totals: unknown[] = [];
      for (const name of [...names, ...names]) totals.push(await hit(instances, name));
      expect(totals).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
      if (round === 0) await cluster.sleep(WINDOW_MS);
      else await instances.get(names[2])?.reset("client");
    }
  });
});

test("no hit waits for a degraded instance, and the count stays exact through its recovery", async () => {
  await withInstances(3, { latencyMs: 1 }, async (instances, cluster) => {
    const names = [...instances.keys()];
    const counting = countingInstances("client", names);
    const caller = instances.get(names.find((name) => !counting.includes(name))!)!;
    const add = async (store = caller) => (await store.add("client", 10 * WINDOW_MS)).total;
    expect(await add()).toBe(1);
    cluster.stall(counting[0]!, "500ms", "1s");
    await cluster.sleep(90_100);
    const before = cluster.now();
    expect(await add()).toBe(2);
    expect(cluster.now() - before).toBeLessThan(50);
    cluster.calm();
    await cluster.sleep("3m");
    expect(cluster.nodes.flatMap((node) => node.degraded())).toEqual([]);
    expect(await add(instances.get(counting[0]!))).toBe(3);
  });
});

const CLIENTS = Array.from({ length: 60 }, (_, i) => `client ${i}`);

async function hitAll(hits: SharedHits): Promise<number[]> {
  const answers = await Promise.all(CLIENTS.map((key) => hits.add(key, WINDOW_MS)));
  return answers.map(({ total }) => total);
}

test.each([0, 1, 3, 6, 10])("counts survive when all but one close, %i ms apart", (gapMs) =>
  withInstances(6, { latencyMs: [1, 5] }, async (instances, cluster) => {
    const [last, ...others] = [...instances.keys()] as [string, string, ...string[]];
    await hitAll(instances.get(others[0])!);
    await cluster.sleep(100);
    const troubles: Error[] = [];
    for (const node of cluster.nodes) node.on("trouble", ({ error }) => void troubles.push(error));
    const close = (name: string, i: number) =>
      cluster.sleep(i * gapMs).then(() => cluster.node(name).close());
    await Promise.all(others.map(close));
    expect(await hitAll(instances.get(last)!)).toEqual(CLIENTS.map(() => 2));
    expect(troubles).toEqual([]);
  }),
);

test("a paused instance delays a close by a second more than the channel waits", () =>
  withInstances(3, { latencyMs: 1 }, async (instances, cluster) => {
    await hitAll(instances.get("web-0")!);
    cluster.node("web-0").on("trouble", () => {});
    cluster.pause("web-1", "20s");
    const before = cluster.now();
    await instances.get("web-0")!.close();
    expect(cluster.now() - before).toBeLessThan(6100);
    expect(await hitAll(instances.get("web-2")!)).toEqual(CLIENTS.map(() => 2));
  }));
