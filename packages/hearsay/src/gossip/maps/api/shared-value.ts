/**
 * The base class of replicated maps, sets and counters. Reads use the local replica, writes go to
 * the backend, and watchers receive every change.
 *
 *     write ──▶ local replica ──▶ other replicas: immediately, or by anti-entropy after a failure
 *                  │
 *     read  ◀──────┴──▶ watchers
 *
 * @module
 */
import {
  checkOptions,
  abortable,
  HearsayError,
  optionError,
  refuseOptions,
  SECOND_MS,
  within,
} from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { KindLabel, MapEvent, MapRowChange, MapStore } from "../protocol/index.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import type { EventBuffer, MissedEvents } from "../../../runtime/events/emitter.ts";
import { inspection, showAs } from "../../../runtime/calls/inspection.ts";
import { noop } from "../../../runtime/noop.ts";
import { asObject, bufferOf } from "../../../runtime/options/option-helpers.ts";
import { CLEAR_OPTIONS, CLOSE_OPTIONS, KEY_OPTIONS, WRITE_OPTIONS } from "./write-options.ts";
import type {
  ClearOptions,
  CloseOptions,
  KeyOptions,
  CheckedWriteOptions,
} from "./write-options.ts";
import { EarlyDeletions } from "./early-deletions.ts";
import { partialError } from "./map-reports.ts";
import type { KeyUpdates, MapTable, ScannedPage } from "./map-backend.ts";
import type { AskedWrite, PendingWrite } from "./map-writes.ts";
import { READY_NAMES } from "../../../runtime/options/ready-options.ts";
import type { ReadyOptions } from "../../../runtime/options/ready-options.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { signalOf } from "../../../runtime/events/subscriptions.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";

/** The status of a map, set or counter that a node has open. */
export interface MapView {
  readonly name: string;
  /** The conflict resolution of a map, or else `set` or `counter`. */
  readonly kind: KindLabel;
  /** The number of keys that have a value, or the number of elements in a set. */
  readonly keys: number;
  /**
   * The estimated memory use in bytes, including tombstones, as counted against `maps.maxBytes`.
   */
  readonly bytes: number;
  /** The number of keys that have concurrent values. */
  readonly conflicts: number;
  /**
   * The number of tombstones, which are kept because other nodes may not have seen the deletion.
   */
  readonly deleted: number;
  /** The names of the other live replicas. */
  readonly holders: readonly string[];
  /**
   * The number of this node's writes since it opened the map. `changes` counts the changes made by
   * all nodes.
   */
  readonly writes: number;
  readonly changes: number;
  readonly watchers: number;
  /** The number of changes that slow iterators have missed. */
  readonly missed: number;
  /** Whether the map is durable. The property is absent for a map that is not. */
  readonly isDurable?: true;
  /**
   * Whether a durable map is still migrating, so that `add`, `update` and `latest` wait. A
   * migration lasts while replicas without `durable` remain or their data is being imported. The
   * property is present only if the map is durable.
   */
  readonly isMigrating?: boolean;
}

const KEYS_EXPECTED = 'an object, such as { prefix: "user:" }';

