/** Windows that hits beyond the limit make longer, for all instances together: in the simulator. */
import { expect, test } from "vitest";
import { VirtualCluster } from "hearsay/sim";
import { virtualProgram } from "../test/cluster.ts";
import { LONGEST_MS } from "./hit-window.ts";
import { SharedHits } from "./shared-hits.ts";

const LIMIT = 3;
const WINDOW_MS = 10_000;

interface Setting {
  readonly cluster: VirtualCluster;
  readonly instances: readonly SharedHits[];
  /** Counts a hit at an instance. */
  hit(instance: number, key?: string): Promise<{ total: number; leftMs: number }>;
}

async function withInstances(
  type: "renew" | "double",
  program: (setting: Setting) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 1 } });
  const instances: SharedHits[] = [];
  await cluster.run(async () => {
    await cluster.form(["a", "b", "c", "d"], {}, (node, platform) => {
      instances.push(new SharedHits(virtualProgram(node, platform), "api"));
    });
    await cluster.sleep("5s");
    const hit = async (instance: number, key = "client") => {
      const hits = instances[instance % 4]?.add(key, WINDOW_MS, { type, limit: LIMIT });
      return (await hits) ?? { total: 0, leftMs: 0 };
    };
    await program({ cluster, instances, hit });
  });
}

/** Within the time that messages take. */
function expectAbout(actual: number, expected: number): void {
  expect(actual).toBeGreaterThan(expected - 20);
  expect(actual).toBeLessThanOrEqual(expected);
}

test("each hit beyond the limit begins the window again, whichever instance it reaches", async () => {
  await withInstances("renew", async ({ cluster, instances, hit }) => {
    for (let i = 0; i < LIMIT; i++) expect((await hit(i)).total).toBe(i + 1);
    // The fourth hit comes in the first window, the others after its end.
    for (let i = LIMIT; i < 12; i++) {
      await cluster.sleep(8000);
      const { total, leftMs } = await hit(i);
      expect(total).toBe(i + 1);
      expectAbout(leftMs, WINDOW_MS);
    }
    await cluster.sleep(5000);
    for (const one of instances) {
      const hits = await one.get("client");
      expect(hits?.total).toBe(12);
      expectAbout(hits?.leftMs ?? 0, 5000);
    }
    await cluster.sleep(5100);
    for (let i = 0; i < LIMIT; i++) expect((await hit(i)).total).toBe(i + 1);
  });
});

test("each further hit doubles the window, up to a largest value", async () => {
  await withInstances("double", async ({ cluster, hit }) => {
    for (let i = 0; i < LIMIT; i++) await hit(i);
    for (const factor of [1, 2, 4, 8, 16]) {
      expectAbout((await hit(factor)).leftMs, factor * WINDOW_MS);
      await cluster.sleep(9000);
    }
    await cluster.sleep(140_000);
    const { total, leftMs } = await hit(1);
    expect(total).toBe(LIMIT + 6);
    expectAbout(leftMs, 32 * WINDOW_MS);
    let longest = 0;
    for (let i = 0; i < 60; i++) longest = (await hit(i)).leftMs;
    expect(longest).toBe(LONGEST_MS);
  });
});

test("a window that has grown outlasts the instances that count it", async () => {
  await withInstances("double", async ({ cluster, instances, hit }) => {
    const keys = Array.from({ length: 12 }, (_, i) => `client ${i}`);
    for (const key of keys) for (let i = 0; i < LIMIT + 3; i++) await hit(i, key);
    await cluster.sleep(15_000);
    await instances[3]?.close();
    await cluster.sleep(5000);
    for (const key of keys) {
      const hits = await instances[0]?.get(key);
      expect(hits?.total).toBe(LIMIT + 3);
      expectAbout((hits?.leftMs ?? 0) / 100, (4 * WINDOW_MS - 20_000) / 100);
      expect((await hit(1, key)).total).toBe(LIMIT + 4);
    }
  });
});
