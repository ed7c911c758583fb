/**
 * Passes on what perhaps only this node has, before it ends: one other node confirms each key.
 *
 *     its latest writes without copies ─────────┬──▶ offered to many nodes, because many may have ended without a word
 *     the latest copies, asked for or confirmed ┘
 *
 * Copies matter when nodes end one after the other: a write with `copies: 1` would end with its only copy.
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import type { RecentWrites } from "../../replication/index.ts";
import type { MapWrites, WritingHost } from "./map-writes.ts";

export interface LastWritesPorts {
  readonly host: WritingHost;
  /** Resolves when the node's first attempt to join has ended; `undefined` if it is not under way. */
  readonly firstJoin: () => Promise<void> | undefined;
}

/** A store with keys that perhaps only this node has. */
interface Recent {
  readonly name: string;
  readonly own: RecentWrites | undefined;
  readonly confirmed: RecentWrites | undefined;
}

/** Each key goes to so many nodes; to fewer, if there would be more than `OFFERS` in all. */
const PEERS = 64;
const OFFERS = 1024;
/** Later rounds are for what it has confirmed meanwhile. Two nodes that end together would go on for ever. */
const ROUNDS = 3;

export class LastWrites {
  readonly #ports: LastWritesPorts;
  readonly #writes: MapWrites;

  constructor(ports: LastWritesPorts, writes: MapWrites) {
    this.#ports = ports;
    this.#writes = writes;
  }

  /** Whether one of these stores has something to pass on. */
  hasAny(stores: readonly string[]): boolean {
    return this.#recentOf(stores).length > 0;
  }

  /** Resolves when other nodes have everything of these stores, or the time is over: with the number of unconfirmed keys of each. */
  async handOn(stores: readonly string[], limitMs: number): Promise<Map<string, number>> {
    const { host, firstJoin } = this.#ports;
    const missed = new Map<string, number>();
    this.#writes.spread();
    let due = this.#recentOf(stores);
    if (due.length === 0) return missed;
    const end = later(host.now(), limitMs);
    await this.#within(firstJoin(), limitMs);
    for (let round = 0; round < ROUNDS && host.others !== 0; round++) {
      await Promise.all(due.map((recent) => this.#askForCopies(recent, end, missed)));
      if (host.now() >= end) break;
      due = this.#recentOf(stores);
    }
    return missed;
  }

  #within(promise: Promise<void> | undefined, limitMs: number): Promise<void> | undefined {
    if (promise === undefined) return undefined;
    return new Promise((resolve) => {
      const cancel = this.#ports.host.after(limitMs, resolve);
      void promise.then(cancel).then(resolve);
    });
  }

  #recentOf(stores: readonly string[]): Recent[] {
    const { host } = this.#ports;
    return stores.flatMap((name) => {
      const store = host.store(name);
      if (store === undefined) return [];
      // Time in which no other node has answered has spread nothing.
      const [own, confirmed] = [this.#writes.recentOf(name), store.copies.confirmedKeys].map(
        (recent) => (recent?.hasAny(store.heardAt) === true ? recent : undefined),
      );
      return own === undefined && confirmed === undefined ? [] : [{ name, own, confirmed }];
    });
  }

  async #askForCopies(
    { name, own, confirmed }: Recent,
    end: Instant,
    counts: Map<string, number>,
  ): Promise<void> {
    const { host } = this.#ports;
    const store = host.store(name);
    const written = own?.take() ?? new Set<string>();
    const keys = [...new Set([...written, ...(confirmed?.take() ?? [])])];
    if (store === undefined || keys.length === 0) return;
    const peers = Math.min(PEERS, Math.floor(OFFERS / keys.length));
    // It does not wait for a map that perhaps no other node has open.
    const isShared = store.holders.length > 0 || store.search.isOn || confirmed !== undefined;
    const missed = await this.#writes.confirm(
      name,
      keys,
      peers,
      isShared ? Math.max(0, end - host.now()) : 0,
    );
    const count = missed.filter((key) => written.has(key)).length;
    if (count > 0 && isShared && store.holders.length > 0) counts.set(name, count);
  }
}
