/**
 * The regular comparison with listed replicas: one fingerprint stands for all stores that two nodes share.
 *
 *     one sum ──▶                                the same: over
 *     ◀── a sum for each bucket of names
 *     comparisons of the stores in the buckets that differ ──▶
 *
 * So stores without changes cost one small packet a round together. Most summaries stay within the zone: a comparison would carry
 * changes across that are on their way already.
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import type { PeerId, Peers, Rng } from "../kernel/index.ts";
import { BusyStores } from "./busy-stores.ts";
import type { SavedBusyStores } from "./busy-stores.ts";
import type { AntiEntropyConfig } from "./config.ts";
import { HASHER } from "./fingerprint.ts";
import type { HostedStores, StoreRow } from "./hosted-stores.ts";
import type { ListedReplicas } from "./listed-replicas.ts";
import type { InputContext } from "./input-context.ts";
import type { ThrottledSender } from "./throttled-sender.ts";
import type { StoreTurn } from "./store.ts";
import { ENVELOPE_BYTES } from "./wire.ts";
import type { Change, Summary } from "./messages.ts";

export interface SummariesParts {
  readonly config: AntiEntropyConfig;
  readonly peers: Peers;
  readonly replicas: ListedReplicas;
  readonly stores: HostedStores;
  readonly throttled: ThrottledSender;
  /** Whether a store still looks for its contents. It then chooses its partners itself. */
  isSearching(store: string): boolean;
  turn(store: string, context: InputContext): StoreTurn;
  compare(rows: readonly StoreRow[], peer: PeerId, context: InputContext): void;
}

export interface SavedSummaries {
  readonly covered: readonly string[];
  readonly busy: SavedBusyStores;
}

/**
 * Summaries that a node sends in one round. If its stores have more groups of replicas, these take
 * turns. It bounds the traffic of an idle node.
 */
const MAX_SUMMARIES = 4;
/** Buckets of names in a summary. 1,024 stores need 96. */
const MAX_BUCKETS = 256;
/** Bytes of a sum: two lanes. */
const SUM_BYTES = 10;
/** Bytes of a summary beside its sums and its envelope. The wall clock and headers, rounded up. */
const HEAD_BYTES = 16;
/** The first message about a store take as many bytes as so many sums. That is about 90 bytes. */
const SUMS_PER_COMPARISON = 9;

export class Summaries {
  readonly #parts: SummariesParts;
  /** The stores that have had their turn. */
  readonly #covered = new Set<string>();
  readonly #busy = new BusyStores();

  constructor(parts: SummariesParts) {
    this.#parts = parts;
  }

