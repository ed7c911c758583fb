/**
 * One shared map at one node: a replicated type, stored and compared by anti-entropy.
 *
 *     set ──▶ stamp ──▶ map ──▶ delta ──▶ news
 *                        │ ▲
 *     watchers ◀─ changed┘ └─ merge ◀── news, words of others
 *
 * The kind decides what happens to two concurrent writes of one key. A deletion is remembered for `forgetAfterMs`: see
 * `Forgetting`.
 * @module
 */
import type { Store, StoreTurn } from "../anti-entropy/index.ts";
import { HybridClock } from "../crdt/index.ts";
import type { CrdtLimits, Delta, DotRuns, Row } from "../crdt/index.ts";
import { later, NEVER } from "../kernel/index.ts";
import type { Instant, Saved } from "../kernel/index.ts";
import { takeAgreed } from "./agreed-rows.ts";
import { ClusterTime } from "./cluster-time.ts";
import type { SavedClusterTime } from "./cluster-time.ts";
import { FoldingCounter } from "./counter/folding-counter.ts";
import { Folding } from "./counter/folding.ts";
import type { FoldedStore, SavedFolding } from "./counter/folding.ts";
import { Expiries } from "./expiries.ts";
import { Forgetting } from "./forgetting.ts";
import type { SavedForgetting } from "./forgetting.ts";
import { Holders } from "./holders.ts";
import type { SavedHolders } from "./holders.ts";
import type { MapKind, SharedCrdt } from "./kinds/map-kind.ts";
import type { MapEvent, MapMutation } from "./map-events.ts";
import { MapMemory, MapRoom } from "./map-room.ts";
import type { ByteLimits } from "./map-room.ts";
import { MapCodec, wallOf } from "./map-words.ts";
import { OwnWrites } from "./own-writes.ts";
import type { SavedOwnWrites } from "./own-writes.ts";
import { RowIndex } from "./row-index.ts";
import { Search } from "./search.ts";
import type { SavedSearch } from "./search.ts";
import { Transfer } from "./transfer.ts";
import type { SavedTransfer } from "./transfer.ts";

/** The same for all maps of a node. */
export interface MapStoreConfig extends ByteLimits {
  /** Limits that differ from the defaults. */
  readonly limits: Partial<CrdtLimits>;
  /** How far clocks may differ, in ms. */
  readonly maxDriftMs: number;
  /** How long deleted keys are remembered, in ms. */
  readonly forgetAfterMs: number;
}

/** What one store is made from: plain data. */
export interface MapStoreOptions extends MapStoreConfig {
  /** Names the writes of this run of this node. Never used before, never used again. */
  readonly replica: string;
  /** Whether the application waits for what other nodes have, until the mutation `takeUp`. @default false */
  readonly searches?: boolean;
}

interface SavedMapStore extends SavedOwnWrites {
  readonly saved: Delta<unknown>;
  readonly last: number;
  readonly time: SavedClusterTime;
  readonly holders: SavedHolders;
  readonly kept: KeptMap | undefined;
  readonly transfer: SavedTransfer;
  readonly contextsUntil: Instant;
  readonly forgetting: SavedForgetting;
  readonly inStepWith: string | undefined;
  readonly offMs: number;
  readonly isFull: boolean;
  /** None in recordings of earlier versions. */
  readonly search?: SavedSearch;
  readonly folding?: SavedFolding;
  /** None if it has refused no row for its bytes. */
  readonly lacked?: number;
}

interface KeptMap {
  readonly saved: Delta<unknown>;
  readonly until: Instant;
}

/** So long after its last message, a node of an earlier version still counts. */
const CONTEXTS_MS = 600_000;
/** A full map is compared in the first seconds of each minute. */
const FULL_EVERY_MS = 60_000;
const FULL_FOR_MS = 5000;
/** A node that has sent no message about a map for so long no longer counts as a holder. */
const HOLDER_MS = 86_400_000;

