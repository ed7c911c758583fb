// A partitioned key-value store in the style of Dynamo. Every node runs `openStore`.
import { crc32 } from "node:zlib";
import type { HearsayNode, ListedOwner, TenantContext } from "hearsay";
import { AntiEntropy, KeyedStore, keyedStores, type Entry } from "hearsay/anti-entropy";
import { text } from "hearsay/codec";

const [REPLICAS, QUORUM] = [3, 2];
const RANGES = Array.from({ length: 16 }, (_, i) => `range-${i}`);
const rangeOf = (key: string) => RANGES[crc32(key) % RANGES.length];

const make = keyedStores({ value: text, strategy: "merkle" });
export const tenants = (context: TenantContext) => [new AntiEntropy({ ...context, make })];

export type Store = Awaited<ReturnType<typeof openStore>>;

export async function openStore(node: HearsayNode<unknown, ReturnType<typeof tenants>>) {
  const ring = node.ring("store", { preferenceLists: true });
  await ring.ready();
  const stores = node.tenant("antiEntropy");
  const hints = stores.open("hints", { replicas: [] });
  const lists = new Map<string, ListedOwner[]>();
  const listOf = (key: string) => lists.get(rangeOf(key)) ?? [];
  const storeOf = (key: string) => stores.store(rangeOf(key)) ?? hints;

  // Open the ranges that this node replicates. The entries of a range that it loses become hints.
  function placeRanges() {
    for (const range of RANGES) {
      const list = ring.owners(range, REPLICAS, { keepFailed: true, spreadZones: true });
      const replicas = list.map(({ name }) => name);
      lists.set(range, list);
      if (replicas.includes(node.name)) stores.open(range, { replicas });
      else {
        for (const entry of stores.store(range)?.versions() ?? []) hints.apply(entry);
        stores.close(range);
      }
    }
  }
  placeRanges();
  ring.watch(({ hasOwners }) => hasOwners && placeRanges());

  // Call each replica of a key, or the stand-in of a failed replica.
  const ask = <T>(handler: string, key: string, value: unknown) =>
    listOf(key)
      .flatMap(({ name, isLive, standIn }) => (isLive ? name : (standIn ?? [])))
      .map((name) => node.requestTo<T>(name, handler, value, { timeoutMs: 2000 }));

  node.handle("get", (key: string) => storeOf(key).entry(key) ?? null);
  node.handle("put", (entry: Entry<string>) => {
    storeOf(entry.key).apply(entry);
    return { name: node.name, isReplica: storeOf(entry.key) !== hints };
  });

  // A node that is no replica keeps an entry as a hint until every replica has confirmed the entry.
  function replicate(entry: Entry<string>) {
    const calls = ask<{ name: string; isReplica: boolean }>("put", entry.key, entry);
    void Promise.allSettled(calls).then((all) => {
      const confirmed = all.filter((one) => one.status === "fulfilled" && one.value.isReplica);
      if (confirmed.length === REPLICAS) hints.discard(entry);
    });
    return calls;
  }
  const isDeliverable = ({ key }: Entry<string>) => listOf(key).every(({ isLive }) => isLive);
  setInterval(() => hints.versions().filter(isDeliverable).forEach(replicate), 1000).unref();

  const keys = () => RANGES.reduce((sum, range) => sum + (stores.store(range)?.size ?? 0), 0);
  return {
    ring,
    listOf,
    storeOf,
    hints,
    load: node.aggregate("keys", keys),
    put: async (key: string, value: string) => quorum(replicate(storeOf(key).set(key, value))),
    get: async (key: string) =>
      KeyedStore.newest(await quorum(ask<Entry<string> | null>("get", key, key)))?.value,
  };
}

// Resolves with the first answers that form a quorum.
function quorum<T>(calls: Promise<T>[]) {
  const { promise, resolve, reject } = Promise.withResolvers<T[]>();
  const answers: T[] = [];
  const counted = calls.map(async (call) => {
    if (answers.push(await call) === QUORUM) resolve([...answers]);
  });
  void Promise.allSettled(counted).then(() => reject(new Error("no quorum")));
  return promise;
}