/** What a map, set or counter needs from its node. */
export interface SharedPorts {
  /** @internal */
  readonly calls: Calls;
  readonly kind: KindLabel;
  /** @throws HearsayError `ERR_OPTION` */
  checkKey(key: string): void;
  /**
   * Validates the key for `latest` and `take`. In an in-memory map, a key that is too long counts
   * as missing, as it does for `get`.
   * @throws HearsayError `ERR_OPTION`
   */
  checkLookupKey(key: string): void;
  /** @throws HearsayError `ERR_MESSAGE_TOO_LARGE` */
  checkValue(bytes: Uint8Array): void;
  /**
   * Returns `undefined` if the write has already completed.
   * @throws HearsayError if the state machine refuses the write
   */
  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined;
  /** @throws HearsayError `ERR_STATE` if the node has requests disabled */
  updates(): KeyUpdates;
  /**
   * Whether a quorum or the database stores each acknowledged update.
   * @throws HearsayError as `updates` does
   */
  isLinearizable(): boolean;
  /** See `MapBackend.lacksChoice`. */
  lacksChoice(): boolean;
  isPartial(): boolean;
  /**
   * If the map was in doubt, resolves when it has the rows of the members that have returned.
   * @throws HearsayError `ERR_SEPARATED` while an unreachable member may have rows that it lacks
   */
  resolveDoubt?(): Promise<void> | undefined;
  trouble(error: HearsayError): void;
  /** Reads a page of rows from the database. Returns `undefined` if the map is not durable. */
  scan(after: string | undefined): Promise<ScannedPage> | undefined;
  /** The rows of a durable map, which has no `store`. */
  table(): MapTable | undefined;
  /** Whether the map is migrating to the database, or `undefined` if the map is not durable. */
  isMigrating(): boolean | undefined;
  store(): MapStore | undefined;
  holders(): readonly string[];
  ready(options: AbortOptions): Promise<void>;
  /**
   * Returns the error if the replica has refused an oversized key or value in the last few seconds.
   */
  tooLarge(): HearsayError | undefined;
  isLoading(): boolean;
  useAsCache(maxBytes: number): void;
  /** Closes this node's replica. */
  close(options: CloseOptions): Promise<void>;
  /** Reports that the encoding cannot decode the value of a key. */
  undecodable(key: string, error: unknown): void;
  onError(error: unknown): void;
  readonly after: After;
  readonly buffer: EventBuffer;
}

/**
 * The number of deletions that `clear` has in flight at a time. They take a few milliseconds, and
 * are far fewer than `MAX_AWAITED`.
 */
const CLEARED_AT_ONCE = 500;

type Changed = Extract<MapEvent, { readonly type: "mapChanged" }>;

export abstract class SharedValue<C extends { readonly type: string }> {
  readonly name: string;
  protected readonly ports: SharedPorts;
  readonly #emitter: Emitter<C>;
  /** The values that the `type` of a change can have. */
  readonly #types: readonly C["type"][];
  /** The encoded size of the change that is being delivered. */
  #bytes = 0;
  /** For each running call of `clear`, the keys that were written since it began. */
  readonly #clearings = new Set<Set<string>>();
  #earlyDeletions: EarlyDeletions | undefined;
  #writes = 0;
  #changes = 0;
  #watchers = 0;
  #hasReportedPartial = false;
  /** The reason why writes are refused, once the map or its node has closed. */
  #ended: string | undefined;

  constructor(name: string, ports: SharedPorts, types: readonly C["type"][]) {
    this.name = name;
    this.ports = ports;
    this.#types = types;
    this.#emitter = new Emitter(ports.onError, () => this.#bytes, ports.calls);
  }

  /**
   * Resolves when this node has a complete copy, or when every live member has confirmed that it
   * has no copy. From then on, this node receives each write immediately. You can write before the
   * promise resolves, but reads can miss data until then.
   *
   * If this node's memory is full, or the last replica is lost or unreachable, the promise resolves
   * with a partial copy and the node emits `trouble`.
   * @throws HearsayError `ERR_STATE` if the map or its node closes first; with `complete`,
   *   `ERR_QUEUE_FULL`, `ERR_MESSAGE_TOO_LARGE` or `ERR_SEPARATED` if the copy is partial;
   *   `ERR_OPTION`; the signal's reason if the signal aborts
   */
  ready(options: ReadyOptions = {}): Promise<void> {
    return this.ports.calls.run(() => {
      if (checkOptions(options, READY_NAMES).complete === undefined)
        return this.ports.ready(options);
      return this.#readyAs(options);
    }, options);
  }

  /** @internal Whether only the database has all rows, as for durable sessions. */
  get isPartial(): boolean {
    return this.#ended === undefined && this.ports.isPartial();
  }

