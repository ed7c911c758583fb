/**
 * The default backend. It keeps a map, set or counter in a `MapStore`, which is an in-memory CRDT
 * that gossip and anti-entropy replicate.
 * @module
 */
import { HearsayError, optionError } from "../../../core/kernel/index.ts";
import { storeNameOf } from "../protocol/index.ts";
import type { HostedMaps, KindNames, MapStore, ReplicaReference } from "../protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { BackendListener, BackendOptions, MapBackend, KeyUpdates } from "./map-backend.ts";
import type { AskedWrite, MapWrites, PendingWrite, WritingHost } from "./map-writes.ts";
import type { CheckedWriteOptions, CloseOptions } from "./write-options.ts";

/** Closes replicas. Each kind of node has its own way to hand a replica's data over. */
export interface ReplicaCloser {
  /**
   * Hands the data over to another replica, and then closes the store.
   * @param remove removes the map from the open maps, and returns the error for pending calls
   * @param onDrained is called just before the store closes
   */
  close(
    store: string,
    remove: () => Error,
    options: CloseOptions,
    onDrained: () => void,
  ): Promise<void>;
  /** Closes the store without a hand-over. Pending writes reject with `closed`. */
  drop(store: string, closed: Error, keepSnapshot: boolean): Promise<void>;
  /** Cancels the pending close of a store. Returns whether there is such a store. */
  cancel(store: string, reference: ReplicaReference): boolean;
  /** Whether a store is a spare, or has not caught up since it was one. */
  isSpare(store: string): boolean;
  /** Calls back when a store that was a spare is as complete as a new replica would be. */
  catchUp(store: string, done: () => void): void;
}

export interface GossipBackendDependencies {
  readonly host: WritingHost;
  readonly hosted: HostedMaps;
  readonly writes: MapWrites;
  readonly closing: ReplicaCloser;
  /**
   * Notifies the store's current backend, because a store can outlive the backend that opened it.
   */
  storeOpened(store: string, error?: Error): void;
}

export class GossipBackend implements MapBackend {
  readonly needsHandOver: boolean = true;
  /** The store's cluster-wide name, which includes the kind. */
  readonly storeName: string;
  readonly #name: string;
  readonly #kind: KindNames;
  readonly #dependencies: GossipBackendDependencies;
  #listener: BackendListener | undefined;

  constructor(name: string, kind: KindNames, dependencies: GossipBackendDependencies) {
    this.storeName = storeNameOf(kind, name);
    this.#name = name;
    this.#kind = kind;
    this.#dependencies = dependencies;
  }

  get store(): MapStore | undefined {
    return this.#dependencies.host.store(this.storeName);
  }

  get replicas(): readonly string[] {
    return this.#dependencies.host.replicasOf(this.storeName);
  }

  get isLoading(): boolean {
    return !this.#dependencies.hosted.isReady(this.storeName);
  }

  open(listener: BackendListener, _options: BackendOptions): void {
    const { closing } = this.#dependencies;
    const wasSpare = closing.isSpare(this.storeName);
    this.#listener = listener;
    if (!this.retainStore("program"))
      this.openStore("program", (error) => this.#dependencies.storeOpened(this.storeName, error));
    else if (this.isLoading) return;
    else if (!wasSpare) this.storeOpened();
    else closing.catchUp(this.storeName, () => this.#listener === listener && this.storeOpened());
  }

  configure({ durable }: BackendOptions): void {
    if (durable === true)
      throw optionError("durable", "false, with which the map was opened", durable);
  }

  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    return this.#dependencies.writes.write(this.storeName, asked, options);
  }

  updates(): KeyUpdates {
    throw noUpdatesError();
  }

  isLinearizable(): boolean {
    throw noUpdatesError();
  }

  storeOpened(error?: Error): void {
    if (error === undefined) this.#listener?.ready(this.store?.synchronizedWith);
    else this.#listener?.failed(error);
  }

  close(remove: () => Error, options: CloseOptions): Promise<void> {
    const release = (): Error => (this.released(), remove());
    return this.#dependencies.closing.close(this.storeName, release, options, () => this.drained());
  }

  evict(remove: () => Error, keepSnapshot: boolean): void {
    this.detach();
    void this.#dependencies.closing.drop(this.storeName, remove(), keepSnapshot);
  }

  /** Stops serving the map, and leaves the store open. */
  detach(): void {
    this.#listener = undefined;
  }

  /**
   * Reuses a store that is closing, or is open only to serve its snapshot. Returns whether there is
   * such a store.
   */
  retainStore(reference: ReplicaReference): boolean {
    return this.#dependencies.closing.cancel(this.storeName, reference);
  }

  /**
   * Opens the store, and looks for a replica to copy. Call `resumeSearch` when `maySearch` becomes
   * true.
   */
  openStore(
    reference: ReplicaReference,
    onOpened: (error?: Error) => void,
    maySearch?: () => boolean,
  ): void {
    this.#dependencies.hosted.open(this.#name, this.#kind, onOpened, maySearch, reference);
  }

  resumeSearch(): void {
    this.#dependencies.hosted.markSynchronized(this.storeName);
  }

  /** Closes the store without a hand-over. */
  closeStore(keepSnapshot: boolean): void {
    const { host, hosted } = this.#dependencies;
    // Even if the snapshot cannot be deleted, it must not be served to other nodes.
    if (!keepSnapshot && host.snapshots?.isExclusive)
      host.command({ type: "kept", store: this.storeName, isKept: false });
    hosted.close(this.storeName, keepSnapshot, noop);
  }

  /** Called when the application has closed the map, before the replica hands its data over. */
  protected released(): void {
    this.#listener = undefined;
  }

  /** Called after the hand-over, just before the store closes. */
  protected drained(): void {}
}

export function noUpdatesError(): HearsayError {
  return new HearsayError(
    "ERR_STATE",
    "updates need requests: remove the option `requests: false`",
  );
}
