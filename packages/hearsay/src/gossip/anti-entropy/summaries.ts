/**
 * Compares stores periodically with their listed replicas (Demers's checksum). A _summary_ carries
 * one checksum that covers all stores that two nodes share.
 *
 *     one checksum ──▶                           if it matches, the round ends
 *     ◀── a checksum for each bucket of store names
 *     comparisons of the stores in the buckets that differ ──▶
 *
 * All unchanged stores together thus cost one small packet per round. Most summaries stay within
 * the zone, because a comparison between zones would resend changes that are already in flight.
 *
 * A _busy_ store gets so many changes that some are always in flight. A comparison would find them
 * missing and send them again, so a busy store is compared less often.
 *
 * With thousands of stores, the buckets that differ contain more stores than a round compares. The
 * stores that have changed since the two nodes last agreed are then compared first.
 * @module
 */
import { DecodeError, LazyMap, LazySet } from "../../core/kernel/index.ts";
import type { Instant, PeerId, Rng } from "../../core/kernel/index.ts";
import type { StoreRow } from "./hosted-stores.ts";
import { clockReadingOf } from "./cluster-time.ts";
import type { InputContext } from "./input-context.ts";
import type { Change, Summary } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { Searches } from "./searches.ts";
import { SharedStores, StoreGroup } from "./shared-stores.ts";
import { ENVELOPE_BYTES } from "./wire.ts";

/**
 * The maximum number of summaries that a node sends in one round. The limit bounds the traffic of
 * an idle node. If the node's stores have more distinct groups of replicas, the rounds rotate
 * through the groups.
 */
const MAX_SUMMARIES = 4;
/**
 * The maximum number of buckets of store names in a summary. With more stores, each bucket covers
 * more names. 1,024 stores need 96 buckets.
 */
const MAX_BUCKETS = 256;
/** The encoded size of a checksum, which consists of two 32-bit lanes. */
const SUM_BYTES = 10;
/** The size of a summary's clock readings and headers, rounded up. It excludes the envelope. */
const HEAD_BYTES = 34;
/** The first comparison message for a store (about 90 bytes) is as large as this many checksums. */
const SUMS_PER_COMPARISON = 9;
/**
 * A store is busy if it receives this many bytes of changes in a round (about 500 small writes).
 */
const BUSY_BYTES: number = 64 << 10;
/**
 * A busy store is compared once in this many rounds. That saves most of the cost, and a lost change
 * is still repaired within seconds.
 */
const BUSY_ROUNDS = 4;
/** The share of a round's comparisons that is reserved for stores without a recent change. */
const UNCHANGED_SHARE = 1 / 4;

export class Summaries {
  readonly #parts: AntiEntropyParts;
  /** A store that is still searching for a replica to copy chooses its own partners. */
  readonly #searches: Searches;
  readonly #shared: SharedStores;
  /** The peers that have been sent a summary in the current rotation, which covers their stores. */
  private readonly covered = new LazySet<PeerId>();
  /** For each peer that shares many stores, the time at which all checksums were last equal. */
  private readonly agreedAt = new LazyMap<PeerId, Instant>();
  /** For each store, the bytes of the changes that have arrived in this round. */
  private readonly changedBytes = new LazyMap<string, number>();
  /** For each busy store, the number of rounds since its last comparison. */
  private busy: Map<string, number> = new LazyMap();

  constructor(parts: AntiEntropyParts, searches: Searches) {
    this.#parts = parts;
    this.#searches = searches;
    this.#shared = new SharedStores(parts.stores, parts.replicas);
  }

