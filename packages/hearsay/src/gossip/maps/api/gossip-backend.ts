/**
 * A map, set or counter in a store that gossip replicates.
 * @module
 */
import { HearsayError, optionError } from "../../../core/kernel/index.ts";
import { storeNameOf } from "../protocol/index.ts";
import type { HostedMaps, KindNames, MapStore, ReplicaReference } from "../protocol/index.ts";
import { noop } from "../../../runtime/calls/noop.ts";
import type { BackendListener, BackendOptions, MapBackend, KeyUpdates } from "./map-backend.ts";
import type { AskedWrite, MapWrites, PendingWrite, WritingHost } from "./map-writes.ts";
import type { CheckedWriteOptions, CloseOptions } from "./write-options.ts";

/** Closes replicas. Each kind of node has its own way to hand a replica's data over. */
export interface ReplicaCloser {
  /**
   * Hands the data over to another replica, and then closes the store.
   * @param remove removes the map from the open maps, and returns the error for pending calls
   * @param onDrained called just before the store closes
   */
  close(
    store: string,
    remove: () => Error,
    options: CloseOptions,
    onDrained: () => void,
  ): Promise<void>;
  /** Closes the store without a hand-over. Pending writes reject with `closed`. */
  drop(store: string, closed: Error, keepSnapshot: boolean): Promise<void>;
  /** Keeps a store open that was about to close. Returns whether there is such a store. */
  cancel(store: string, reference: ReplicaReference): boolean;
}

export interface GossipBackendPorts {
  readonly host: WritingHost;
  readonly hosted: HostedMaps;
  readonly writes: MapWrites;
  readonly closing: ReplicaCloser;
  /** Tells the current backend of a store, which can outlive the backend that has opened it. */
  storeOpened(store: string, error?: Error): void;
}

export class GossipBackend implements MapBackend {
  readonly needsHandOver: boolean = true;
  /** The name in the cluster. */
  readonly storeName: string;
  readonly #name: string;
  readonly #kind: KindNames;
  readonly #ports: GossipBackendPorts;
  #listener: BackendListener | undefined;

  constructor(name: string, kind: KindNames, ports: GossipBackendPorts) {
    this.storeName = storeNameOf(kind, name);
    this.#name = name;
    this.#kind = kind;
    this.#ports = ports;
  }

  get store(): MapStore | undefined {
    return this.#ports.host.store(this.storeName);
  }

  get replicas(): readonly string[] {
    return this.#ports.host.replicasOf(this.storeName);
  }

  get isLoading(): boolean {
    return !this.#ports.hosted.isReady(this.storeName);
  }

  open(listener: BackendListener, _options: BackendOptions): void {
    this.#listener = listener;
    if (!this.retainStore("program"))
      this.openStore("program", (error) => this.#ports.storeOpened(this.storeName, error));
    else if (!this.isLoading) this.storeOpened();
  }

  configure({ durable }: BackendOptions): void {
    if (durable === true)
      throw optionError("durable", "false, with which the map was opened", durable);
  }

  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    return this.#ports.writes.write(this.storeName, asked, options);
  }

  updates(): KeyUpdates {
    throw noUpdatesError();
  }

  isLinearizable(): boolean {
    throw noUpdatesError();
  }

  storeOpened(error?: Error): void {
    if (error === undefined) this.#listener?.ready(this.store?.inStepWith);
    else this.#listener?.failed(error);
  }

  close(remove: () => Error, options: CloseOptions): Promise<void> {
    const release = (): Error => (this.released(), remove());
    return this.#ports.closing.close(this.storeName, release, options, () => this.drained());
  }

  evict(remove: () => Error, keepSnapshot: boolean): void {
    this.detach();
    void this.#ports.closing.drop(this.storeName, remove(), keepSnapshot);
  }

  /** Stops serving the map, and leaves the store open. */
  detach(): void {
    this.#listener = undefined;
  }

  /** Keeps a store that is being closed or lent. Returns whether there is such a store. */
  retainStore(reference: ReplicaReference): boolean {
    return this.#ports.closing.cancel(this.storeName, reference);
  }

  /** Call `resumeSearch` when `maySearch` becomes true. */
  openStore(
    reference: ReplicaReference,
    onOpened: (error?: Error) => void,
    maySearch?: () => boolean,
  ): void {
    this.#ports.hosted.open(this.#name, this.#kind, onOpened, maySearch, reference);
  }

  resumeSearch(): void {
    this.#ports.hosted.inStep(this.storeName);
  }

  /** Closes the store without a hand-over. */
  closeStore(keepSnapshot: boolean): void {
    const { host, hosted } = this.#ports;
    // Even if the snapshot cannot be deleted, it must not be served to other nodes.
    if (!keepSnapshot && host.snapshots?.isExclusive)
      host.command({ type: "kept", store: this.storeName, isKept: false });
    hosted.close(this.storeName, keepSnapshot, noop);
  }

  /** The program has closed the map, and the replica starts to drain. */
  protected released(): void {
    this.#listener = undefined;
  }

  /** The store of the released replica is about to close. */
  protected drained(): void {}
}

export function noUpdatesError(): HearsayError {
  return new HearsayError(
    "ERR_STATE",
    "updates need requests: remove the option `requests: false`",
  );
}
