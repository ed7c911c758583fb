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
import type { HearsayError, Instant } from "../../kernel/index.ts";
import type { RecentWrites } from "../../replication/index.ts";
import { unconfirmedError } from "./map-troubles.ts";
import type { MapWrites, WritingHost } from "./map-writes.ts";

export interface LastWritesPorts {
  readonly host: WritingHost;
  /** Resolves when the node's first attempt to join has ended; `undefined` if it is not under way. */
  readonly firstJoin: () => Promise<void> | undefined;
  readonly trouble: (error: HearsayError) => void;
}

/** A store with keys that perhaps only this node has. */
interface Recent {
  readonly name: string;
  readonly own: RecentWrites | undefined;
  readonly confirmed: RecentWrites | undefined;
}

/** How long a node waits for the copies, ms. One that stops without a leave often does so together with the others. */
const PATIENCE_MS = { leave: 1000, stop: 250 } as const;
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

  /** Resolves when other nodes have everything of these stores, or the time is over. */
  async passOn(stores: readonly string[], before: "leave" | "stop"): Promise<void> {
    const { host, firstJoin } = this.#ports;
    this.#writes.spread();
    let due = this.#recentOf(stores);
    if (due.length === 0) return;
    await firstJoin();
    const end = later(host.now(), PATIENCE_MS[before]);
    for (let round = 0; round < ROUNDS && host.now() < end && host.others !== 0; round++) {
      await Promise.all(due.map((recent) => this.#askForCopies(recent, end)));
      due = this.#recentOf(stores);
    }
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

  async #askForCopies({ name, own, confirmed }: Recent, end: Instant): Promise<void> {
    const { host, trouble } = this.#ports;
    const store = host.store(name);
    const written = own?.take() ?? new Set<string>();
    const keys = [...new Set([...written, ...(confirmed?.take() ?? [])])];
    if (store === undefined || keys.length === 0) return;
    const peers = Math.min(PEERS, Math.floor(OFFERS / keys.length));
    // It does not wait for a map that perhaps no other node has open.
    const isShared = store.holders.length > 0 || store.search.isOn || confirmed !== undefined;
    const missed = await this.#writes.confirm(name, keys, peers, isShared ? end - host.now() : 0);
    const count = missed.filter((key) => written.has(key)).length;
    if (count > 0 && isShared && store.holders.length > 0) trouble(unconfirmedError(name, count));
  }
}
