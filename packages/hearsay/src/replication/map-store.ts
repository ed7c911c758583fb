/**
 * One shared map at one node: a replicated type, stored and compared by anti-entropy.
 *
 *     set ──▶ stamp ──▶ map ──▶ delta ──▶ news
 *                        │ ▲
 *     watchers ◀─ changed┘ └─ merge ◀── news, comparisons
 *
 * The kind decides what happens to two concurrent writes of one key. A deletion is remembered for `forgetAfterMs`: see
 * `Forgetting`.
 * @module
 */
import type { Store, StoreTurn } from "../anti-entropy/index.ts";
import { HybridClock } from "../crdt/index.ts";
import type { Delta, DotRuns, Row } from "../crdt/index.ts";
import type { Instant, Saved } from "../kernel/index.ts";
import { takeAgreed } from "./agreed-rows.ts";
import { ClusterTime } from "./cluster-time.ts";
import type { SavedClusterTime } from "./cluster-time.ts";
import { Expiries } from "./expiries.ts";
import { Forgetting } from "./forgetting.ts";
import type { SavedForgetting } from "./forgetting.ts";
import { KnownReplicas } from "./known-replicas.ts";
import type { SavedKnownReplicas } from "./known-replicas.ts";
import { IncomingRows } from "./incoming-rows.ts";
import type { SavedIncomingRows } from "./incoming-rows.ts";
import type { Folding } from "./kinds/folding.ts";
import type { MapKind, SharedCrdt } from "./kinds/map-kind.ts";
import type { MapEvent, MapMutation } from "./map-events.ts";
import { MapMemory, MapRoom } from "./map-room.ts";
import type { MapStoreOptions } from "./map-store-options.ts";
import { MapCodec, wallOf } from "./wire.ts";
import { OwnWrites } from "./own-writes.ts";
import type { SavedOwnWrites } from "./own-writes.ts";
import { ContextPeers } from "./peers-of-c5a98ea/context-peers.ts";
import { RowIndex } from "./row-index.ts";
import { Search } from "./search.ts";
import type { SavedSearch } from "./search.ts";
import { Transfer } from "./transfer.ts";
import type { SavedTransfer } from "./transfer.ts";

interface SavedMapStore extends SavedOwnWrites {
  readonly saved: Delta<unknown>;
  readonly last: number;
  readonly time: SavedClusterTime;
  readonly holders: SavedKnownReplicas;
  readonly incoming: SavedIncomingRows;
  readonly transfer: SavedTransfer;
  readonly contextsUntil: Instant;
  readonly forgetting: SavedForgetting;
  readonly inStepWith: string | undefined;
  readonly offMs: number;
  readonly search: SavedSearch;
  readonly folding: Saved | undefined;
}

/**
 * A full map is compared in the first seconds of each minute. Deletions still reach it, at a
 * twelfth of the traffic.
 */
