/**
 * The stores that this node shares with a peer, and the sum of their checksums. A round of a node
 * with thousands of stores visits only the stores that were used since the previous round.
 *
 * Everything here is derived from the stores, so a restored machine computes the same results.
 * @see summaries.ts
 * @module
 */
import { LazyMap } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { HostedStores, StoreRow } from "./hosted-stores.ts";
import type { ListedReplicas } from "./replicas.ts";

/** The number of peers whose stores are cached, which bounds the memory in a large cluster. */
const CACHED_PEERS = 16;

type Counted = Pick<StoreRow["checksum"], "high" | "low" | "isDue">;

export class StoreGroup {
  /** The stores, in the order in which they were opened. */
  readonly rows: readonly StoreRow[];
  /** The two lanes of the sum of the checksums. */
  high = 0;
  low = 0;
  /** The number of stores whose checksum has `isDue` set. */
  due = 0;

  constructor(rows: readonly StoreRow[]) {
    this.rows = rows;
    for (const row of rows) this.count(row.checksum, 1);
  }

  /** Adds a store's checksum to the sums, or subtracts it. */
  count(checksum: Counted, sign: 1 | -1): void {
    this.high = (this.high + sign * checksum.high) >>> 0;
    this.low = (this.low + sign * checksum.low) >>> 0;
    if (checksum.isDue) this.due += sign;
  }
}

export class SharedStores {
  readonly #stores: HostedStores;
  readonly #replicas: Pick<ListedReplicas, "of">;
  readonly #groups = new LazyMap<PeerId, StoreGroup>();
  #closed = 0;

  constructor(stores: HostedStores, replicas: Pick<ListedReplicas, "of">) {
    this.#stores = stores;
    this.#replicas = replicas;
  }

  /** Updates the checksums of the stores that were used, and the groups that contain them. */
  refresh(now: Instant): void {
    const groups = this.#groups;
    if (this.#closed !== this.#stores.closedCount) groups.clear();
    this.#closed = this.#stores.closedCount;
    for (const row of this.#stores.takeUsed()) {
      const listed = this.#replicas.of(row.spec.store);
      if (listed !== row.checksum.replicas) groups.clear();
      const { high, low, isDue } = row.checksum;
      row.checksum.refresh(listed, now);
      this.#recount(row.checksum, { high, low, isDue });
    }
  }

  /** Returns the stores that the peer has open too, as of the last `refresh`. */
  with(peer: PeerId): StoreGroup {
    const cached = this.#groups.get(peer);
    if (cached !== undefined) return cached;
    const rows: StoreRow[] = [];
    for (const row of this.#stores.all) if (row.checksum.replicas.includes(peer)) rows.push(row);
    const group = new StoreGroup(rows);
    if (this.#groups.size >= CACHED_PEERS) this.#groups.clear();
    this.#groups.set(peer, group);
    return group;
  }

  #recount(checksum: StoreRow["checksum"], before: Counted): void {
    const { high, low, isDue, replicas } = checksum;
    // An idle store must not cost a search among all of its replicas.
    if (high === before.high && low === before.low && isDue === before.isDue) return;
    for (const [peer, group] of this.#groups) {
      if (!replicas.includes(peer)) continue;
      group.count(before, -1);
      group.count(checksum, 1);
    }
  }
}
