/**
 * What this node itself writes to a shared map, and which of its writes wait for copies on other nodes.
 *
 *     set ──▶ stamp ──▶ map ──▶ delta ──▶ other nodes ──▶ confirmed ──▶ mapKept
 *
 * @module
 */
import type { StoreCopies, StoreTurn } from "../anti-entropy/index.ts";
import { DotSet } from "../crdt/index.ts";
import type { DotRuns, Row } from "../crdt/index.ts";
import { optionError } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { AwaitedWrites } from "./awaited-writes.ts";
import type { SavedAwaitedWrites } from "./awaited-writes.ts";
import type { Folding } from "./counter/folding.ts";
import type { Forgetting } from "./forgetting.ts";
import { MANY_WRITES, OWN_SUMS } from "./map-events.ts";
import { GatheredWrites } from "./gathered-writes.ts";
import type { SavedGatheredWrites } from "./gathered-writes.ts";
import type { MapKind, SharedCrdt } from "./kinds/map-kind.ts";
import type { AwaitedCopies, MapEvent, MapMutation, MapWrite } from "./map-events.ts";
import type { MapCodec } from "./map-words.ts";
import { RecentWrites } from "./recent-writes.ts";

/** The map, as its writes see it. */
export interface WrittenMap<C extends SharedCrdt> {
  readonly name: string;
  readonly kind: MapKind<unknown, C>;
  readonly map: C;
  readonly codec: MapCodec<unknown>;
  readonly forgetting: Forgetting;
  readonly folding: Folding | undefined;
  /** The time of the cluster, in whole ms since 1970. */
  clusterMs(turn: StoreTurn): number;
  /** Reports changed keys, if there are any, and counts the change. */
  changed(keys: readonly string[], turn: StoreTurn): void;
}

export interface SavedOwnWrites {
  readonly copies: SavedAwaitedWrites;
  readonly gathered: SavedGatheredWrites;
}

/** All mutations but those of snapshots. */
export type OwnMutation = Exclude<MapMutation, { readonly type: "load" | "takeUp" }>;

export class OwnWrites<C extends SharedCrdt> implements StoreCopies {
  wanted: StoreCopies["wanted"];
  /** What this node has confirmed, or asked others to confirm. Only its host reads it, so it is not saved. */
  readonly confirmedKeys: RecentWrites = new RecentWrites();
  readonly #store: WrittenMap<C>;
  readonly #holder: string;
  readonly #awaited = new AwaitedWrites();
  readonly #gathered = new GatheredWrites();

  /** `holder` is the name of this node. */
  constructor(store: WrittenMap<C>, holder: string) {
    this.#store = store;
    this.#holder = holder;
  }

  /** Whether there are writes that wait for copies. */
  get areAwaited(): boolean {
    return this.#awaited.size > 0;
  }

  /**
   * Returns the delta for other nodes, if there is one.
   * @throws HearsayError `ERR_QUEUE_FULL`, or `ERR_OPTION` for another type
   */
  mutate(asked: OwnMutation, turn: StoreTurn): Uint8Array | undefined {
    this.wanted = undefined;
    switch (asked.type) {
      case "set":
      case "delete":
      case "add":
        return this.#write(asked, turn);
      case "spread":
        this.#spread(turn, asked.isMany);
        return undefined;
      case "await":
        this.#await(asked.key, asked.awaited, turn);
        return undefined;
      case "offer":
        this.#offer(asked.tickets, turn, asked.peers);
        return undefined;
      case "unawait":
        this.#awaited.delete(asked.ticket);
        return undefined;
      default:
        throw optionError(
          "mutation",
          "set, delete, add, load, takeUp, spread, await, offer or unawait",
          (asked as MapMutation).type,
        );
    }
  }

  confirm(delta: Uint8Array, now: Instant): string | undefined {
    const { codec, map } = this.#store;
    const { rows } = codec.readDelta(delta);
    if (!rows.every((row) => map.covers(row))) return undefined;
    for (const { key } of rows) this.confirmedKeys.add(key, now);
    return this.#holder;
  }

