/**
 * The complete graph, without its edges. All nodes share one list of peers, so a node costs the
 * same memory and a sample costs the same time in a graph of any size.
 * @module
 */
import type { PeerId, PeerSampler, Rng } from "../../../hearsay/src/core/kernel/index.ts";

export class CompleteGraph {
  readonly #ids: readonly PeerId[];
  readonly #indexes: ReadonlyMap<PeerId, number>;

  /** @param ids the peer of each node */
  constructor(ids: readonly PeerId[]) {
    this.#ids = ids;
    this.#indexes = new Map(ids.map((peer, index) => [peer, index]));
  }

  /**
   * Returns a read-only array of all other nodes, which computes its elements. A lazy getter would
   * not avoid the copy, because programs spread the context that has this array.
   */
  neighboursOf(self: number): readonly PeerId[] {
    const length = this.#ids.length - 1;
    const last = String(length);
    const get = (ids: readonly PeerId[], key: string | symbol): unknown => {
      if (key === "length") return length;
      const isIndex = typeof key === "string" && key !== "" && Number.isInteger(Number(key));
      return isIndex ? ids[skipping(self, Number(key))] : Reflect.get(ids, key);
    };
    return new Proxy(this.#ids, {
      get,
      has: (ids, key) => key !== last && key in ids,
      ownKeys: (ids) => Reflect.ownKeys(ids).filter((key) => key !== last),
      getOwnPropertyDescriptor: (ids, key) => {
        const own = key === last ? undefined : Reflect.getOwnPropertyDescriptor(ids, key);
        return own && { ...own, value: get(ids, key) };
      },
      defineProperty: () => false,
      deleteProperty: () => false,
    });
  }

  /** Returns a sampler that draws the same peers as a `NeighbourSampler` over all other nodes. */
  samplerOf(self: number): PeerSampler {
    return {
      size: this.#ids.length - 1,
      sample: (count, except, rng) => this.#sample(self, count, except, rng),
    };
  }

  /** A partial Fisher-Yates shuffle that stores only the positions that it has changed. */
  #sample(self: number, count: number, except: PeerId, rng: Rng): PeerId[] {
    const excepted = this.#indexes.get(except) ?? self;
    const low = Math.min(self, excepted);
    const high = excepted === self ? Infinity : Math.max(self, excepted);
    const size = this.#ids.length - (excepted === self ? 1 : 2);
    const moved = new Map<number, number>();
    const chosen: PeerId[] = [];
    for (let at = 0; at < Math.min(count, size); at++) {
      const drawn = at + rng.below(size - at);
      chosen.push(this.#ids[skipping(high, skipping(low, moved.get(drawn) ?? drawn))] as PeerId);
      moved.set(drawn, moved.get(at) ?? at);
    }
    return chosen;
  }
}

/** Converts a position in a list that lacks one index to the position in the whole list. */
function skipping(omitted: number, position: number): number {
  return position < omitted ? position : position + 1;
}
