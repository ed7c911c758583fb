import { expect, test } from "vitest";
import { Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { HostedStores } from "./hosted-stores.ts";
import { SharedStores, StoreGroup } from "./shared-stores.ts";

const NOW = 0 as Instant;

function scene() {
  const versions = new Map<string, number>();
  const replicas = new Map<string, PeerId[]>();
  const read: string[] = [];
  const stores = new HostedStores(({ store }) => {
    const summary = {
      fingerprint: () => (read.push(store), { high: versions.get(store) ?? 0, low: 0 }),
      isDue: () => (versions.get(store) ?? 0) % 3 === 1,
    };
    return { store: {}, comparison: { summary } } as never;
  }, 100);
  const shared = new SharedStores(stores, { of: (store) => replicas.get(store) ?? [] });
  const open = (store: string, peers: number[]): void => {
    stores.open({ store, kind: "", options: undefined });
    replicas.set(store, peers as PeerId[]);
    stores.markUsed(store);
  };
  return { versions, replicas, read, stores, shared, open };
}

test("a write to one store neither reads nor lists the other stores again", () => {
  const { versions, read, stores, shared, open } = scene();
  for (const store of ["a", "b", "c"]) open(store, [1]);
  shared.refresh(NOW);
  const { rows, high } = shared.with(1 as PeerId);
  versions.set("b", 1);
  stores.markUsed("b");
  shared.refresh(NOW);
  expect(read).toEqual(["a", "b", "c", "b"]);
  expect(shared.with(1 as PeerId).rows).toBe(rows);
  expect(shared.with(1 as PeerId).high).not.toBe(high);
});

test("the sums follow writes, new replicas, and stores that open and close", () => {
  const { versions, replicas, stores, shared, open } = scene();
  const rng = new Sfc32(1);
  for (let step = 0; step < 1000; step++) {
    const [store, action] = [`s${rng.below(8)}`, rng.below(8)];
    if (action === 0) stores.close(store);
    else if (action === 1) open(store, [rng.below(2), 2 + rng.below(2)]);
    else versions.set(store, step);
    stores.markUsed(store);
    shared.refresh(NOW);
    const peer = rng.below(4) as PeerId;
    const rows = [...stores.all].filter(({ spec }) => replicas.get(spec.store)?.includes(peer));
    expect(shared.with(peer)).toEqual(new StoreGroup(rows));
  }
});