  round(context: InputContext): void {
    const { replicas, stores, isSearching } = this.#parts;
    const busy = this.#busy;
    busy.nextRound();
    let sent = 0;
    for (const store of stores.names) {
      if (this.#covered.has(store) || replicas.of(store).length === 0 || isSearching(store))
        continue;
      if (busy.has(store) && !busy.isDue(store)) continue;
      if (sent++ === MAX_SUMMARIES) return;
      const peer = this.#partnerOf(store, context.rng);
      const shared = this.#sharedWith(peer);
      for (const { spec } of shared) this.#covered.add(spec.store);
      this.#send(this.#sumsOf(shared, 1), peer, context);
      const due = shared.filter(({ spec, comparison }) => {
        return comparison.summary?.isDue() !== false || busy.isDue(spec.store);
      });
      const chosen = this.#some(due, context.rng);
      for (const { spec } of chosen) busy.compared(spec.store);
      this.#parts.compare(chosen, peer, context);
    }
    this.#covered.clear();
  }

  onChange({ store, delta }: Change): void {
    if (this.#parts.stores.get(store) !== undefined) this.#busy.count(store, delta?.length ?? 0);
  }

  /** @throws DecodeError */
  onSummary({ wallMs, sums }: Summary, peer: PeerId, context: InputContext): void {
    const { config, peers, throttled, turn, compare } = this.#parts;
    const buckets = sums.length / 2;
    if (buckets < 1 || !Number.isInteger(buckets)) throw new DecodeError("malformed", "half a sum");
    if (!throttled.mayAnswer(context.effects)) return;
    const shared = this.#sharedWith(peer);
    const own = this.#sumsOf(shared, buckets);
    const [equal, different]: [StoreRow[], StoreRow[]] = [[], []];
    for (const row of shared) {
      const at = 2 * bucketOf(row, buckets);
      (own[at] === sums[at] && own[at + 1] === sums[at + 1] ? equal : different).push(row);
    }
    for (const { spec, comparison } of this.#some(equal, context.rng)) {
      comparison.summary?.agreed(peers.nameOf(peer), wallMs, turn(spec.store, context));
    }
    if (buckets > 1 || different.length <= 2) {
      const calm = different.filter(({ spec }) => !this.#busy.has(spec.store));
      return compare(this.#some(calm, context.rng), peer, context);
    }
    // With this many, the sums take as many bytes as the comparisons of one bucket.
    const best = Math.ceil(Math.sqrt(SUMS_PER_COMPARISON * shared.length));
    const most = Math.floor((config.packetBytes - ENVELOPE_BYTES - HEAD_BYTES) / SUM_BYTES);
    this.#send(this.#sumsOf(shared, Math.min(best, most, MAX_BUCKETS)), peer, context);
  }

  save(): SavedSummaries {
    return { covered: [...this.#covered], busy: this.#busy.save() };
  }

  restore({ covered, busy }: SavedSummaries): void {
    this.#busy.restore(busy);
    for (const store of covered) this.#covered.add(store);
  }

  /** About one replica of each zone asks another zone in a round. */
  #partnerOf(store: string, rng: Rng): PeerId {
    const [near, far] = this.#parts.replicas.byZone(store);
    const group = far.length > 0 && rng.below(near.length + 1) === 0 ? far : near;
    return group[rng.below(group.length)] as PeerId;
  }

  #sharedWith(peer: PeerId): StoreRow[] {
    const { replicas, stores, isSearching } = this.#parts;
    const names = stores.names.filter(
      (one) => replicas.of(one).includes(peer) && !isSearching(one),
    );
    return names.map((name) => stores.find(name));
  }

  #sumsOf(rows: readonly StoreRow[], buckets: number): number[] {
    const sums = Array.from({ length: 2 * buckets }, () => 0);
    for (const row of rows) {
      const { high, low } = row.comparison.summary?.fingerprint() ?? { high: 0, low: 0 };
      const at = 2 * bucketOf(row, buckets);
      const named = HASHER.begin(1).text(row.spec.store).word(high).word(low);
      sums[at] = ((sums[at] as number) + named.high) >>> 0;
      sums[at + 1] = ((sums[at + 1] as number) + named.low) >>> 0;
    }
    return sums;
  }

  #send(sums: readonly number[], peer: PeerId, context: InputContext): void {
    const { throttled, turn } = this.#parts;
    const wallMs = Math.min(
      Math.max(0, Math.floor(turn("", context).wallMs)),
      Number.MAX_SAFE_INTEGER,
    );
    throttled.send({ type: "summary", wallMs, sums }, peer, context.effects);
  }

  /** As many as a round may have, from a place chosen at random. */
  #some(rows: readonly StoreRow[], rng: Rng): readonly StoreRow[] {
    const { storesPerRound } = this.#parts.config;
    if (rows.length <= storesPerRound) return rows;
    const first = rng.below(rows.length);
    return Array.from(
      { length: storesPerRound },
      (_, i) => rows[(first + i) % rows.length] as StoreRow,
    );
  }
}

function bucketOf({ spec }: StoreRow, buckets: number): number {
  return buckets === 1 ? 0 : HASHER.begin(2).text(spec.store).high % buckets;
}
