/**
 * The rows that a map gets from other nodes and from its snapshot.
 *
 *     rows of a peer ───────────────────────────▶ expired? deleted here? no room? ──▶ merge
 *     snapshot ── waits for a first comparison ──▶ expired? deleted here? ───────────▶ merge
 *
 * @module
 */
import type { StoreTurn } from "../anti-entropy/index.ts";
import type { Delta, DotRuns, Row } from "../crdt/index.ts";
import { later } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import type { Forgetting } from "./forgetting.ts";
import type { Folding } from "./kinds/folding.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";
import type { LastKeys } from "./last-keys.ts";
import type { MapEvent } from "./map-events.ts";
import type { MapRoom } from "./map-room.ts";
import type { Search } from "./search.ts";

interface MergingStore {
  readonly name: string;
  readonly map: SharedCrdt;
  readonly forgetting: Forgetting;
  readonly folding: Folding | undefined;
  readonly room: MapRoom;
  readonly search: Search;
  readonly lastKeys: LastKeys;
  clusterMs(turn: StoreTurn): number;
  changed(keys: readonly string[], turn: StoreTurn): void;
}

interface LoadedSnapshot {
  readonly saved: Delta<unknown>;
  readonly until: Instant;
}

export interface SavedIncomingRows {
  readonly loaded: LoadedSnapshot | undefined;
  readonly isFull: boolean;
  readonly lacked: number;
}

const REASONS = ["tooManyEntries", "tooManyReplicas", "tooManyRuns", "leap", "illFormed"] as const;

export class IncomingRows {
  readonly #store: MergingStore;
  #loaded: LoadedSnapshot | undefined;
  /** Whether the application knows that the map is full. */
  #isFull = false;

  constructor(store: MergingStore) {
    this.#store = store;
  }

  get isLoading(): boolean {
    return this.#loaded !== undefined;
  }

  get loadedRows(): number {
    return this.#loaded?.saved.rows.length ?? 0;
  }

  /** Merges rows of another node. Returns whether there was anything new. */
  take(given: readonly Row<unknown>[], context: DotRuns, turn: StoreTurn): boolean {
    const { map, folding, forgetting, room } = this.#store;
    const before = map.refusals;
    const rows = folding?.admit(given, "peer", turn) ?? given;
    const alive = this.#withoutDeleted(map.withImplied?.(rows) ?? rows, turn);
    const fitting = room.admit(alive, map);
    const isWhole = fitting.length === alive.length;
    const gained = this.#merge(fitting, isWhole ? context : [], turn);
    if (!isWhole) {
      forgetting.refused();
      for (let i = fitting.length; i < alive.length; i++) turn.drop("tooManyBytes");
      this.#reportFull(turn);
    }
    const after = map.refusals;
    if (after === before) return gained;
    for (const reason of REASONS) {
      for (let i = before[reason]; i < after[reason]; i++) turn.drop(reason);
    }
    if (after.tooManyEntries > before.tooManyEntries) this.#reportFull(turn);
    return gained;
  }

  /** Keeps a snapshot until `takeUp`, at most for `timeoutMs`. */
  load(saved: Delta<unknown>, timeoutMs: number, { now }: StoreTurn): void {
    this.#hold({ saved, until: later(now, timeoutMs) });
  }

  /** Merges all rows of the snapshot, whatever their bytes: they have had their room since they were loaded. */
  takeUp(turn: StoreTurn): void {
    if (this.#loaded === undefined) return;
    const { name, map, folding, forgetting, lastKeys, clusterMs } = this.#store;
    const { saved } = this.#loaded;
    this.#hold(undefined);
    const { horizonMs } = forgetting;
    const nowMs = clusterMs(turn);
    const rows = folding?.admit(saved.rows, "snapshot", turn) ?? saved.rows;
    const alive = rows.filter((row) => !map.wasDeleted(row, horizonMs, nowMs));
    const gained = this.#merge(this.#withoutExpired(alive, nowMs), saved.context, turn);
    if (gained) lastKeys.unlisted(turn.now);
    turn.notify<MapEvent>({ type: "mapLoaded", map: name });
  }

  /** Once in each round. */
  tend(turn: StoreTurn): void {
    const { room } = this.#store;
    if (this.#loaded !== undefined && turn.now >= this.#loaded.until) this.takeUp(turn);
    if (room.shortage === undefined) room.lacked = 0;
    if (this.#isFull) this.#reportFull(turn);
  }

  save(): SavedIncomingRows {
    return { loaded: this.#loaded, isFull: this.#isFull, lacked: this.#store.room.lacked };
  }

  restore({ loaded, isFull, lacked }: SavedIncomingRows): void {
    this.#hold(loaded);
    this.#isFull = isFull;
    this.#store.room.lacked = lacked;
  }

  #hold(loaded: LoadedSnapshot | undefined): void {
    this.#loaded = loaded;
    this.#store.room.hold(loaded?.saved.rows ?? []);
  }

  #reportFull(turn: StoreTurn): void {
    const { name, map, room } = this.#store;
    // A loaded snapshot has mostly the same rows as the others send, so its room is soon free again.
    const shortage = this.isLoading ? undefined : room.shortage;
    const isFull = map.isFull || shortage !== undefined;
    if (isFull === this.#isFull) return;
    this.#isFull = isFull;
    turn.notify<MapEvent>({ type: "mapFull", map: name, isFull, ...(shortage && { shortage }) });
  }

  /** Deletes again the rows that were deleted here, so that their sender deletes them too. Returns the other rows. */
  #withoutDeleted(rows: readonly Row<unknown>[], turn: StoreTurn): Row<unknown>[] {
    const { map, forgetting, clusterMs } = this.#store;
    const { beforeMs, horizonMs } = forgetting;
    const nowMs = clusterMs(turn);
    return this.#withoutExpired(rows, nowMs).filter((row) => {
      // If the clocks differ by more than `forgetAfterMs`, a deletion can look forgotten although it is new here.
      if (map.isForgotten(row, beforeMs, nowMs)) return map.replaces(row);
      if (!map.wasDeleted(row, horizonMs, nowMs)) return true;
      map.deleteAgain(row, nowMs);
      return false;
    });
  }

  /** Rows whose time to live is over become deletions. */
  #withoutExpired(rows: readonly Row<unknown>[], nowMs: number): readonly Row<unknown>[] {
    const isExpired = ({ expires = Infinity }: Row<unknown>): boolean => expires <= nowMs;
    if (!rows.some(isExpired)) return rows;
    return rows.map((row) => (isExpired(row) ? this.#store.map.asExpired(row) : row));
  }

  #merge(rows: readonly Row<unknown>[], context: DotRuns, turn: StoreTurn): boolean {
    const store = this.#store;
    const { changed, refused, ahead } = store.map.mergeRows(rows, store.clusterMs(turn), context);
    if (refused.length > 0) store.forgetting.refused();
    if (changed.length > 0) {
      store.search.gained();
      store.changed(changed, turn);
    }
    if (ahead > 0) turn.notify<MapEvent>({ type: "mapFromFuture", map: store.name, rows: ahead });
    return changed.length > 0;
  }
}
