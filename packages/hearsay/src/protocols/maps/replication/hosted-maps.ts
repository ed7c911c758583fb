/**
 * The maps of a node while it runs, on sockets and in the simulator.
 *
 *     start ───▶ every map is opened             see HostedMap
 *        └─────▶ every some seconds              the machine gets the time
 *     changed ─▶ a snapshot                      soon after the first change, then at most once in an interval
 *     end ─────▶ the last snapshots
 *
 * @module
 */
import { later, LazyMap, LazySet, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { HostedMap } from "./hosted-map.ts";
import type { HostedMapOptions } from "./hosted-map.ts";
import type { KindNames } from "./kinds/map-kind.ts";
import { LoopLag } from "./loop-lag.ts";
import type { MapHost } from "./map-host.ts";

/** @internal */
export interface HostedMapsOptions extends HostedMapOptions {
  /** Ms between two snapshots of a map that changes. */
  readonly everyMs: number;
  /** Whether the node knows its cluster. Call `joined` when that changes. @default it does */
  readonly isNodeReady?: () => boolean;
  /** Ms from the start after which maps no longer wait for that, unless the node is overloaded. @default no limit */
  readonly maxJoinMs?: number;
  /** Whether the node has stopped waiting for its cluster. An overloaded node may just not have read the answer yet. @default false */
  readonly hasNodeGivenUp?: () => boolean;
}

/**
 * The machine gets the time as often, at least. It notices a step of the wall clock soon, and an
 * idle node wakes rarely.
 */
const CLOCK_MS = 5000;
/** From a first change to the snapshot: changes that come together are written together. */
const SOON_MS = 100;

export class HostedMaps {
  readonly #host: MapHost;
  readonly #options: HostedMapsOptions;
  /** By name in the cluster. */
  readonly #maps = new LazyMap<string, HostedMap>();
  /** Maps that are being closed, and may still be taking up their snapshots. */
  readonly #closing = new LazySet<HostedMap>();
  /** Stores that wait for the next step of their snapshots. All of them share one step in each event-loop iteration. */
  readonly #loading: string[] = [];
  readonly #lag: LoopLag;
  #isRunning = false;
  #isSaving = false;
  #aloneAt: Instant = NEVER;
  #hasWaited = false;
  #stopClock: (() => void) | undefined;
  /** When the next snapshots are written. */
  #nextSave: Instant = NEVER;
  #cancelSave: () => void = () => {};
  /** Waits for maps that are still being opened, and for snapshots that are being written. */
  #onEnd: (() => void) | undefined;

  constructor(host: MapHost, options: HostedMapsOptions) {
    this.#host = host;
    this.#options = options;
    this.#lag = new LoopLag(
      host,
      () =>
        options.searches !== false && this.#isRunning && (this.#isOpening || !this.knowsMembers),
      (busyMs) => host.command({ type: "clock", wallMs: host.wallMs(), busyMs }),
    );
  }

  /** Adds a map, and opens it as soon as the node runs. `onReady` is called once, with the error if that fails, unless the map is closed before. The search of a running node waits for `maySearch`. */
  open(
    name: string,
    kind: KindNames,
    onReady: (error?: Error) => void = () => {},
    maySearch: () => boolean = () => true,
  ): HostedMap {
    const map = new HostedMap(name, kind, this.#host, this.#options, (error) => {
      if (this.#maps.get(map.store) === map) onReady(error);
      this.changed(map.store);
      this.#tryEnd();
    });
    this.#maps.set(map.store, map);
    if (this.#isRunning) {
      this.#setClock();
      map.open(() => this.knowsMembers && maySearch());
      this.#lag.watch();
    }
    return map;
  }

  /** The node runs. */
  start(): void {
    this.#isRunning = true;
    this.#tick();
    this.#aloneAt = later(this.#host.now(), this.#options.maxJoinMs ?? Infinity);
    for (const map of this.#maps.values()) map.open(() => this.knowsMembers);
    this.#lag.watch();
  }

  /** Whether the node has joined its cluster, or is alone. Before that, it would find no replica. */
  get knowsMembers(): boolean {
    const isLate = this.#host.now() >= this.#aloneAt || this.#options.hasNodeGivenUp?.() === true;
    this.#hasWaited ||= isLate && !this.#lag.isBusy;
    return this.#hasWaited || this.#options.isNodeReady?.() !== false;
  }

  /** The node has become ready. */
  joined(): void {
    for (const map of this.#maps.values()) map.hurry();
  }

  /** This node no longer holds a map. Calls back when its last snapshot is written, or deleted if `isKept` is false. */
  close(store: string, isKept: boolean, done: () => void): void {
    const map = this.#maps.get(store);
    this.#maps.delete(store);
    if (map === undefined || !this.#isRunning) return done();
    this.#closing.add(map);
    map.close(isKept, () => {
      this.#closing.delete(map);
      done();
    });
  }

  /** @internal */
  get(store: string): HostedMap | undefined {
    return this.#maps.get(store);
  }

  /** A store has emitted `mapLoading`. */
  loading(store: string): void {
    if (this.#loading.push(store) === 1) this.#loadNext();
  }

  /** Whether a map is open, and has ended its search for other replicas. */
  isReady(store: string): boolean {
    return this.#maps.get(store)?.isReady === true;
  }

  /** A store has everything that another node has: perhaps its map need not wait any longer. */
  inStep(store: string): void {
    this.#maps.get(store)?.hurry();
  }

  /** The changes of a store that its snapshot has. */
  savedChanges(store: string): number {
    return this.#maps.get(store)?.savedChanges ?? 0;
  }

  /** A store has changed, or has taken up its snapshot. With `isUrgent`, its snapshot does not wait for the interval. */
  changed(store: string, isUrgent = false): void {
    const map = this.#maps.get(store);
    if (isUrgent) map?.saveSoon();
    if (map !== undefined) this.#saveAt(map.saveAt(this.#options.everyMs));
  }

  /** The node is about to stop. Calls back when the last snapshots are written. */
  end(done: () => void): void {
    this.#isRunning = false;
    this.#stopClock?.();
    this.#lag.stop();
    this.#cancelSave();
    this.#onEnd = done;
    for (const map of this.#maps.values()) map.end();
    this.#tryEnd();
  }

  get #isOpening(): boolean {
    for (const map of this.#maps.values()) if (map.isOpening) return true;
    return false;
  }

  #loadNext(): void {
    const step = (): void => {
      const store = this.#loading.shift();
      if (this.#loading.length > 0) this.#loadNext();
      for (const map of [...this.#closing, ...this.#maps.values()]) {
        if (map.store === store) return map.loadMore();
      }
    };
    if (this.#host.nextTurn === undefined) this.#host.after(0, step);
    else this.#host.nextTurn(step);
  }

  #tick(): void {
    if (this.#maps.size > 0) this.#setClock();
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
      const due = [...this.#maps.values()].filter((map) => map.saveAt(everyMs) <= this.#host.now());
      this.#save(due, () => {
        for (const map of this.#maps.values()) this.#saveAt(map.saveAt(everyMs));
        this.#tryEnd();
      });
    });
  }

  #tryEnd(): void {
    const done = this.#onEnd;
    if (done === undefined || this.#isSaving || this.#isOpening) return;
    this.#onEnd = undefined;
    this.#save([...this.#maps.values()], done);
  }

  /** Writes the snapshots of maps that have changed, one after the other. */
  #save(maps: HostedMap[], done: () => void): void {
    this.#isSaving = true;
    const next = (): void => {
      const map = maps.shift();
      if (map !== undefined) return map.save(next);
      this.#isSaving = false;
      done();
    };
    next();
  }
}
