/** A crowd whose nodes run anti-entropy with keyed stores. */
import { AntiEntropy, keyedStores } from "../../../../../hearsay/src/entry/anti-entropy.ts";
import type {
  AntiEntropyConfig,
  KeyedStore,
} from "../../../../../hearsay/src/entry/anti-entropy.ts";
import { text } from "../../../../../hearsay/src/entry/codec.ts";
import type { PeerId } from "../../../../../hearsay/src/entry/kernel.ts";
import { Crowd } from "../../../crowd/crowd.ts";

export type Stores = AntiEntropy<KeyedStore<string>>;

export const NO_RUMORS = { newsFanout: 0 };

export function crowdOf(size: number, config: Partial<AntiEntropyConfig> = {}, seed = 1) {
  const nodes: Stores[] = [];
  const receivers = new Set<PeerId>();
  const make = keyedStores({ value: text(2000), strategy: "merkle", limits: { maxEntries: 5000 } });
  const crowd: Crowd = new Crowd({
    seed,
    size,
    latencyMs: 5,
    onMessage: (_from, to) => receivers.add(to),
    tenants: ({ self, name, peers, oracle }) => [
      (nodes[self] = new AntiEntropy({ name, peers, sampler: oracle, epoch: 0, make, config })),
    ],
  });
  const node = (i: number) => nodes[i] as Stores;
  const open = (store: string, among: number[]) => {
    const replicas = among.map((i) => crowd.peers.nameOf(i as PeerId));
    return among.map((i) => node(i).open(store, { replicas })) as [
      KeyedStore<string>,
      KeyedStore<string>,
      KeyedStore<string>,
    ];
  };
  return { crowd, node, open, receivers };
}