export class MapStore<C extends SharedCrdt = SharedCrdt> implements Store {
  readonly name: string;
  readonly kind: MapKind<unknown, C>;
  readonly map: C;
  readonly codec: MapCodec<unknown>;
  readonly index: RowIndex = new RowIndex();
  readonly transfer: Transfer = new Transfer();
  readonly search: Search;
  readonly room: MapRoom;
  readonly copies: OwnWrites<C>;
  /** Only a counter has it. */
  readonly folding: Folding | undefined;
  /** How often it has changed since this process made it. */
  changes = 0;
  /** The first node from which this one has got everything that it had. */
  inStepWith: string | undefined;
  readonly #clock: HybridClock;
  readonly #time: ClusterTime;
  readonly forgetting: Forgetting;
  readonly #holders = new Holders();
  readonly #expiries = new Expiries();
  /** A loaded snapshot, until it is taken up. */
  #kept: KeptMap | undefined;
  #contextsUntil: Instant = NEVER;
  #offMs = 0;
  /** Whether the application knows that the map is full. */
  #isFull = false;

  /**
   * `holder` is the name of this node, and `memory` is shared by all its maps.
   * @throws HearsayError `ERR_OPTION`
   */
  constructor(
    name: string,
    kind: MapKind<unknown, C>,
    options: MapStoreOptions,
    holder: string = options.replica,
    memory: MapMemory = new MapMemory(),
  ) {
    const { replica, limits, maxDriftMs, forgetAfterMs, searches = false } = options;
    const room = new MapRoom(kind.label, options, memory);
    this.room = room;
    this.name = name;
    this.kind = kind;
    this.search = new Search(searches);
    this.#clock = new HybridClock({ maxDriftMs });
    const observer = {
      added: (row: Row<unknown>): void => {
        this.index.added(row);
        this.#expiries.added(row);
        room.count(row, 1);
      },
      removed: (row: Row<unknown>): void => {
        this.index.removed(row);
        room.count(row, -1);
      },
      forgot: (row: Row<unknown>): void => {
        this.forgetting.forgot(row);
        this.#expiries.forgot(row, this.map);
      },
      replaced: (old: Row<unknown>, row: Row<unknown>): void => {
        this.index.replaced(old, row);
        this.#expiries.added(row);
        room.count(old, -1);
        room.count(row, 1);
      },
    };
    this.map = kind.make({ replica, clock: this.#clock, limits, observer });
    this.codec = new MapCodec(kind.value, this.map.limits);
    this.#time = new ClusterTime(maxDriftMs);
    this.forgetting = new Forgetting(forgetAfterMs);
    const { map, codec, forgetting } = this;
    const clusterMs = (turn: StoreTurn): number => this.#clusterMs(turn);
    const folded: FoldedStore = {
      name,
      clusterMs,
      isPartial: ({ now }) => this.search.isOn || this.transfer.isUnderWay(now) || this.#lacksRoom,
      changed: (keys, turn) => this.#tellChanges(keys, false, turn),
    };
    const folding =
      map instanceof FoldingCounter ? new Folding(map, folded, forgetAfterMs) : undefined;
    const changed = (keys: readonly string[], turn: StoreTurn): void =>
      this.#tellChanges(keys, true, turn);
    this.folding = folding;
    const heardAt = (): Instant => this.heardAt;
    const isInStep = (): boolean => this.isInStep && !this.#lacksRoom;
    this.copies = new OwnWrites(
      { name, kind, map, codec, forgetting, folding, room, heardAt, isInStep, clusterMs, changed },
      holder,
    );
  }

  /** Whether it asks other nodes for their contexts: because writes wait for copies, or before its first comparison. */
  get asks(): boolean {
    return this.copies.areAwaited || !this.isInStep;
  }

  /** Whether there are nodes of an earlier version, which compare contexts. */
  get comparesContexts(): boolean {
    return this.#contextsUntil !== NEVER;
  }

  /** Whether it has been compared with another node that has it, and lacked nothing then. */
  get isInStep(): boolean {
    return this.inStepWith !== undefined;
  }

  /** Whether a snapshot was loaded that is not taken up yet. */
  get isLoading(): boolean {
    return this.#kept !== undefined;
  }

  /** Rows of that snapshot. */
  get loadedRows(): number {
    return this.#kept?.saved.rows.length ?? 0;
  }

  /** Other nodes that have sent a message about the map within a day. */
  get holders(): readonly string[] {
    return this.#holders.names;
  }

  /** @internal */
  get hasHolders(): boolean {
    return this.#holders.size > 0;
  }

  /** When another node that holds the map has last sent a message; 0 if there was none. */
  get heardAt(): Instant {
    return this.#holders.heardAt;
  }

  /** The values of a key as the application has encoded them; the one that `get` returns is the first. */
  values(key: string): readonly Uint8Array[] {
    return this.kind.values(this.map, key);
  }

  /** Keys that have a value. */
  keys(): Iterable<string> {
    return this.kind.keys(this.map);
  }

  /** Number of keys or elements. */
  get size(): number {
    return this.kind.countOf(this.map);
  }

  /** Keys with several values. */
  *conflicts(): Iterable<string> {
    for (const key of this.kind.contested(this.map)) if (this.values(key).length > 1) yield key;
  }

  mutate(mutation: Saved, turn: StoreTurn): Uint8Array | undefined {
    const asked = mutation as MapMutation;
    if (asked.type === "load") {
      this.#keep({ saved: asked.saved, until: later(turn.now, asked.patienceMs) });
      if (this.isInStep) this.#takeUp(turn);
      return undefined;
    }
    if (asked.type === "takeUp") {
      this.search.end();
      this.#takeUp(turn);
      return undefined;
    }
    if (asked.type === "agreed" || asked.type === "checkpoint" || asked.type === "askSeen") {
      takeAgreed(this, asked, turn);
      return undefined;
    }
    return this.copies.mutate(asked, turn);
  }

  /**
   * The row that a write would make now; without a value, a deletion. Nothing changes.
   * @throws HearsayError as the write would
   */
  draft(
    {
      key,
      value,
      ttlMs,
    }: { key: string; value: Uint8Array | undefined; ttlMs: number | undefined },
    wallMs: number,
    now: Instant,
  ): Row<unknown> {
    if (this.map.draft === undefined) throw new Error(`BUG: ${this.name} is no map`);
    const writeMs = Math.floor(this.#time.read(wallOf({ wallMs }), now).clusterMs);
    const expires = value === undefined || ttlMs === undefined ? undefined : writeMs + ttlMs;
    const row = this.map.draft(key, value, writeMs, expires, this.forgetting.beforeMs);
    this.room.checkWrite(key, value?.length, expires !== undefined, this.map.rowsAt(key));
    return row;
  }

  merge(delta: Uint8Array, turn: StoreTurn): boolean {
    return this.take(this.codec.readDelta(delta), turn);
  }

  /** Merges a delta of another node. Returns whether it contained anything new. */
  take({ rows, context }: Delta<unknown>, turn: StoreTurn): boolean {
    return this.takeRows(rows, turn, context);
  }

  /** Merges rows of another node. Returns whether there was anything new. */
  takeRows(rows: readonly Row<unknown>[], turn: StoreTurn, context: DotRuns = []): boolean {
    const refusals = this.map.refusals;
    this.folding?.meets(rows, turn);
    const all = this.map.withImplied?.(rows) ?? rows;
    const alive = this.#withoutDeleted(all, turn);
    const fitting = this.room.admit(alive, this.map);
    const isWhole = fitting.length === alive.length;
    const gained = this.#merge(fitting, isWhole ? context : [], turn);
    if (!isWhole) {
      this.forgetting.refused();
      for (let i = fitting.length; i < alive.length; i++) turn.drop("tooManyBytes");
      this.#tellFull(turn);
    }
    const now = this.map.refusals;
    if (now === refusals) return gained;
    for (const reason of REASONS) {
      for (let i = refusals[reason]; i < now[reason]; i++) turn.drop(reason);
    }
    if (now.tooManyEntries > refusals.tooManyEntries) this.#tellFull(turn);
    return gained;
  }

  #tellFull(turn: StoreTurn): void {
    // A loaded snapshot has mostly the same rows as the others send: its room is free again in a moment.
    const shortage = this.isLoading ? undefined : this.room.shortage;
    const isFull = this.map.isFull || shortage !== undefined;
    if (isFull === this.#isFull) return;
    this.#isFull = isFull;
    tell(turn, { type: "mapFull", map: this.name, isFull, ...(shortage && { shortage }) });
  }

  /** Whether other nodes have rows for which there are no bytes left here. */
  get #lacksRoom(): boolean {
    return this.room.shortage !== undefined;
  }

  /** Whether it is full, and compares itself with no other node now: there would be the same differences every time. */
  rests({ now }: StoreTurn): boolean {
    return (this.map.isFull || this.#lacksRoom) && now % FULL_EVERY_MS >= FULL_FOR_MS;
  }

  /** What another node still has although it was deleted here is deleted there, too. Returns the other rows. */
  #withoutDeleted(rows: readonly Row<unknown>[], turn: StoreTurn): Row<unknown>[] {
    const { beforeMs, horizonMs } = this.forgetting;
    const nowMs = this.#clusterMs(turn);
    return this.#withoutExpired(rows, nowMs).filter((row) => {
      // If the clocks differ by more than the time of remembering, a deletion can be new here and yet old.
      if (this.map.isForgotten(row, beforeMs, nowMs)) return this.map.replaces(row);
      if (!this.map.wasDeleted(row, horizonMs, nowMs)) return true;
      this.map.deleteAgain(row, nowMs);
      return false;
    });
  }

