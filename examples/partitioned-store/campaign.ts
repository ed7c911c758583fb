// Runs the store through crashes and partitions: no write may be lost, and replicas must converge.
import assert from "node:assert/strict";
import { runCampaign, type Trial } from "hearsay/sim";
import { openStore, tenants, type Store } from "./store.ts";

function trial(): Trial<unknown, ReturnType<typeof tenants>> {
  const stores = new Map<string, Store>();
  const startedAt = new Map<string, number>();
  const writes: { key: string; at: number; confirmers: string[] }[] = [];
  let [count, isOver] = [0, false];
  return {
    globals: true,
    options: (name) => ({ tenants, tags: { zone: `zone-${Number(name.slice(1)) % 3}` } }),
    async program(node) {
      stores.delete(node.name);
      startedAt.set(node.name, count);
      const store = await openStore(node);
      stores.set(node.name, store);
      setInterval(async () => {
        const [at, key] = [count, `key-${count++}`];
        const answers = isOver ? [] : await store.put(key, key).catch(() => []);
        if (answers.length > 0) writes.push({ key, at, confirmers: answers.map((a) => a.name) });
      }, 1000);
    },
    async check(cluster) {
      await cluster.until(() => writes.length > 0);
      isOver = true;
      const isSettled = ({ ring, hints }: Store) => ring.members.length === 5 && hints.size === 0;
      await cluster.until(() => [...stores.values()].filter(isSettled).length === 5);
      await cluster.sleep("10s");
      const [store] = stores.values();
      for (const { key, at, confirmers } of writes) {
        const replicas = store.listOf(key).map(({ name }) => name);
        const copies = replicas.filter((name) => stores.get(name)?.storeOf(key).get(key) === key);
        // The data is in memory, so a write can die with both confirmers, or with all replicas.
        const hasCrashed = (name: string) => (startedAt.get(name) ?? 0) > at;
        const mayBeLost = confirmers.every(hasCrashed) || replicas.every(hasCrashed);
        if (mayBeLost && copies.length === 0) continue;
        assert(copies.length === 3, `${key} is on ${copies.length} of the replicas ${replicas}`);
        assert.equal(await store.get(key), key);
      }
    },
  };
}

export const campaign = () =>
  runCampaign(trial, { seeds: 20, nodes: [5, 5], faults: ["partition", "crash", "restart"] });
if (import.meta.main) await campaign().then(() => console.log("20 trials have lost no write"));