  /**
   * @internal Limits the memory for tombstones in a last-writer-wins map that is ready. The map may
   * then lose old values.
   */
  useAsCache(maxBytes: number): void {
    if (this.#ended === undefined) this.ports.useAsCache(maxBytes);
  }

  /** Calls `handler` for every future change, until you call the returned function. */
  watch(handler: (change: C) => void, options?: SubscriptionOptions): Unsubscribe {
    return this.#emitter.subscriptions.add(signalOf(options), () => {
      const offs = this.#types.map((type) => this.#emitter.on(type, handler));
      this.#watchers++;
      return () => {
        this.#watchers--;
        for (const off of offs) off();
      };
    });
  }

  /**
   * Returns an async iterator over all future changes. If the reader is too slow and the buffer
   * overflows, the oldest changes are dropped, and a `missed` item reports their number. Read the
   * current values again after such an item.
   */
  changes(
    buffer: Partial<EventBuffer> & SubscriptionOptions = {},
  ): AsyncIterableIterator<C | MissedEvents> & Disposable {
    const changes = this.#emitter.events(bufferOf(this.ports.buffer, buffer), () => {
      this.#watchers--;
    });
    this.#watchers++;
    return changes;
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<C | MissedEvents> {
    return this.changes();
  }

  /**
   * Returns the status of the map, set or counter, including its size, its conflicts and its other
   * replicas.
   */
  view(): MapView {
    const { store, contents } = this;
    const table = this.#table;
    const isMigrating = this.ports.isMigrating();
    return {
      name: this.name,
      kind: this.ports.kind,
      keys: contents?.size ?? 0,
      bytes: table?.bytes ?? store?.budget.bytes ?? 0,
      conflicts: [...(store?.conflicts() ?? [])].length,
      deleted: table?.deleted ?? store?.map.tombstones ?? 0,
      holders: contents === undefined ? [] : this.ports.holders(),
      writes: this.#writes,
      changes: this.#changes,
      watchers: this.#watchers,
      missed: this.#emitter.missed,
      ...(isMigrating !== undefined && { isDurable: true, isMigrating }),
    };
  }

  static {
    showAs(this.prototype, (value) => #inspect in value && value.#inspect());
  }

  #inspect(): string {
    const { name, ports } = this;
    const type = ports.kind === "set" ? "Set" : ports.kind === "counter" ? "Counter" : "Map";
    if (this.#ended !== undefined)
      return inspection(`Replicated${type}`, { name, state: "closed" });
    const state = ports.isLoading() ? "loading" : "ready";
    const size = type === "Counter" ? undefined : (this.contents?.size ?? 0);
    return inspection(`Replicated${type}`, { name, state, size });
  }

  /** @internal */
  deliver({ changes, isLocal }: Pick<Changed, "changes" | "isLocal">): void {
    this.#changes += changes.length;
    for (const written of this.#clearings) {
      for (const { key, values } of changes) if (values.length > 0) written.add(key);
    }
    if (this.#watchers === 0) return;
    for (const change of changes) this.tell(change, isLocal);
  }

  /**
   * Closes this replica, which ends its iterators and watchers. The data stays in the cluster, and
   * you can open the same name again later. The promise resolves when another live replica has all
   * of this replica's data, or else the node emits `trouble`.
   * @throws HearsayError `ERR_OPTION`
   */
  close(options: CloseOptions = {}): Promise<void> {
    return this.ports.calls.runClose(() => this.closeNow(options));
  }

  /** @internal */
  protected async closeNow(options: CloseOptions): Promise<void> {
    CLOSE_OPTIONS.resolve(options);
    if (this.#ended !== undefined) return;
    this.end(`${JSON.stringify(this.name)} is closed: open it again`);
    await this.ports.close(options);
  }

  /**
   * Deletes the data on all nodes, and closes this replica. Writes from before the call stay deleted,
   * including those of a replica that is unreachable for up to `maps.forgetAfterMs`. Other nodes that
   * have the name open see it become empty, and any node can use the name again.
   * @throws HearsayError `ERR_STATE` if the replica or its node is closed; `ERR_DATABASE` if a
   *   deletion of a durable map does not commit in time, in which case you can repeat the call
   */
  destroy(): Promise<void> {
    const options: unknown = arguments[0];
    return this.ports.calls.run(async () => {
      refuseOptions(options);
      this.checkOpen();
      await this.earlierCalls();
      await this.ports.ready({});
      const everywhere = WRITE_OPTIONS.resolve({ copies: "all" });
      if (this.#table === undefined) {
        await this.deleteChosen({});
        await this.write({ type: "destroy" }, everywhere);
      } else {
        this.checkOpen();
        await this.#removeScanned("", async (key) =>
          this.write({ type: "delete", key }, everywhere),
        );
      }
      // Wait for the next second, because a counter's marker destroys all sums that begin in this
      // second.
      if (this.ports.kind === "counter")
        await new Promise<void>((resolve) => this.ports.after(SECOND_MS, resolve));
      // Keep the snapshot, because no other replica may have saved the marker yet.
      await this.closeNow(this.#table === undefined ? { keepSnapshot: true } : {});
    });
  }

  /** @internal Whether the replica has the marker of `destroy`, and no values. */
  get isDestroyed(): boolean {
    const { store } = this;
    return store?.isEmpty === true && store.map.rowsAt(store.kind.destruction.key).length > 0;
  }

  /** @internal Resolves when the calls that wait for a schema have run. */
  protected earlierCalls(): Promise<void> | undefined {
    return undefined;
  }

  /**
   * @internal Ends every iterator. Later writes are refused with the `reason` of the first call.
   */
  end(reason: string): void {
    this.#ended ??= reason;
    this.#emitter.close();
  }

  /** The local store, or `undefined` while the node is not running and after `close`. */
  protected get store(): MapStore | undefined {
    return this.#ended === undefined ? this.ports.store() : undefined;
  }

  /** The local keys and values, whether the map is in memory or durable. */
  protected get contents(): Pick<MapStore, "size" | "values" | "keys"> | undefined {
    return this.#table ?? this.store;
  }

  get #table(): MapTable | undefined {
    return this.#ended === undefined ? this.ports.table() : undefined;
  }

  /** Decodes a change, and passes it to `emit`. */
  protected abstract tell(change: MapRowChange, isLocal: boolean): void;

  /** Delivers a change to the watchers. The size of `row` counts against their buffer limits. */
  protected emit(change: C, row: MapRowChange): void {
    if (this.#ended !== undefined) return;
    this.#bytes = row.values.reduce((sum, { length }) => sum + length, row.key.length);
    this.#emitter.emit(change);
  }

  /** @throws HearsayError `ERR_STATE` */
  protected checkOpen(): void {
    if (this.#ended !== undefined) throw new HearsayError("ERR_STATE", this.#ended);
  }

  /** @internal */
  protected readonly countWrite = (): void => void this.#writes++;

  /** Returns `undefined` if the write has already completed. */
  protected write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    const changes = this.store?.changes;
    const pending = this.#write(asked, options);
    if (asked.type === "set") this.#earlyDeletions?.onSet(asked.key);
    // A deletion in a last-writer-wins map also overrides the writes that arrive later.
    if (asked.type !== "delete" || this.ports.kind === "last-writer-wins") return pending;
    if (!this.ports.isLoading()) return pending;
    const repeated = this.#repeatWhenReady(options, (isSpared) =>
      isSpared(asked.key) ? pending : this.#send(asked, options),
    );
    // If the first pass has deleted the key, only that pass waits for the copies.
    if (this.store?.changes === changes) return repeated;
    return Promise.all([repeated, pending]).then(([result]) => result);
  }

  #write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    const pending = this.#send(asked, options);
    if (pending === undefined) this.#writes++;
    else pending.then(this.countWrite, noop);
    return pending;
  }

  #send(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    this.checkOpen();
    return options.signal === undefined
      ? this.ports.write(asked, options)
      : abortable(async () => this.ports.write(asked, options), options);
  }

  #repeatWhenReady<T>(
    { signal }: AbortOptions,
    remove: (isSpared: (key: string) => boolean) => T | Promise<T>,
  ): Promise<T> {
    const ready = this.ports.ready({ signal });
    return (this.#earlyDeletions ??= new EarlyDeletions()).repeat(ready, remove);
  }

  /** @throws HearsayError `ERR_OPTION` */
  protected chosenKeys(options: KeyOptions): IterableIterator<string> {
    const { prefix } = KEY_OPTIONS.resolve(asObject(options, KEYS_EXPECTED));
    this.#reportPartial();
    return this.#keysWith(prefix);
  }

  /**
   * @internal Returns the local keys with a prefix in ascending order, starting behind `after`. A
   * key may have been deleted by the time it is yielded. The agent's listings use this method.
   */
  sortedKeys(prefix: string, after: string | undefined): Iterable<string> {
    this.#reportPartial();
    return (this.#table ?? this.store)?.sortedKeys(prefix, after) ?? [];
  }

  /**
   * Reports instead of throwing, because an exception would abort a loop over `node.maps()`, which
   * also visits the maps of adapters.
   */
  #reportPartial(): void {
    if (!this.isPartial || this.#hasReportedPartial) return;
    this.#hasReportedPartial = true;
    const message = `iterating ${JSON.stringify(this.name)} yields only recently used sessions, because only the database has all sessions: use all() or clear() of the session store`;
    this.ports.trouble(new HearsayError("ERR_OPTION", message));
  }

  /**
   * Deletes the local keys that the options select, except keys that are written during the call.
   * If the map is not ready, the call also waits for its copy, and deletes the keys of that copy.
   */
  protected async deleteChosen(asked: ClearOptions): Promise<void> {
    const { prefix, ...options } = CLEAR_OPTIONS.resolve(asObject(asked, KEYS_EXPECTED));
    // A prefix that is accidentally `undefined` must not delete all keys.
    if ("prefix" in asked && asked.prefix === undefined)
      throw optionError("prefix", "text", undefined);
    this.checkOpen();
    const clear = (isSpared?: (key: string) => boolean): Promise<void> =>
      this.#clear(prefix, options, isSpared);
    if (this.isPartial || !this.ports.isLoading()) return clear();
    await Promise.all([clear(), this.#repeatWhenReady(options, clear)]);
  }

  async #clear(
    prefix: string,
    options: CheckedWriteOptions,
    isSpared: ((key: string) => boolean) | undefined,
  ): Promise<void> {
    this.checkOpen();
    const written = new Set<string>();
    const remove = async (key: string): Promise<unknown> =>
      isSpared?.(key) === true ? undefined : this.#write({ type: "delete", key }, options);
    if (this.isPartial) return this.#removeScanned(prefix, remove);
    let deletions: Promise<unknown>[] = [];
    this.#clearings.add(written);
    try {
      for (const key of this.#keysWith(prefix)) {
        if (written.has(key) || deletions.push(remove(key)) < CLEARED_AT_ONCE) continue;
        await Promise.all(deletions);
        await this.ports.calls.pause(deletions.length);
        deletions = [];
      }
      await Promise.all(deletions);
    } finally {
      this.#clearings.delete(written);
    }
  }

  /**
   * Deletes the keys that a scan of the database finds. This includes keys that change during the
   * call, because in a partial map even a read counts as a change.
   */
  async #removeScanned(prefix: string, remove: (key: string) => Promise<unknown>): Promise<void> {
    let after: string | undefined;
    do {
      const page = (await this.ports.scan(after)) as ScannedPage;
      await Promise.all(
        page.entries.flatMap(([key]) => (key.startsWith(prefix) ? remove(key) : [])),
      );
      this.checkOpen();
      after = page.next;
    } while (after !== undefined);
  }

  async #readyAs(options: ReadyOptions): Promise<void> {
    const { complete } = options;
    if (typeof complete !== "boolean") throw optionError("complete", "true or false", complete);
    await this.ports.ready(options);
    const resolved = complete ? this.ports.resolveDoubt?.() : undefined;
    if (resolved !== undefined) await within(resolved, options).then(() => this.checkOpen());
    const { store } = this;
    if (store === undefined) this.checkOpen();
    const tooLarge = complete ? this.ports.tooLarge() : undefined;
    if (tooLarge !== undefined) throw tooLarge;
    const gap = store?.search.gap;
    // A store that was full completes its copy once it has free capacity again.
    if (!complete || gap === undefined || (gap === "full" && store?.isSynchronized === true))
      return;
    throw partialError(this.name, gap);
  }

  *#keysWith(prefix: string): IterableIterator<string> {
    yield* this.contents?.keys(prefix) ?? [];
  }
}
