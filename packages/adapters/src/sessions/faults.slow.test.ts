/** Users log in and out while one instance is killed, others are paused, and the network is partitioned. */
import { VirtualCluster, VirtualDeployment } from "hearsay/sim";
import type { Program } from "hearsay/sim";
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { virtualProgram } from "../test/cluster.ts";
import { SESSION_OPTIONS, Sessions } from "./sessions.ts";

async function runFaults(seed: number, size: number, policy: "majority" | "all") {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: 1 } });
  /** The instances that get traffic, the oldest first. */
  const serving = new Map<string, Sessions>();
  /** The instances that have had their pause. */
  const paused = new Set<string>();
  const seen = { reads: 0, wrong: [] as string[], errors: [] as string[] };
  /** By id: whether it is logged in. A session whose last call has failed is left out. */
  const users = new Map<string, boolean>();
  const pick = <T>(items: Iterable<T>): T => {
    const all = [...items];
    return all[Math.floor(cluster.random() * all.length)]!;
  };
  const start: Program = async (node, platform) => {
    const store = new Sessions(virtualProgram(node, platform), SESSION_OPTIONS.resolve({ policy }));
    await store.ready();
    serving.set(node.name, store);
  };
  /** `undefined` if the call has failed. */
  const call = async <T>(work: (store: Sessions) => Promise<T>) => {
    const [name, store] = pick(serving);
    const wasPaused = paused.has(name);
    try {
      return { value: await work(store) };
    } catch (error) {
      // A pause of the caller itself is longer than the timeout of its call.
      const hasServed = serving.has(name) && paused.has(name) === wasPaused;
      if (hasServed) seen.errors.push(`${cluster.now()} ${name}: ${String(error)}`);
      return undefined;
    }
  };
  const check = async (id: string) => {
    const read = await call((store) => store.get(id));
    if (read === undefined || !users.has(id)) return;
    seen.reads++;
    if ((read.value !== null) !== users.get(id)) seen.wrong.push(`${cluster.now()} ${id}`);
  };
  let isFinished = false;
  let paceMs = 200;
  const browse = async (user: number) => {
    for (let i = 0; ; i++) {
      await cluster.sleep(paceMs * cluster.random());
      if (isFinished) return;
      const id = `${user} ${i}`;
      if (!(await call((store) => store.set(id, { user })))) continue;
      users.set(id, true);
      await check(id);
      if (i % 2 === 0) continue;
      users.delete(id);
      if (await call((store) => store.destroy(id))) users.set(id, false);
      await check(id);
    }
  };
  await cluster.run(async () => {
    await new VirtualDeployment(cluster, start).scale(size + 1);
    const browsing = [0, 1, 2].map(browse);
    await cluster.sleep("2s");
    const killed = pick(serving.keys());
    serving.delete(killed);
    await cluster.kill(killed);
    await cluster.sleep("2s");
    paceMs = 3000;
    for (const [name, store] of [...serving].slice(0, 3)) {
      serving.delete(name);
      paused.add(name);
      cluster.pause(name, "12s");
      await cluster.sleep("12s");
      serving.set(name, store);
      await cluster.sleep("3s");
    }
    const lone = pick(serving.keys());
    const errors = seen.errors.length;
    cluster.partition(
      [lone],
      [...serving.keys()].filter((name) => name !== lone),
    );
    await cluster.sleep("30s");
    cluster.repair();
    await cluster.sleep("20s");
    isFinished = true;
    await Promise.all(browsing);
    seen.errors = seen.errors.filter((error, i) => i < errors || !error.includes(`${lone}:`));
    await Promise.all([...users.keys()].map(check));
  });
  return seen;
}

test.each(seeds(1, 10))("no session is lost or comes back, seed %i", async (seed) => {
  const { reads, wrong, errors } = await runFaults(seed, seed % 2 ? 3 : 8, "majority");
  expect({ wrong, errors }).toEqual({ wrong: [], errors: [] });
  expect(reads).toBeGreaterThan(100);
});

test("the same check finds wrong answers without a policy", async () => {
  expect((await runFaults(1, 3, "all")).wrong).not.toEqual([]);
});