const FULL_EVERY_MS = 60_000;
const FULL_FOR_MS = 5000;
/** A node that has sent no message about a map for so long no longer counts as a replica. The default of `forgetAfterMs`. */
const KNOWN_REPLICA_MS = 86_400_000;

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
  readonly #replicas = new KnownReplicas();
  readonly #expiries = new Expiries();
  readonly #incoming: IncomingRows;
  readonly #contextPeers = new ContextPeers();
  #offMs = 0;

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
    const { map, codec, forgetting, search } = this;
    const clusterMs = (turn: StoreTurn): number => this.#clusterMs(turn);
    const changed = (keys: readonly string[], turn: StoreTurn): void =>
      this.#notifyChanges(keys, false, turn);
    const folding = kind.folding?.(map, {
      name,
      forgetAfterMs,
      clusterMs,
      changed,
      isPartial: ({ now }) => search.isOn || this.transfer.isUnderWay(now) || this.#lacksRoom(),
    });
    this.folding = folding;
    const parts = { name, map, forgetting, folding, room, clusterMs };
    this.copies = new OwnWrites(
      {
        ...parts,
        kind,
        codec,
        heardAt: () => this.heardAt,
        isInStep: () => this.isInStep && !this.#lacksRoom(),
        changed: (keys, turn) => this.#notifyChanges(keys, true, turn),
      },
      holder,
    );
    this.#incoming = new IncomingRows({ ...parts, search, lastKeys: this.copies.last, changed });
  }

  /** Whether it asks other nodes for their contexts: because writes wait for copies, or before its first comparison. */
  get asks(): boolean {
    return this.copies.areAwaited || !this.isInStep;
  }

  /** Whether there are nodes of c5a98ea, which compare contexts. */
  get comparesContexts(): boolean {
    return this.#contextPeers.areThere;
  }

  /** Whether it has been compared with another node that has it, and lacked nothing then. */
  get isInStep(): boolean {
    return this.inStepWith !== undefined;
  }

  /** Whether a snapshot was loaded that is not taken up yet. */
  get isLoading(): boolean {
    return this.#incoming.isLoading;
  }

  /** Rows of that snapshot. */
  get loadedRows(): number {
    return this.#incoming.loadedRows;
  }

  /** Other nodes that have sent a message about the map within a day. */
  get holders(): readonly string[] {
    return this.#replicas.names;
  }

  /** @internal */
  get hasReplicas(): boolean {
    return this.#replicas.size > 0;
  }

  /** When another node that holds the map has last sent a message; 0 if there was none. */
  get heardAt(): Instant {
    return this.#replicas.heardAt;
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
      this.#incoming.load(asked.saved, asked.patienceMs, turn);
      if (this.isInStep) this.#incoming.takeUp(turn);
      return undefined;
    }
    if (asked.type === "takeUp") {
      this.search.end();
      this.#incoming.takeUp(turn);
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
    return this.#incoming.take(rows, context, turn);
  }

  /** Whether it is full, and compares itself with no other node now: there would be the same differences every time. */
  rests({ now }: StoreTurn): boolean {
    return (this.map.isFull || this.#lacksRoom()) && now % FULL_EVERY_MS >= FULL_FOR_MS;
  }

  /** Whether other nodes have rows for which there are no bytes left here. */
  #lacksRoom(): boolean {
    return this.room.shortage !== undefined;
  }

  /** A replica has sent a message that shows its wall clock. */
  heard(holder: string, wallMs: number, { now, wallMs: ours, ...turn }: StoreTurn): void {
    if (!this.isInStep && !this.hasReplicas) this.#time.follow();
    this.#time.heard(holder, wallMs, now);
    this.#replicas.heard(holder, now);
    const { offMs } = this.#time.read(ours, now);
    if ((offMs === 0) !== (this.#offMs === 0)) {
      turn.notify<MapEvent>({ type: "mapClockOff", map: this.name, offMs });
    }
    this.#offMs = offMs;
    if (offMs === 0) this.#time.agrees(ours, now);
  }

  /** This node lacks nothing that the replica has. `isSearching`: neither node knows yet whether a third one has more. */
  nothingMissing(holder: string, turn: StoreTurn, isSearching = false): void {
    if (this.#lacksRoom()) return;
    this.folding?.handle({ type: "peerHas", peer: holder }, turn);
    if (this.isInStep) return;
    if (isSearching && this.search.isOn) {
      if (this.search.met(holder)) notify(turn, { type: "mapSearched", map: this.name, holder });
      return;
    }
    this.inStepWith = holder;
    this.search.end();
    notify(turn, { type: "mapInStep", map: this.name, holder });
    this.#incoming.takeUp(turn);
  }

  /** A node of c5a98ea compares contexts. */
  needsContexts({ now }: StoreTurn): void {
    this.#contextPeers.heard(now);
  }

  streamed(isOpen: boolean, hasCome: boolean, now: Instant): void {
    this.transfer.streamed(isOpen, hasCome, now);
  }

  tend(turn: StoreTurn): void {
    const { now } = turn;
    this.#incoming.tend(turn);
    this.#contextPeers.expire(now);
    this.#replicas.forget(now, KNOWN_REPLICA_MS);
    const expired = this.#expiries.expire(this.map, this.#clusterMs(turn));
    if (expired.length > 0) this.#notifyChanges(expired, false, turn);
    this.folding?.handle({ type: "round" }, turn);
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
      holders: this.#replicas.save(),
      ...this.copies.save(),
      incoming: this.#incoming.save(),
      transfer: this.transfer.save(),
      contextsUntil: this.#contextPeers.until,
      forgetting: this.forgetting.save(),
      inStepWith: this.inStepWith,
      offMs: this.#offMs,
      search: this.search.save(),
      folding: this.folding?.save(),
    };
  }

  restore(saved: Saved): void {
    const from = saved as SavedMapStore;
    this.map.restore(from.saved);
    this.#clock.restore(from.last);
    this.#time.restore(from.time);
    this.#replicas.restore(from.holders);
    this.copies.restore(from);
    this.#incoming.restore(from.incoming);
    this.transfer.restore(from.transfer);
    this.#contextPeers.until = from.contextsUntil;
    this.forgetting.restore(from.forgetting);
    this.inStepWith = from.inStepWith;
    this.#offMs = from.offMs;
    this.search.restore(from.search);
    if (from.folding !== undefined) this.folding?.restore(from.folding);
  }

  #notifyChanges(keys: readonly string[], isLocal: boolean, turn: StoreTurn): void {
    this.changes++;
    if (keys.length === 0) return;
    const changes = this.kind.changes(this.map, keys);
    notify(turn, { type: "mapChanged", map: this.name, changes, isLocal });
  }
}

function notify(turn: StoreTurn, event: MapEvent): void {
  turn.notify(event);
}