  confirmed(ticket: number, holder: string, turn: StoreTurn): void {
    this.#store.folding?.received(holder, turn, ticket);
    for (const kept of this.#awaited.confirmed(ticket, holder)) this.#tellKept(kept, turn);
  }

  /** A holder has seen these writes. */
  report(holder: string, context: DotRuns, turn: StoreTurn): void {
    for (const kept of this.#awaited.report(holder, context)) this.#tellKept(kept, turn);
  }

  save(): SavedOwnWrites {
    return { copies: this.#awaited.save(), gathered: this.#gathered.save() };
  }

  restore({ copies, gathered }: SavedOwnWrites): void {
    this.#awaited.restore(copies);
    this.#gathered.restore(gathered);
  }

  /** Returns no delta if nothing changes, as when a missing key is deleted. */
  #write(asked: MapWrite, turn: StoreTurn): Uint8Array | undefined {
    const { kind, map, codec, forgetting } = this.#store;
    const { awaited } = asked;
    if (awaited !== undefined) this.#awaited.checkRoom();
    const delta = kind.write(map, asked, this.#store.clusterMs(turn), forgetting.beforeMs);
    const [row] = delta.rows;
    if (row === undefined) {
      if (awaited !== undefined) this.#tellKept(awaited.ticket, turn);
      return undefined;
    }
    if (asked.type === "add") this.#store.folding?.added(asked.amount);
    const { key, replica, number } = row;
    if (awaited !== undefined) {
      // An addition may be in another sum of this node by the time it is offered again.
      const offered = asked.type === "add" ? OWN_SUMS : key;
      this.#awaited.add({ ...awaited, key: offered, dot: { replica, number } });
      this.confirmedKeys.add(offered, turn.now);
    }
    this.#store.changed([key], turn);
    if (asked.pace === "gathered") {
      this.#gathered.add(key, awaited?.ticket);
      return undefined;
    }
    const bytes = codec.writeDelta(delta);
    if (asked.pace === undefined) {
      this.wanted = this.#toConfirm(awaited);
      return bytes;
    }
    turn.spread(bytes, awaited && this.#toConfirm(awaited));
    return undefined;
  }

  #await(key: string, awaited: AwaitedCopies, turn: StoreTurn): void {
    const [row] = this.#store.map.rowsAt(key);
    if (row === undefined) return this.#tellKept(awaited.ticket, turn);
    this.#awaited.checkRoom();
    this.#awaited.add({ ...awaited, key, dot: { replica: row.replica, number: row.number } });
  }

  #spread(turn: StoreTurn, isMany: boolean | undefined, peers = 0): void {
    const { map, codec } = this.#store;
    for (const { rows, tickets } of this.#gathered.take(map, codec.rows, turn.packetBytes)) {
      if (rows.length === 0) continue;
      const wanted = this.#toConfirm(this.#awaited.group(tickets));
      const delta = this.#deltaOf(rows);
      const copies = Math.max(delta.length > turn.packetBytes ? 0 : peers, wanted?.copies ?? 0);
      turn.spread(delta, wanted && { ...wanted, copies }, isMany);
    }
  }

  /** Sends what there is of the keys of writes that wait: perhaps later writes have taken their place. */
  #offer(tickets: readonly number[], turn: StoreTurn, peers?: number): void {
    for (const ticket of tickets) {
      const key = this.#awaited.keyOf(ticket);
      if (key !== undefined) this.#gathered.add(key, ticket);
    }
    this.#spread(turn, tickets.length >= MANY_WRITES, peers);
  }

  /** What the receivers of a change must confirm. */
  #toConfirm(awaited: AwaitedCopies | undefined): AwaitedCopies | undefined {
    return this.#store.folding?.sending(awaited) ?? awaited;
  }

  #deltaOf(rows: readonly Row<unknown>[]): Uint8Array {
    return this.#store.codec.writeDelta({ context: DotSet.of(rows).toRuns(), rows, floor: 0 });
  }

  #tellKept(ticket: number, turn: StoreTurn): void {
    turn.notify<MapEvent>({ type: "mapKept", map: this.#store.name, ticket });
  }
}
