/**
 * A crowd of replicas. Each node hosts one keyed store, and in every round compares it with the
 * store of a random peer. A node in `away` takes part in no exchanges.
 *
 *     node   sampler ─▶ AntiEntropy ─▶ store "db"
 *
 * @module
 */
import { text } from "hearsay/codec";
import { AntiEntropy, KeyedComparison, KeyedStore } from "hearsay/anti-entropy";
import type {
  AntiEntropyCommand,
  KeyedComparisonOptions,
  KeyedMutation,
  KeyedStoreOptions,
} from "hearsay/anti-entropy";
import type { PeerId, PeerSampler, Rng } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";
import type { CrowdNetworkOptions } from "hearsay/sim";
import type { Places } from "../crowd/places.ts";

export const STORE = "db";
/**
 * The maximum size, in bytes, of one message between the replicas of an experiment. A crowd has no
 * streams, so the limit is just below the maximum size of a UDP datagram.
 */
const MAX_BYTES = 65_000;

export interface ReplicasOptions {
  readonly n: number;
  readonly seed: number;
  readonly cycleMs: number;
  readonly newsFanout: number;
  readonly newsHops: number;
  readonly network?: CrowdNetworkOptions;
  readonly comparison: KeyedComparisonOptions;
  readonly store?: Partial<KeyedStoreOptions<string>>;
  /** @default all nodes are equally close to each other */
  readonly places?: Places | undefined;
}

export class Replicas {
  readonly crowd: Crowd;
  readonly away = new Set<PeerId>();
  #id = 0;

  constructor(options: ReplicasOptions) {
    const { n, seed, cycleMs, newsFanout, newsHops, network, comparison, store, places } = options;
    const config = {
      intervalMs: cycleMs,
      newsFanout,
      newsHops,
      packetBytes: MAX_BYTES,
      maxWordsBytes: MAX_BYTES,
    };
    this.crowd = new Crowd({
      seed,
      size: n,
      ...network,
      ...(places !== undefined && { onMessage: (from, to) => places.count(from, to) }),
      tenants: ({ self, name, peers, oracle }) => {
        const isAlive = (peer: PeerId): boolean => this.crowd.isAlive(peer);
        const sampler = this.#present(self, places?.samplerOf(self, isAlive) ?? oracle);
        const drawSites = (count: number, rng: Rng): string[] =>
          oracle.sample(count, self, rng).map((peer) => peers.nameOf(peer));
        const make = () => {
          const keyed = new KeyedStore<string>({
            origin: name,
            value: text(65_536),
            drawSites,
            ...store,
          });
          return { store: keyed, comparison: new KeyedComparison(keyed, comparison) };
        };
        return [new AntiEntropy({ peers, sampler, make, epoch: 1, config })];
      },
    });
  }

  /**
   * Opens the store on every node. A crowd that runs in synchronous rounds needs one initial round
   * before that.
   */
  open(inRounds: boolean): void {
    if (inRounds) this.crowd.round(0);
    for (const node of this.crowd.live) {
      this.#command(node, { type: "open", id: ++this.#id, store: STORE, kind: "" });
    }
  }

  mutate(node: number, mutation: KeyedMutation<string>): void {
    const wallMs = 1000 + this.crowd.now;
    const id = ++this.#id;
    this.#command(node as PeerId, { type: "mutate", id, store: STORE, mutation, wallMs });
  }

  store(node: number): KeyedStore<string> {
    const machine = this.crowd.tenant(node as PeerId, 0) as AntiEntropy;
    return machine.store(STORE) as unknown as KeyedStore<string>;
  }

  /**
   * Counts the nodes that have this key, or only those that have it with `value`, if `value` is
   * given.
   */
  having(key: string, value?: string): number {
    return this.crowd.live.filter((node) => {
      const known = this.store(node).get(key);
      return value === undefined ? known !== undefined : known === value;
    }).length;
  }

  #command(node: PeerId, command: AntiEntropyCommand): void {
    this.crowd.command(node, "antiEntropy", command);
  }

  #present(self: PeerId, oracle: PeerSampler): PeerSampler {
    return {
      get size() {
        return oracle.size;
      },
      sample: (count, except, rng) => {
        if (this.away.has(self)) return [];
        const drawn = oracle.sample(count + this.away.size, except, rng);
        return drawn.filter((peer) => !this.away.has(peer)).slice(0, count);
      },
    };
  }
}