  /** Rows whose time to live is over become deletions. */
  #withoutExpired(rows: readonly Row<unknown>[], nowMs: number): readonly Row<unknown>[] {
    const isExpired = ({ expires = Infinity }: Row<unknown>): boolean => expires <= nowMs;
    if (!rows.some(isExpired)) return rows;
    return rows.map((row) => (isExpired(row) ? this.map.asExpired(row) : row));
  }

  /** A holder has sent a message that shows its wall clock. */
  heard(holder: string, wallMs: number, { now, wallMs: ours, ...turn }: StoreTurn): void {
    if (!this.isInStep && !this.hasHolders) this.#time.follow();
    this.#time.heard(holder, wallMs, now);
    this.#holders.heard(holder, now);
    const { offMs } = this.#time.read(ours, now);
    if ((offMs === 0) !== (this.#offMs === 0)) {
      turn.notify<MapEvent>({ type: "mapClockOff", map: this.name, offMs });
    }
    this.#offMs = offMs;
    if (offMs === 0) this.#time.agrees(ours, now);
  }

  /** This node lacks nothing that the holder has. `isSearching`: neither node knows yet whether a third one has more. */
  nothingMissing(holder: string, turn: StoreTurn, isSearching = false): void {
    if (this.#lacksRoom) return;
    this.folding?.received(holder, turn);
    if (this.isInStep) return;
    if (isSearching && this.search.isOn) {
      if (this.search.met(holder)) tell(turn, { type: "mapSearched", map: this.name, holder });
      return;
    }
    this.inStepWith = holder;
    this.search.end();
    tell(turn, { type: "mapInStep", map: this.name, holder });
    this.#takeUp(turn);
  }

  /** A node of an earlier version compares contexts. */
  needsContexts({ now }: StoreTurn): void {
    this.#contextsUntil = later(now, CONTEXTS_MS);
  }

  streamed(isOpen: boolean, hasCome: boolean, now: Instant): void {
    this.transfer.streamed(isOpen, hasCome, now);
  }

  tend(turn: StoreTurn): void {
    const { now } = turn;
    if (this.#kept !== undefined && now >= this.#kept.until) this.#takeUp(turn);
    if (now >= this.#contextsUntil) this.#contextsUntil = NEVER;
    this.#holders.forget(now, HOLDER_MS);
    if (!this.#lacksRoom) this.room.lacked = 0;
    if (this.#isFull) this.#tellFull(turn);
    const expired = this.#expiries.expire(this.map, this.#clusterMs(turn));
    if (expired.length > 0) this.#tellChanges(expired, false, turn);
    this.folding?.tend(turn);
    const { hasTooManyDeletions } = this.room;
    this.forget(turn, hasTooManyDeletions ? this.map.middleDeletionMs(this.#clusterMs(turn)) : 0);
  }

  close(): void {
    this.room.close();
  }

  /**
   * Forgets old deletions. All nodes do it when the time of the cluster reaches the same moment; earlier, if there are more of
   * them than there may be keys. `earlyMs` is up to when another node has forgotten them.
   */
  forget(turn: StoreTurn, earlyMs = 0): void {
    const nowMs = this.#clusterMs(turn);
    const isTooMany = this.map.tombstones > this.map.limits.maxEntries;
    const early = isTooMany ? Math.max(earlyMs, this.map.middleDeletionMs(nowMs)) : earlyMs;
    if (early > 0) this.forgetting.forgetEarly(early, nowMs);
    if (!this.forgetting.advance(nowMs)) return;
    this.map.forget(this.forgetting.beforeMs, nowMs);
    if (this.isInStep && !this.comparesContexts) this.map.tidySeen();
  }

  /** The time of the cluster, in whole ms since 1970. */
  #clusterMs(turn: StoreTurn): number {
    return Math.floor(this.#time.read(wallOf(turn), turn.now).clusterMs);
  }

  save(): SavedMapStore {
    return {
      // In the order in which the replicas wrote.
      saved: { ...this.map.save(), context: this.map.seenWithin(Infinity) },
      last: this.#clock.save(),
      time: this.#time.save(),
      holders: this.#holders.save(),
      ...this.copies.save(),
      kept: this.#kept,
      transfer: this.transfer.save(),
      contextsUntil: this.#contextsUntil,
      forgetting: this.forgetting.save(),
      inStepWith: this.inStepWith,
      offMs: this.#offMs,
      isFull: this.#isFull,
      search: this.search.save(),
      ...(this.folding && { folding: this.folding.save() }),
      ...(this.room.lacked !== 0 && { lacked: this.room.lacked }),
    };
  }

  restore(saved: Saved): void {
    const from = saved as SavedMapStore;
    this.map.restore(from.saved);
    this.#clock.restore(from.last);
    this.#time.restore(from.time);
    this.#holders.restore(from.holders);
    this.copies.restore(from);
    this.#keep(from.kept);
    this.room.lacked = from.lacked ?? 0;
    this.transfer.restore(from.transfer);
    this.#contextsUntil = from.contextsUntil;
    this.forgetting.restore(from.forgetting);
    this.inStepWith = from.inStepWith;
    this.#offMs = from.offMs;
    this.#isFull = from.isFull;
    if (from.search !== undefined) this.search.restore(from.search);
    if (from.folding !== undefined) this.folding?.restore(from.folding);
  }

  #keep(kept: KeptMap | undefined): void {
    this.#kept = kept;
    this.room.hold(kept?.saved.rows ?? []);
  }

  /** Takes all rows, whatever their bytes: they have had their room since they were loaded. */
  #takeUp(turn: StoreTurn): void {
    if (this.#kept === undefined) return;
    const { saved } = this.#kept;
    this.#keep(undefined);
    const { horizonMs } = this.forgetting;
    const nowMs = this.#clusterMs(turn);
    const rows = this.folding?.load(saved.rows, turn) ?? saved.rows;
    const alive = rows.filter((row) => !this.map.wasDeleted(row, horizonMs, nowMs));
    const gained = this.#merge(this.#withoutExpired(alive, nowMs), saved.context, turn);
    if (gained) this.copies.last.unlisted(turn.now);
    tell(turn, { type: "mapLoaded", map: this.name });
  }

  #merge(rows: readonly Row<unknown>[], context: DotRuns, turn: StoreTurn): boolean {
    const { changed, refused, ahead } = this.map.mergeRows(rows, this.#clusterMs(turn), context);
    if (refused.length > 0) this.forgetting.refused();
    if (changed.length > 0) {
      this.search.gained();
      this.#tellChanges(changed, false, turn);
    }
    if (ahead > 0) tell(turn, { type: "mapFromFuture", map: this.name, rows: ahead });
    return changed.length > 0;
  }

  #tellChanges(keys: readonly string[], isLocal: boolean, turn: StoreTurn): void {
    this.changes++;
    if (keys.length === 0) return;
    const changes = this.kind.changes(this.map, keys);
    tell(turn, { type: "mapChanged", map: this.name, changes, isLocal });
  }
}

const REASONS = ["tooManyEntries", "tooManyReplicas", "tooManyRuns", "leap", "illFormed"] as const;

function tell(turn: StoreTurn, event: MapEvent): void {
  turn.notify(event);
}
