/**
 * How a node opens a map, and when the map is ready.
 *
 *     open ──▶ read the snapshot ──▶ load ──▶ the node has joined ──▶ search ──▶ take up ──▶ ready
 *
 * A map that is closed before its search has ended is _abandoned_: its snapshot is still written, but it never becomes ready.
 *
 * The machine searches for another replica: see `protocols/maps/anti-entropy/searches.ts`.
 *
 * The store takes up its snapshot after a first comparison: it then knows what others have deleted, and deleted keys
 * stay deleted.
 * @module
 */
import { HearsayError, later, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { storeNameOf } from "./kinds/names.ts";
import type { KindNames } from "./kinds/map-kind.ts";
import type { MapMutation } from "./map-events.ts";
import { mutationOf } from "./map-host.ts";
import type { MapCommand, MapHost, MapSnapshots } from "./map-host.ts";
import type { MapStore, MapStoreConfig, MapStoreOptions } from "./map-store.ts";

/**
 * Time until the first check whether a map is ready. Events of the machine cause earlier checks.
 */
export const ASK_MS = 200;
/** The pause between checks grows to one round. Events end it sooner. */
const LONGEST_PAUSE_MS = 1000;
/** Without a search, how long a snapshot waits for a first comparison. Three rounds. */
const SNAPSHOT_WAIT_MS = 3000;

/** @internal */
export interface HostedMapOptions {
  readonly config: MapStoreConfig;
  /**
   * A name for the writes of one run of this node: short, because messages repeat it, and never used again. No write
   * then has the number of another, whatever a snapshot has lost.
   */
  readonly replica: () => string;
  /**
   * Whether the node looks for another replica at once. Otherwise the map is ready at once, and its snapshot waits for the
   * comparisons of every interval. @default true
   */
  readonly searches?: boolean;
  /** Whether there may be instances that the node has not reached. @default there are none */
  readonly hasUnreached?: () => boolean;
}

export class HostedMap {
  readonly kind: KindNames;
  /** Its name in the cluster. */
  readonly store: string;
  readonly #name: string;
  readonly #host: MapHost;
  readonly #options: HostedMapOptions;
  readonly #onReady: (error?: Error) => void;
  #state: "new" | "opening" | "open" | "failed" = "new";
  #isEnding = false;
  #isAbandoned = false;
  /** Ends the pause between two checks. */
  #hurry: (() => void) | undefined;
  /** Changes of the store that its snapshot has. */
  #savedChanges = 0;
  #isWriting = false;
  /** Writes the next snapshot, which has waited for this one. */
  #onWritten: (() => void) | undefined;
  /** Whether its snapshot is there and could not be read. Until then, it must not be replaced. */
  #isUnread = false;
  #savedAt: Instant | undefined;
  /** Wait for the last step of a large snapshot. */
  readonly #onLoaded: (() => void)[] = [];
  readonly #onOpened: (() => void)[] = [];

  /** `onReady` is called once, with the error if the map cannot be opened. */
  constructor(
    name: string,
    kind: KindNames,
    host: MapHost,
    options: HostedMapOptions,
    onReady: (error?: Error) => void,
  ) {
    this.kind = kind;
    this.store = storeNameOf(kind, name);
    this.#name = name;
    this.#host = host;
    this.#options = options;
    this.#onReady = onReady;
  }

  /** Whether the map is still being opened. */
  get isOpening(): boolean {
    return this.#state === "opening";
  }

  /** Whether the map has been opened, and its search has ended. */
  get isReady(): boolean {
    return this.#state === "open" && !this.#isAbandoned;
  }

  /** Changes of the store that its snapshot has. */
  get savedChanges(): number {
    return this.#savedChanges;
  }

  /** The next snapshot does not wait for the interval. */
  saveSoon(): void {
    this.#savedAt = undefined;
  }

  /** Opens the store. The node runs. The search begins when `knowsMembers` is true. */
  open(knowsMembers: () => boolean = () => true): void {
    this.#state = "opening";
    const { replica, config, searches = true } = this.#options;
    const { limits, maxDriftMs, forgetAfterMs, maxBytes, maxMapBytes } = config;
    const options: MapStoreOptions = {
      replica: replica(),
      limits,
      maxDriftMs,
      forgetAfterMs,
      ...(maxBytes !== undefined && { maxBytes }),
      ...(maxMapBytes !== undefined && { maxMapBytes }),
      ...(searches && { searches }),
      ...(this.#host.snapshots !== undefined && { readsSnapshot: true }),
    };
    const { store, kind } = this;
    this.#command({ type: "open", store, kind: kind.name, options }, () =>
      this.#load(knowsMembers),
    );
  }

  /** Stops looking for other replicas: the node is about to stop. */
  end(): void {
    this.#isEnding = true;
    this.hurry();
  }

  /** Checks at once whether the map is ready. */
  hurry(): void {
    this.#hurry?.();
  }

  /** Takes up the next part of a large snapshot. */
  loadMore(): void {
    const step = mutationOf(this.#host, this.store, { type: "takeUp", isNextStep: true });
    this.#host.command(step, (error) => {
      if (error === undefined && this.#isStepping) return;
      this.hurry();
      for (const next of this.#onLoaded.splice(0)) next();
    });
  }

  /** Calls back when the map has been opened, or has failed to. @internal */
  afterOpening(next: () => void): void {
    if (this.isOpening) this.#onOpened.push(next);
    else next();
  }

  /** Calls back when no snapshot is being merged in steps. @internal */
  afterLoad(next: () => void): void {
    if (this.#isStepping) this.#onLoaded.push(next);
    else next();
  }

  /** Closes the store. Its snapshot is written a last time, or deleted if `isKept` is false. */
  close(isKept: boolean, done: () => void): void {
    // A hand-over cannot have included the rows that are not merged yet, so the snapshot stays.
    const isPending = this.#host.store(this.store)?.loading.isPending === true;
    this.end();
    this.afterLoad(() => this.#close(isKept || isPending, done));
  }

  #close(isKept: boolean, done: () => void): void {
    let steps = 2;
    const next = (): void => {
      if (--steps === 0) done();
    };
    // The snapshot is made from the store itself, also when the node has forgotten it.
    if (isKept) this.save(next);
    else this.#delete(next);
    if (isKept && (this.#host.store(this.store)?.changes ?? 0) > 0) this.#offer(true);
    this.#host.command({ type: "close", store: this.store }, next);
  }

  /** When its snapshot should be written, or read again; `NEVER` if it lacks nothing. */
  saveAt(everyMs: number): Instant {
    const store = this.#host.store(this.store);
    const { snapshots } = this.#host;
    const isWritten = snapshots?.write === undefined || store === undefined;
    if (isWritten || this.#state !== "open") return NEVER;
    const isComplete = store.changes === this.#savedChanges && !this.#isUnread;
    if (isComplete || (store.isLoading && !this.#isUnread)) return NEVER;
    return this.#savedAt === undefined ? (0 as Instant) : later(this.#savedAt, everyMs);
  }

  /** Writes a snapshot if the last one lacks changes. The snapshot of before stays until the store has taken it up. */
  save(done: () => void): void {
    const store = this.#host.store(this.store);
    const { snapshots } = this.#host;
    if (this.#state !== "open" || store === undefined || snapshots?.write === undefined) {
      return done();
    }
    if (this.#isUnread) return this.#readAgain(store, snapshots, done);
    const { changes } = store;
    if (store.isLoading || changes === this.#savedChanges) return done();
    if (this.#isWriting) {
      this.#onWritten = () => this.#write(store, done);
      return;
    }
    this.#write(store, done);
  }

  /**
   * Data that only a snapshot has must stay: the snapshot could not be read, or is not loaded yet.
   */
  #delete(done: () => void): void {
    const store = this.#host.store(this.store);
    const { snapshots } = this.#host;
    if (store === undefined || snapshots?.delete === undefined) return done();
    if (this.#state !== "open" || this.#isUnread || store.isLoading) return done();
    this.#offer(false);
    const act = (): void => snapshots.delete?.(store, done);
    if (this.#isWriting) this.#onWritten = act;
    else act();
  }

  /** Tells the machine whether a search of another node must wait for this node's snapshot. */
  #offer(isKept: boolean): void {
    if (this.#host.snapshots?.isExclusive !== true) return;
    this.#host.command({ type: "kept", store: this.store, isKept });
  }

  #write(store: MapStore, done: () => void): void {
    const { changes } = store;
    this.#isWriting = true;
    this.#savedAt = this.#host.now();
    this.#host.snapshots?.write?.(store, (isWritten) => {
      this.#isWriting = false;
      if (isWritten) this.#savedChanges = changes;
      done();
      const next = this.#onWritten;
      this.#onWritten = undefined;
      next?.();
    });
  }

  #load(knowsMembers: () => boolean): void {
    const next = (): void => {
      if (this.#options.searches === false) return this.#settle();
      this.#when(knowsMembers, () => this.#search());
    };
    const store = this.#host.store(this.store);
    const { snapshots } = this.#host;
    if (store === undefined || snapshots === undefined) return next();
    snapshots.read(store, (saved) => {
      this.#isUnread = saved === "unreadable";
      if (typeof saved === "string") return this.#mutate({ type: "noSnapshot" }, next);
      const patienceMs = this.#options.searches === false ? SNAPSHOT_WAIT_MS : Infinity;
      this.#mutate({ type: "load", saved, patienceMs }, next);
    });
  }

  #readAgain(store: MapStore, snapshots: MapSnapshots, done: () => void): void {
    this.#savedAt = this.#host.now();
    snapshots.read(store, (saved) => {
      if (saved === "unreadable") return done();
      this.#isUnread = false;
      if (saved === "none") return this.save(done);
      const mutate = (mutation: MapMutation, next: () => void): void =>
        this.#host.command(mutationOf(this.#host, this.store, mutation), next);
      mutate({ type: "load", saved, patienceMs: 0 }, () => {
        mutate({ type: "takeUp" }, () => this.afterLoad(() => this.save(done)));
      });
    });
  }

  #search(): void {
    const { store: name } = this;
    const isOver = (): boolean => this.#host.store(name)?.search.isOn !== true;
    const finish = (): void => {
      const store = this.#host.store(name);
      this.#isAbandoned = store?.search.isOn !== false;
      if (store?.isLoading !== true) return this.#settle();
      // An abandoned store keeps searching, so that no other node takes it for a complete copy.
      this.#mutate({ type: "takeUp", keepsSearching: true }, () =>
        this.afterLoad(() => this.#settle()),
      );
    };
    if (this.#isEnding) return finish();
    const hasUnreached = this.#options.hasUnreached?.() === true;
    const search = { type: "search", store: name, hasUnreached, isUnread: this.#isUnread } as const;
    this.#command(search, () => this.#when(isOver, finish));
  }

  get #isStepping(): boolean {
    return this.#host.store(this.store)?.loading.isStepping === true;
  }

  /** Continues when the condition holds, or the map ends. */
  #when(holds: () => boolean, next: () => void, pauseMs: number = ASK_MS): void {
    if (this.#isEnding || holds()) return next();
    const check = (): void => {
      cancel();
      this.#hurry = undefined;
      this.#when(holds, next, Math.min(pauseMs + ASK_MS, LONGEST_PAUSE_MS));
    };
    const cancel = this.#host.after(pauseMs, check);
    this.#hurry = check;
  }

  #settle(error?: Error): void {
    this.#state = error === undefined ? "open" : "failed";
    for (const next of this.#onOpened.splice(0)) next();
    if (error !== undefined || !this.#isAbandoned) return this.#onReady(error);
    const message = `${JSON.stringify(this.#name)} was closed before it had a complete copy, because its node is shutting down`;
    this.#onReady(new HearsayError("ERR_STATE", message));
  }

  #mutate(mutation: MapMutation, next: () => void): void {
    this.#command(mutationOf(this.#host, this.store, mutation), next);
  }

  /** A refusal ends the opening. */
  #command(command: MapCommand, next: () => void): void {
    this.#host.command(command, (error) => (error === undefined ? next() : this.#settle(error)));
  }
}
