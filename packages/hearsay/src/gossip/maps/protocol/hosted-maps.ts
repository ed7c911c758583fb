/**
 * Manages the maps of a running node, both on real sockets and in the simulator.
 *
 *     start ───▶ opens every map (see HostedMap)
 *        └─────▶ sends the time to the state machine every few seconds
 *     changed ─▶ writes a snapshot soon after the first change, then at most once per interval
 *     end ─────▶ writes the final snapshots
 * @module
 */
import { later, LazyMap, LazySet, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { HostedMap } from "./hosted-map.ts";
import type { HostedMapOptions, ReplicaDrain } from "./hosted-map.ts";
import type { KindNames } from "./kinds/map-kind.ts";
import { LoopLag } from "./loop-lag.ts";
import { mutationOf } from "./map-host.ts";
import type { MapHost } from "./map-host.ts";
import { PastWriters } from "./past-writers.ts";
import { isReplicaDetached } from "./replica.ts";
import type { ReplicaReference } from "./replica.ts";

export interface HostedMapsOptions extends HostedMapOptions {
  /** The interval between snapshots of a map that is changing, in milliseconds. */
  readonly everyMs: number;
  /** Whether the node knows its cluster. Call `joined` when the result changes. @default true */
  readonly isNodeReady?: () => boolean;
  /**
   * Milliseconds after the start at which maps stop waiting for the node to be ready, unless the
   * node is overloaded.
   * @default no limit
   */
  readonly maxJoinMs?: number;
  /**
   * Whether the node has stopped waiting for its cluster. An overloaded node may give up only
   * because it has not read the answer yet.
   * @default false
   */
  readonly hasNodeGivenUp?: () => boolean;
  /** Called when a replica of a running node is opened. */
  readonly onOpen?: () => void;
}

/**
 * The state machine receives the time at least this often. With this interval, it notices a jump of
 * the wall clock soon, and an idle node still wakes rarely.
 */
const CLOCK_MS = 5000;
/**
 * The delay from the first change to the snapshot, so that a burst of changes is written together.
 */
const SOON_MS = 100;

/** A replica, with the callbacks of the latest call of `open`. */
interface Entry {
  readonly map: HostedMap;
  onReady: (error?: Error) => void;
  maySearch: () => boolean;
}

export class HostedMaps {
  readonly #host: MapHost;
  readonly #options: HostedMapsOptions;
  /** The latest replica of each store, until it is closed. */
  readonly #entries = new LazyMap<string, Entry>();
  /**
   * The replicas that have no reference. A replica that is writing its final snapshot may already
   * have a successor in `#entries`.
   */
  readonly #closing = new LazySet<HostedMap>();
  /**
   * The stores that wait to merge the next part of their snapshots. Each event-loop iteration
   * merges one part of one store.
   */
  readonly #loading: string[] = [];
  readonly #lag: LoopLag;
  #isRunning = false;
  #isSaving = false;
  #aloneAt: Instant = NEVER;
  #hasWaited = false;
  #stopClock: (() => void) | undefined;
  /** The time at which the next snapshots are written. */
  #nextSave: Instant = NEVER;
  #cancelSave: () => void = () => {};

  constructor(host: MapHost, options: HostedMapsOptions) {
    this.#host = host;
    this.#options = { ...options, pastWriters: new PastWriters() };
    this.#lag = new LoopLag(
      host,
      () =>
        options.searches !== false && this.#isRunning && (this.#isOpening || !this.knowsMembers),
      (busyMs) => host.command({ type: "clock", wallMs: host.wallMs(), busyMs }),
    );
  }

  /**
   * Adds a map, and opens it as soon as the node is running. A map that is being closed keeps its
   * store. Unless the map is closed first, `onReady` is called once, with the error if opening
   * fails. The search for replicas waits until `maySearch` returns true.
   */
  open(
    name: string,
    kind: KindNames,
    onReady: (error?: Error) => void = () => {},
    maySearch: () => boolean = () => true,
    reference: ReplicaReference = "program",
  ): HostedMap {
    const map: HostedMap = new HostedMap(name, kind, this.#host, this.#options, (error) => {
      if (!isReplicaDetached(map.state)) entry.onReady(error);
      this.changed(map.store);
    });
    const entry = { map, onReady, maySearch };
    const { store } = map;
    if (this.get(store)?.state.phase === "failed") this.close(store, true, () => {});
    if (this.get(store) !== undefined) return this.#reopen(entry, reference);
    map.acquire(reference);
    this.#entries.set(store, entry);
    if (this.#isRunning) {
      this.#setClock();
      this.#open(entry);
      this.#lag.watch();
    }
    return map;
  }

  /** Called when the node has started. */
  start(): void {
    this.#isRunning = true;
    this.#tick();
    this.#aloneAt = later(this.#host.now(), this.#options.maxJoinMs ?? Infinity);
    for (const entry of this.#entries.values()) this.#open(entry);
    this.#lag.watch();
  }

  /**
   * Whether the node has joined its cluster, or is alone. Until then, a search would find no
   * replica.
   */
  get knowsMembers(): boolean {
    const isLate = this.#host.now() >= this.#aloneAt || this.#options.hasNodeGivenUp?.() === true;
    this.#hasWaited ||= isLate && !this.#lag.isBusy;
    return this.#hasWaited || this.#options.isNodeReady?.() !== false;
  }

  /** Called when the node has become ready. */
  joined(): void {
    for (const map of this.all) map.hurry();
  }

  /**
   * Closes this node's replica of a map. Calls back when its last snapshot is written, or deleted
   * if `isKept` is false.
   */
  close(store: string, isKept: boolean, done: () => void): void {
    this.#close(store, (map) => map.close(isKept, () => {}), done);
  }

  /**
   * Works like `close`, but hands the data over first. It also calls back if a new reference
   * cancels the close.
   * @internal
   */
  release(
    store: string,
    keepsSnapshot: boolean | undefined,
    drain: ReplicaDrain,
    done: () => void,
  ): void {
    this.#close(store, (map) => map.release(keepsSnapshot, drain), done);
  }

  /** Returns the replica that owns the store with this name. @internal */
  get(store: string): HostedMap | undefined {
    const map = this.#entries.get(store)?.map;
    return map === undefined || isReplicaDetached(map.state) ? undefined : map;
  }

  /** @internal */
  get all(): HostedMap[] {
    return [...this.#entries.keys()].flatMap((store) => this.get(store) ?? []);
  }

  /** The store that has been open longest. @internal */
  get oldestStore(): string | undefined {
    for (const store of this.#entries.keys()) if (this.get(store) !== undefined) return store;
    return undefined;
  }

  /** Called when a store has emitted `mapLoading`. */
  loading(store: string): void {
    if (this.#loading.push(store) === 1) this.#loadNext();
  }

  /** Whether a map is open, and has ended its search for other replicas. */
  isReady(store: string): boolean {
    return this.get(store)?.isReady === true;
  }

  /** Called when a store has caught up with a peer, which may make its map ready. */
  markSynchronized(store: string): void {
    this.get(store)?.hurry();
  }

  /** The number of a store's changes that are in its snapshot. */
  savedChanges(store: string): number {
    return this.get(store)?.savedChanges ?? 0;
  }

  /**
   * Called when a store has changed or has merged its snapshot. With `isUrgent`, the next snapshot
   * does not wait for the interval.
   */
  changed(store: string, isUrgent = false): void {
    const map = this.get(store);
    if (isUrgent) map?.saveSoon();
    if (map !== undefined) this.#saveAt(map.saveAt(this.#options.everyMs));
  }

  /** Called when the node is about to stop. Calls back when the final snapshots are written. */
  end(done: () => void): void {
    this.#isRunning = false;
    this.#stopClock?.();
    this.#lag.stop();
    this.#cancelSave();
    const { all } = this;
    for (const map of all) map.end();
    // A slow read must not delay the snapshots of other maps.
    all.sort((a, b) => Number(a.isOpening) - Number(b.isOpening));
    inSequence(
      all,
      (map, next) => map.afterOpening(() => map.save(next)),
      () => inSequence([...this.#closing], (map, next) => map.afterClosing(next), done),
    );
  }

  get #isOpening(): boolean {
    for (const { map } of this.#entries.values()) if (map.isOpening) return true;
    return false;
  }

  #open(entry: Entry): void {
    entry.map.open(() => this.knowsMembers && entry.maySearch());
    this.#options.onOpen?.();
  }

  #reopen({ map: { store }, onReady, maySearch }: Entry, reference: ReplicaReference): HostedMap {
    const host = this.#host;
    const { map } = Object.assign(this.#entries.get(store) as Entry, { onReady, maySearch });
    const wasReady = map.isReady;
    if (this.#isRunning) host.command(mutationOf(host, store, { type: "ending", isEnding: false }));
    map.acquire(reference);
    if (wasReady) onReady();
    return map;
  }

  #close(store: string, begin: (map: HostedMap) => void, done: () => void): void {
    const map = this.get(store);
    if (map === undefined || !this.#isRunning) {
      // After `end`, an open replica still needs its entry for its last snapshot.
      if (map?.state.phase === "new") this.#entries.delete(store);
      return done();
    }
    begin(map);
    this.#closing.add(map);
    map.afterClosing(() => {
      this.#closing.delete(map);
      if (this.get(store) === undefined) this.#entries.delete(store);
      done();
    });
  }

  #loadNext(): void {
    const step = (): void => {
      const store = this.#loading.shift() as string;
      if (this.#loading.length > 0) this.#loadNext();
      this.get(store)?.loadMore();
    };
    if (this.#host.nextTurn === undefined) this.#host.after(0, step);
    else this.#host.nextTurn(step);
  }

  #tick(): void {
    if (this.#entries.size > 0) this.#setClock();
    const ms = Math.min(this.#options.everyMs, CLOCK_MS);
    this.#stopClock = this.#host.after(ms, () => this.#tick());
  }

  #setClock(): void {
    this.#host.command({ type: "clock", wallMs: this.#host.wallMs() });
  }

  #saveAt(at: Instant): void {
    if (at >= this.#nextSave || this.#isSaving || !this.#isRunning) return;
    const now = this.#host.now();
    this.#cancelSave();
    this.#nextSave = at;
    this.#cancelSave = this.#host.after(Math.max(SOON_MS, at - now), () => {
      this.#nextSave = NEVER;
      const { everyMs } = this.#options;
      this.#isSaving = true;
      inSequence(
        this.all.filter((map) => map.saveAt(everyMs) <= this.#host.now()),
        (map, next) => (this.#isRunning ? map.save(next) : next()),
        () => {
          this.#isSaving = false;
          for (const map of this.all) this.#saveAt(map.saveAt(everyMs));
        },
      );
    });
  }
}

/** Visits the maps one after the other. Visits that end synchronously do not grow the stack. */
function inSequence(
  maps: HostedMap[],
  visit: (map: HostedMap, next: () => void) => void,
  done: () => void,
): void {
  for (let map; (map = maps.shift()) !== undefined;) {
    let pending = 2;
    visit(map, () => {
      if (--pending === 0) inSequence(maps, visit, done);
    });
    if (--pending > 0) return;
  }
  done();
}