  round(context: InputContext): void {
    const { stores, compare } = this.#parts;
    const busy = new Map<string, number>();
    for (const [store, bytes] of this.changedBytes) {
      if (bytes >= BUSY_BYTES) busy.set(store, (this.busy.get(store) ?? 0) + 1);
    }
    this.busy = busy;
    this.changedBytes.clear();
    const hasWaited = (store: string): boolean => (busy.get(store) ?? 0) >= BUSY_ROUNDS;
    let sent = 0;
    const isCovered = (peer: PeerId): boolean => this.covered.has(peer);
    this.#shared.refresh(context.now);
    for (const row of stores.all) {
      const listed = row.checksum.replicas;
      if (listed.length === 0 || (this.covered.size > 0 && listed.some(isCovered))) continue;
      const { store } = row.spec;
      if (this.#searches.has(store) || (busy.has(store) && !hasWaited(store))) continue;
      if (sent++ === MAX_SUMMARIES) return;
      const peer = this.#partnerOf(store, context.rng);
      const shared = this.#sharedWith(peer);
      this.covered.add(peer);
      this.#send(this.#sumsOf(shared, 1), peer, context);
      const isDue = ({ spec, checksum }: StoreRow): boolean =>
        checksum.isDue || (busy.size > 0 && hasWaited(spec.store));
      const due = shared.due > 0 || busy.size > 0 ? shared.rows.filter(isDue) : [];
      const chosen = namesOf(this.#some(due, context.rng));
      for (const name of chosen) if (busy.has(name)) busy.set(name, 0);
      compare(chosen, peer, context);
      if (shared.rows.length === stores.size || this.#hasCoveredAll()) break;
    }
    this.covered.clear();
  }

  onChange({ store, delta }: Change): void {
    if (this.#parts.stores.get(store) === undefined) return;
    this.changedBytes.set(store, (this.changedBytes.get(store) ?? 0) + (delta?.length ?? 0));
  }

  /** @throws DecodeError */
  onSummary(summary: Summary, peer: PeerId, context: InputContext): void {
    const { wallMs, sums } = summary;
    const { config, peers, throttled, turn, compare } = this.#parts;
    const buckets = sums.length / 2;
    if (buckets < 1 || !Number.isInteger(buckets))
      throw new DecodeError("malformed", "incomplete checksum");
    const { time, wallMs: ownMs } = turn("", context);
    time?.onReading(peers.nameOf(peer), summary, ownMs, context.now);
    if (!throttled.mayAnswer(context.effects)) return;
    this.#shared.refresh(context.now);
    const shared = this.#sharedWith(peer);
    const [equal, different] = this.#split(shared, sums);
    for (const { spec, comparison } of this.#some(equal, context.rng)) {
      comparison.summary?.agreed(peers.nameOf(peer), wallMs, turn(spec.store, context));
    }
    if (different.length === 0 && shared.rows.length > config.storesPerRound) {
      this.agreedAt.set(peer, context.now);
    }
    if (buckets > 1 || different.length <= 2) {
      const calm = different.filter(({ spec }) => !this.busy.has(spec.store));
      return compare(namesOf(this.#likelyToDiffer(calm, peer, context.rng)), peer, context);
    }
    // With this many buckets, the checksums take as many bytes as the comparisons of one bucket.
    const best = Math.ceil(Math.sqrt(SUMS_PER_COMPARISON * shared.rows.length));
    const max = Math.floor((config.packetBytes - ENVELOPE_BYTES - HEAD_BYTES) / SUM_BYTES);
    this.#send(this.#sumsOf(shared, Math.min(best, max, MAX_BUCKETS)), peer, context);
  }

  /** Chooses a peer so that, per round, about one replica of each zone contacts another zone. */
  #partnerOf(store: string, rng: Rng): PeerId {
    const [near, far] = this.#parts.replicas.byZone(store);
    const group = far.length > 0 && rng.below(near.length + 1) === 0 ? far : near;
    return group[rng.below(group.length)] as PeerId;
  }

  #sharedWith(peer: PeerId): StoreGroup {
    const group = this.#shared.with(peer);
    if (this.#searches.size === 0) return group;
    return new StoreGroup(group.rows.filter(({ spec }) => !this.#searches.has(spec.store)));
  }

  /** Whether the current rotation has covered every member, so that no store is left. */
  #hasCoveredAll(): boolean {
    const { replicas } = this.#parts;
    if (!replicas.hasAtMost(this.covered.size)) return false;
    return replicas.candidates().every((peer) => this.covered.has(peer));
  }

  /** Returns the stores in the buckets whose checksums are equal, and the other stores. */
  #split(group: StoreGroup, sums: readonly number[]): [readonly StoreRow[], readonly StoreRow[]] {
    const buckets = sums.length / 2;
    const own = this.#sumsOf(group, buckets);
    const isEqual = (bucket: number): boolean =>
      own[2 * bucket] === sums[2 * bucket] && own[2 * bucket + 1] === sums[2 * bucket + 1];
    if (buckets === 1) return isEqual(0) ? [group.rows, []] : [[], group.rows];
    const [equal, different]: [StoreRow[], StoreRow[]] = [[], []];
    for (const row of group.rows) (isEqual(bucketOf(row, buckets)) ? equal : different).push(row);
    return [equal, different];
  }

  #sumsOf(group: StoreGroup, buckets: number): number[] {
    if (buckets === 1) return [group.high, group.low];
    const sums = Array.from({ length: 2 * buckets }, () => 0);
    for (const row of group.rows) {
      const { high, low } = row.checksum;
      const at = 2 * bucketOf(row, buckets);
      sums[at] = ((sums[at] as number) + high) >>> 0;
      sums[at + 1] = ((sums[at + 1] as number) + low) >>> 0;
    }
    return sums;
  }

  #send(sums: readonly number[], peer: PeerId, context: InputContext): void {
    const { throttled, turn } = this.#parts;
    throttled.send(
      { type: "summary", ...clockReadingOf(turn("", context)), sums },
      peer,
      context.effects,
    );
  }

  /**
   * Selects stores from the buckets that differ. A share goes to the stores that have not changed
   * on this node, because they may have changed on the peer.
   */
  #likelyToDiffer(rows: readonly StoreRow[], peer: PeerId, rng: Rng): readonly StoreRow[] {
    const { storesPerRound } = this.#parts.config;
    const agreedAt = this.agreedAt.get(peer);
    if (agreedAt === undefined || rows.length <= storesPerRound) return this.#some(rows, rng);
    const changed = rows.filter(({ checksum }) => checksum.changedAt > agreedAt);
    const others = rows.filter(({ checksum }) => checksum.changedAt <= agreedAt);
    const reserved = Math.min(others.length, Math.floor(storesPerRound * UNCHANGED_SHARE));
    const first = this.#some(changed, rng).slice(0, storesPerRound - reserved);
    return [...first, ...this.#some(others, rng).slice(0, storesPerRound - first.length)];
  }

  /** Selects at most `storesPerRound` consecutive stores, starting at a random index. */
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

function namesOf(rows: readonly StoreRow[]): string[] {
  return rows.map(({ spec }) => spec.store);
}

function bucketOf({ checksum }: StoreRow, buckets: number): number {
  return checksum.nameHash % buckets;
}
