/**
 * Maps that are open although no program uses them here: with `holdAll`, or because this node owns a key beside members of 9fb040c.
 * They are the only ones that are evicted when there are too many maps.
 * @module
 */
import { readStoreName } from "../../replication/index.ts";
import type { KindNames, NodeMapHost } from "../../replication/index.ts";
import type { KindReports } from "./kind-reports.ts";
import type { ResolvedMaps } from "./map-options.ts";
import type { OpenMap } from "./open-map.ts";
import type { Snapshots } from "./snapshots.ts";

interface HeldMapsPorts {
  readonly host: NodeMapHost;
  readonly options: ResolvedMaps;
  readonly snapshots: Snapshots | undefined;
}

/** All open maps of the node. */
interface MapTable {
  /** By name in the cluster. */
  readonly open: ReadonlyMap<string, OpenMap>;
  readonly kinds: KindReports;
  named(name: string): OpenMap | undefined;
  openAs(kind: KindNames, name: string): void;
  evict(open: OpenMap): void;
}

/** Open maps, sets and counters, as many as the default of `maxStores`. More are refused with `ERR_QUEUE_FULL`, and those of others are not opened. */
export const MAX_MAPS = 1024;
/** A map that is only held can be evicted when it was idle for so long. 60 rounds of comparison. */
const IDLE_MS = 60_000;
/** One round of comparison. */
const RETRY_MS = 1000;

export class HeldMaps {
  readonly #ports: HeldMapsPorts;
  readonly #table: MapTable;
  #isEnded = false;
  #cancelListing: (() => void) | undefined;
  #cancelRetry: (() => void) | undefined;

  constructor(ports: HeldMapsPorts, table: MapTable) {
    this.#ports = ports;
    this.#table = table;
  }

  start(): void {
    if (this.#ports.options.holdAll) void this.#holdSnapshots();
  }

  end(): void {
    this.#isEnded = true;
    this.#cancelListing?.();
    this.#cancelRetry?.();
  }

  /**
   * Another node has a store that is not open here. With `holdAll` this node opens it, too, unless the name is open as another
   * kind. A name of no known kind comes from a later version, or from an attacker.
   */
  heardOf(store: string): void {
    const read = readStoreName(store);
    if (read === undefined) return;
    const { kind, name } = read;
    const known = this.#table.named(name);
    if (known === undefined) {
      if (this.#ports.options.holdAll) this.#hold(store);
    } else if (known.kind !== kind) this.#table.kinds.differs(name, known.kind, kind);
  }

  /** This node owns a key of the map by the rules of 9fb040c. */
  holdOwned(store: string): void {
    this.#hold(store);
    const open = this.#table.open.get(store);
    if (open !== undefined) open.askedAt = this.#ports.host.now();
  }

  /** Evicts the map that is idle for longest, if that is needed. Returns whether one more map can be opened. */
  makeRoom(): boolean {
    const { open, evict } = this.#table;
    if (open.size < MAX_MAPS) return true;
    const held = [...open.values()].filter(({ isHeld }) => isHeld);
    const [oldest] = held.sort((a, b) => this.#idleMs(b) - this.#idleMs(a));
    if (oldest === undefined || this.#idleMs(oldest) < IDLE_MS) return false;
    evict(oldest);
    return true;
  }

  /** The directory reports each store once. One that has found no room, or was closed here, is tried again. */
  retrySoon(): void {
    const { host, options } = this.#ports;
    if (!options.holdAll || this.#isEnded) return;
    this.#cancelRetry ??= host.after(RETRY_MS, () => {
      this.#cancelRetry = undefined;
      for (const store of host.listedStores) {
        this.heardOf(store);
        if (this.#cancelRetry !== undefined) return;
      }
    });
  }

  #idleMs({ store, askedAt }: OpenMap): number {
    const { host, options } = this.#ports;
    // Owners of keys go on to compare a map with each other, so only updates show that it is needed.
    if (!options.holdAll) return host.now() - askedAt;
    const heardAt = host.store(store)?.heardAt ?? 0;
    return heardAt === 0 ? Infinity : host.now() - heardAt;
  }

  async #holdSnapshots(): Promise<void> {
    const { host, options, snapshots } = this.#ports;
    if (snapshots === undefined) return;
    const stores = await snapshots.maps();
    for (const store of stores ?? []) this.heardOf(store);
    if (stores !== undefined || this.#isEnded) return;
    this.#cancelListing = host.after(options.snapshotEveryMs, () => void this.#holdSnapshots());
  }

  #hold(store: string): void {
    const table = this.#table;
    const read = readStoreName(store);
    if (read === undefined || table.named(read.name) !== undefined) return;
    if (!this.makeRoom()) return this.retrySoon();
    table.openAs(read.kind, read.name);
    const open = table.open.get(store);
    if (open !== undefined) open.isHeld = true;
  }
}
