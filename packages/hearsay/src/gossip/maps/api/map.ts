/**
 * The replicated map that `node.map` returns. This class encodes, decodes and validates values; a
 * `MapBackend` stores and replicates them.
 *
 *     set ── encode ──▶ local replica ──▶ some replicas immediately ──▶ all replicas eventually
 *                          │
 *     get ◀── decode ──────┴──▶ watchers
 *
 * If two nodes write a key concurrently, the later write wins or the map keeps both values,
 * depending on the option `conflict`. See docs/maps.md.
 * @module
 */
import {
  abortable,
  checkInteger,
  HearsayError,
  isBytes,
  optionError,
} from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { MapRowChange } from "../protocol/index.ts";
import { parseJson, isSameEncoding, schemaOf } from "../../../runtime/schemas/schema-encoding.ts";
import type { SchemaEncoding } from "../../../runtime/schemas/schema-encoding.ts";
import type { Written } from "../../../runtime/schemas/schema.ts";
import { valueOf } from "../../../runtime/schemas/validator.ts";
import type { Validated, Validation } from "../../../runtime/schemas/validator.ts";
import { NO_VALUE, ValidationQueue } from "../../../runtime/schemas/validation-queue.ts";
import { decodeWith, jsonEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { TopicEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type {
  ClearOptions,
  CloseOptions,
  KeyOptions,
  CheckedUpdateOptions,
  ReadOptions,
  UpdateOptions,
  SetOptions,
  WriteOptions,
  WriteResult,
} from "./write-options.ts";
import { READ_OPTIONS, UPDATE_OPTIONS, SET_OPTIONS, WRITE_OPTIONS } from "./write-options.ts";
import { andThen } from "./value-change.ts";
import type { ChangeValues } from "./value-change.ts";
import { copyOf } from "../../../runtime/encoding/payload.ts";
import { SharedValue } from "./shared-value.ts";
import type { ReplicaChecks, ScannedPage } from "./map-backend.ts";
import type { SharedPorts } from "./shared-value.ts";
import { callOwn } from "../../../runtime/calls/caller-frames.ts";

/** A change of a map: a key was set or deleted. */
export type MapChange<V> =
  | {
      readonly type: "set";
      readonly map: string;
      readonly key: string;
      /** The new value, as `get` returns it. */
      readonly value: V;
      /**
       * The new values, as `all` returns them. There are several values after concurrent writes.
       */
      readonly values: readonly V[];
      /** Whether this node made the change. */
      readonly isLocal: boolean;
    }
  | {
      readonly type: "delete";
      readonly map: string;
      readonly key: string;
      readonly value?: undefined;
      readonly values?: undefined;
      readonly isLocal: boolean;
    };

/**
 * Combines the concurrent values of a key into one value. The latest value comes first in `values`.
 */
export type MergeValues<V> = (values: readonly V[], key: string) => V;

/** How a map encodes its values (JSON by default), and how it merges concurrent values. */
export interface MapForm<V> {
  readonly encoding: TopicEncoding<V> | undefined;
  readonly merge: MergeValues<V> | undefined;
}

const JSON_VALUES: TopicEncoding<unknown> = jsonEncoding<unknown>();

/**
 * A replicated key-value store, returned by `node.map`. Each node that opens the map holds a full
 * copy in memory, so reads are local. See docs/maps.md.
 */
export class ReplicatedMap<V = unknown, Input = any> extends SharedValue<MapChange<V>> {
  #form: MapForm<V>;
  readonly #checks: ReplicaChecks | undefined;
  /** These queues keep calls and changes in order while an asynchronous schema validates them. */
  readonly #calls: ValidationQueue;
  readonly #changes: ValidationQueue;

  constructor(name: string, form: MapForm<V>, ports: SharedPorts, checks?: ReplicaChecks) {
    super(name, ports, ["set", "delete"]);
    this.#checks = checks;
    this.#form = form;
    this.#calls = new ValidationQueue(`map ${JSON.stringify(name)}`, ports.after);
    this.#changes = new ValidationQueue(`map ${JSON.stringify(name)}`, ports.after);
  }

  /** The number of keys that have a value. */
  get size(): number {
    return this.contents?.size ?? 0;
  }

  /**
   * Returns the local value of a key, or `undefined` if the key is missing or the node has not
   * started. If the key has concurrent values, all nodes return the result of `merge`, or else the
   * latest value. With JSON, a `Date` reads back as a string unless a schema revives it, for
   * example with `z.coerce.date()`.
   * @throws HearsayError `ERR_OPTION` if the map has an asynchronous schema, which rules out all
   *   synchronous reads of values; use `latest` instead
   */
  get(key: string): V | undefined {
    return this.#settled(this.all(key), key);
  }

  /**
   * Returns all concurrent values of a key, latest first and in the same order on all nodes. A
   * last-writer-wins map has at most one value per key. The next `set` replaces all of the values.
   */
  all(key: string): V[] {
    const schema = this.#schema;
    const values: V[] = [];
    for (const bytes of this.contents?.values(key) ?? []) {
      const outcome = schema ? schema.readNow(bytes) : this.#decode(bytes);
      if (outcome === undefined) throw schema?.asynchronous();
      if (outcome.error === undefined) values.push(outcome.value);
      else this.ports.undecodable(key, outcome.error);
    }
    return values;
  }

  /**
   * Reads a key from the map's leader, or from the database if the map is durable. With a policy or
   * a database, the result is never older than an update that has resolved on any node.
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`, `ERR_TIMEOUT`; `ERR_NO_OWNER` if the policy
   *   does not let this side of a partition continue
   */
  latest(key: string, options: ReadOptions = {}): Promise<V | undefined> {
    return this.ports.calls.run(async () => {
      this.ports.checkLookupKey(key);
      const checked = READ_OPTIONS.resolve(options);
      const all = await this.#inOrder(checked, () => this.ports.updates().read(key, checked));
      const outcomes = valueOf(await this.#changes.inTime(this.#decodeAll(all)));
      return this.#settled(this.#readable(key, outcomes), key);
    }, options);
  }

  /** Whether the key has a value on this node. */
  has(key: string): boolean {
    return (this.contents?.values(key).length ?? 0) > 0;
  }

  /**
   * With `copies: "all"`, the result says how many replicas have confirmed the write, and names the
   * others.
   */
  set(
    key: string,
    value: Written<V, Input>,
    options: SetOptions & { readonly copies: "all" },
  ): Promise<WriteResult>;
  /**
   * Sets the value of a key. By default, the promise resolves as soon as this node has the write.
   * With `copies`, it resolves when that many other replicas have confirmed the write, and in a
   * durable map it resolves after the commit. If the map has a schema, pass the schema's input
   * type.
   * @throws HearsayError `ERR_OPTION` if the key is not a string or is too long, or the value
   *   cannot be encoded; `ERR_INVALID` if the schema rejects the value; `ERR_MESSAGE_TOO_LARGE` if
   *   the value is too large; `ERR_QUEUE_FULL` if the map is full; `ERR_TIMEOUT` if too few
   *   replicas confirm the write in time; `ERR_STATE` if the node is not running; `ERR_DATABASE`,
   *   with `mayHaveRun`, if a durable write does not commit in time
   */
  set(key: string, value: Written<V, Input>, asked?: SetOptions): Promise<void>;
  set(key: string, value: unknown, asked?: SetOptions): Promise<WriteResult | void> {
    return this.ports.calls.run(() => {
      this.ports.checkKey(key);
      const options = SET_OPTIONS.resolve(asked);
      const { ttlMs } = options;
      const schema = this.#schema;
      if (schema === undefined) {
        return this.write({ type: "set", key, value: this.#encode(value as V), ttlMs }, options);
      }
      return abortable(async () => {
        const result = await this.#calls.add(schema.write(value), (outcome) =>
          this.write(
            { type: "set", key, value: this.#checked(valueOf(outcome).bytes), ttlMs },
            options,
          ),
        );
        // As with a synchronous schema, watchers receive the change before the call resolves.
        await this.#changes.pending;
        return result;
      }, options);
    }, asked);
  }

  /**
   * With `copies: "all"`, the result says how many replicas have confirmed the write, and names the
   * others.
   */
  delete(key: string, options: WriteOptions & { readonly copies: "all" }): Promise<WriteResult>;
  /**
   * Deletes a key. In a last-writer-wins map, the deletion overrides all earlier writes on any
   * node, even if this node has not seen the key. In an observed-remove map, it removes only the
   * values that this node has seen, so concurrent writes survive, and before `ready()` the call
   * waits for this node's copy.
   * @throws HearsayError as `set` does
   */
  delete(key: string, options?: WriteOptions): Promise<void>;
  delete(key: string, options?: WriteOptions): Promise<WriteResult | void> {
    return this.ports.calls.run(async () => {
      this.ports.checkKey(key);
      const checked = WRITE_OPTIONS.resolve(options);
      return this.#inOrder(checked, () => this.write({ type: "delete", key }, checked));
    }, options);
  }

  /**
   * Updates a value atomically with a compare-and-swap. `fn` receives the leader's current value,
   * and runs again if the value changes before the leader applies the result. Return `undefined` to
   * delete the key. The map needs `durable` or a `policy`. In a durable map, the database takes the
   * leader's role. If the map has a schema, `fn` receives the schema's output type and returns its input type, and the call
   * resolves with the output type.
   * @returns the new value, which `get` returns on other nodes a moment later
   * @throws HearsayError as `set` does; `ERR_OPTION` if the map has neither `policy` nor `durable`;
   *   any error that `fn` throws; `ERR_TIMEOUT`; `ERR_HANDLER` if
   *   the leader rejects the value; `ERR_NO_OWNER` if the policy does not allow updates on this
   *   side of a partition. After a `RequestError` with `mayHaveRun`, the update may have been
   *   applied
   */
  update(
    key: string,
    fn: (
      value: V | undefined,
    ) => Written<V, Input> | undefined | Promise<Written<V, Input> | undefined>,
    options: UpdateOptions = {},
  ): Promise<V | undefined> {
    return this.ports.calls.run(() => {
      this.ports.checkKey(key);
      if (typeof fn !== "function") throw optionError("fn", "a function", fn);
      const checked = UPDATE_OPTIONS.resolve(options);
      this.#checkChoice("update");
      return this.#update(key, fn, checked);
    }, options);
  }

  /** No default is safe without a database: one halts small clusters, and the other repeats numbers. */
  #checkChoice(call: string): void {
    this.checkOpen();
    if (!this.ports.lacksChoice()) return;
    const message = `${call}() needs a database or a policy for map ${JSON.stringify(this.name)}. On every node, open the map with one of: { durable: true }, which needs the option database, and a commit for each call; { policy: "majority" }, which rejects calls without a majority of the map's instances; { policy: "all" }, which always answers, but a crash or a partition can lose updates and repeat numbers. To count without a result, use node.counter()`;
    throw new HearsayError("ERR_OPTION", message, { option: "policy", received: undefined });
  }

  async #update(
    key: string,
    fn: (value: V | undefined) => unknown,
    checked: CheckedUpdateOptions,
  ): Promise<V | undefined> {
    let result: V | undefined;
    const encode: (value: unknown) => ReturnType<ChangeValues> = (value) => {
      const schema = this.#schema;
      result = value as V | undefined;
      if (result === undefined) return undefined;
      if (schema === undefined) return this.#encode(result);
      return andThen(this.#calls.inTime(schema.write(result)), (outcome) => {
        const { bytes, output } = valueOf(outcome);
        result = output;
        return this.#checked(bytes);
      });
    };
    const change: ChangeValues = (all) =>
      andThen(this.#changes.inTime(this.#decodeAll(all)), (decoded) => {
        // Unlike `get`, an update fails if a value cannot be decoded or merged, because its result
        // replaces all values.
        const values = valueOf(decoded).map(valueOf);
        const { merge } = this.#form;
        const current = merge && values.length > 1 ? merge(values, key) : values[0];
        return andThen(callOwn(fn, current), encode);
      });
    await this.#inOrder(checked, () => this.ports.updates().update(key, change, checked));
    this.countWrite();
    return result;
  }

  /**
   * Reads and deletes a key atomically, for example to redeem a one-time token. At most one caller
   * in the cluster gets the value, even across crashes and partitions, so the map needs a `policy`
   * or `durable`. The call sees every `update` that has resolved on any node, and in a durable map
   * also every `set`.
   * @returns the value, or `undefined` if the key is missing, has expired or was already taken. A
   *   value from before a possible loss of updates, such as an `ERR_MEMORY_LOST`, counts as taken
   * @throws HearsayError as `update` does; `ERR_OPTION` if the map has neither `policy` nor
   *   `durable`. After an error with `mayHaveRun`, the key may have been deleted although no caller
   *   got the value
   */
  take(key: string, options: ReadOptions = {}): Promise<V | undefined> {
    return this.ports.calls.run(async () => {
      this.ports.checkLookupKey(key);
      const { timeoutMs, signal } = READ_OPTIONS.resolve(options);
      this.checkOpen();
      if (!this.ports.isLinearizable()) {
        const message = `take() needs a database or a policy for map ${JSON.stringify(this.name)}, because otherwise a crash or a partition can give a value to two callers. On every node, open the map with { durable: true }, or without a database with { policy: "majority" }`;
        throw new HearsayError("ERR_OPTION", message, { option: "policy", received: "all" });
      }
      let taken: V | undefined;
      await this.#update(key, (value) => void (taken = value), { timeoutMs, signal, isTake: true });
      return taken;
    }, options);
  }

  /**
   * Atomically adds an integer to the value of a key, treating a missing key as 0. The map's leader
   * applies the additions in order, so every addition counts and gets its own result. The map needs
   * `durable` or a `policy`. In a durable map, the database takes the leader's role.
   * @returns the new number, which `get` returns on other nodes a moment later
   * @throws HearsayError `ERR_OPTION`, also if the map has a schema or a custom encoding, or has
   *   neither `policy` nor `durable`;
   *   `ERR_STATE`; a `RequestError` with `ERR_HANDLER` if the current value is not an integer.
   *   After an error with `mayHaveRun`, the addition may have been applied
   */
  add(
    this: ReplicatedMap<number>,
    key: string,
    amount = 1,
    options: UpdateOptions = {},
  ): Promise<number> {
    return this.ports.calls.run(async () => {
      this.ports.checkKey(key);
      checkInteger("amount", amount, -Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
      const checked = UPDATE_OPTIONS.resolve(options);
      this.checkOpen();
      if (this.#form.encoding !== undefined) {
        throw optionError(
          "encoding",
          "none, because add() works only on JSON numbers",
          "a schema or an encoding",
        );
      }
      this.#checkChoice("add");
      const sum = await this.ports.updates().add(key, amount, checked);
      this.countWrite();
      return sum;
    }, options);
  }

  /**
   * Deletes all keys that this node currently has, or only the keys with a `prefix`. Each key is
   * deleted as by `delete`. Keys that are set during the call, or that have not reached this node
   * yet, remain. Before `ready()`, the call waits for this node's copy.
   * @throws HearsayError as `set` does; some keys may already have been deleted
   */
  clear(options: ClearOptions = {}): Promise<void> {
    return this.ports.calls.run(
      async () => this.#calls.add(NO_VALUE, (turn) => (valueOf(turn), this.deleteChosen(options))),
      options,
    );
  }

  /**
   * Closes the map on this node, which ends its iterators and watchers. Earlier writes complete
   * first. The data stays in the cluster, and you can open the map again later. The promise resolves
   * when another live replica, or a spare replica on this node, has all of the data, or else the
   * node emits `trouble`.
   * @throws HearsayError `ERR_OPTION`
   */
  override close(options: CloseOptions = {}): Promise<void> {
    return this.ports.calls.runClose(async () =>
      this.#calls.add(NO_VALUE, () => this.closeNow(options)),
    );
  }

  /**
   * Iterates over the local keys, optionally only those with a `prefix`. The order differs between
   * nodes. As with a `Map`, the iteration includes keys that are set while it runs.
   * @throws HearsayError `ERR_OPTION`
   */
  keys(options: KeyOptions = {}): IterableIterator<string> {
    return this.chosenKeys(options);
  }

  /**
   * Iterates over the local values, optionally only those of keys with a `prefix`.
   * @throws HearsayError `ERR_OPTION`
   */
  values(options: KeyOptions = {}): IterableIterator<V> {
    return this.#read(this.chosenKeys(options), (_key, value) => value);
  }

  /**
   * Iterates over the local keys and their values, optionally only the keys with a `prefix`. You
   * can also write `for (const [key, value] of map)`.
   * @throws HearsayError `ERR_OPTION`
   */
  entries(options: KeyOptions = {}): IterableIterator<[key: string, value: V]> {
    return this.#read<[string, V]>(this.chosenKeys(options), (key, value) => [key, value]);
  }

  /** The same as `entries()`. */
  [Symbol.iterator](): IterableIterator<[key: string, value: V]> {
    return this.entries();
  }

  /**
   * Iterates over the keys that have concurrent values on this node, with all values of each key.
   */
  *conflicts(): IterableIterator<[key: string, values: V[]]> {
    for (const key of this.store?.conflicts() ?? []) yield [key, this.all(key)];
  }

  /**
   * @internal Returns one page of entries from the database, or all local entries if the map is not
   * durable. Session stores use this method.
   */
  scan(after: string | undefined): Promise<ScannedPage<V>> {
    return this.ports.calls.run(async () => {
      this.checkOpen();
      const page = await this.ports.scan(after);
      if (page === undefined) return { entries: [...this], next: undefined };
      const entries = page.entries.flatMap(([key, bytes]) =>
        this.#readable(key, [this.#decode(bytes)]).map((value) => [key, value] as const),
      );
      return { entries, next: page.next };
    });
  }

  /**
   * @internal Returns the stored JSON of a key if the schema is asynchronous, and otherwise
   * `undefined`. The dashboard uses this method.
   */
  unvalidated(key: string): unknown[] | undefined {
    const schema = this.#schema;
    const stored = this.contents?.values(key) ?? [];
    if (schema === undefined || stored.every((bytes) => schema.readNow(bytes))) return undefined;
    return stored.map(parseJson).flatMap((json) => (json.error === undefined ? [json.value] : []));
  }

  /** @internal The completeness checks that backups use. Every map of a cluster node has them. */
  get checks(): ReplicaChecks {
    return this.#checks as ReplicaChecks;
  }

  /**
   * @internal Returns the encoded value of a last-writer-wins key and its expiry time, for backups.
   */
  getStored(key: string): { bytes: Uint8Array; expiresAt: number | undefined } | undefined {
    this.checkOpen();
    const [bytes] = this.contents?.values(key) ?? [];
    if (bytes === undefined) return undefined;
    const table = this.ports.table();
    const expiresAt = table ? table.row(key)?.expiresAt : this.store?.map.rowsAt(key)[0]?.expires;
    return { bytes, expiresAt };
  }

  /** @internal Throws if the arguments of `setStored` are invalid. Backups use this method. */
  checkStored(key: string, bytes: Uint8Array, options: SetOptions): void {
    this.ports.checkKey(key);
    this.ports.checkValue(bytes);
    SET_OPTIONS.resolve(options);
  }

  /** @internal Works like `set`, but takes an encoded value. Backups use this method. */
  setStored(key: string, bytes: Uint8Array, asked: SetOptions): Promise<WriteResult | void> {
    return this.ports.calls.run(() => {
      this.ports.checkKey(key);
      const options = SET_OPTIONS.resolve(asked);
      const value = this.#checked(copyOf(bytes));
      return this.write({ type: "set", key, value, ttlMs: options.ttlMs }, options);
    }, asked);
  }

  /**
   * @internal Resolves when the calls that are waiting for an asynchronous schema have been
   * executed.
   */
  get validating(): Promise<void> | undefined {
    return this.#calls.pending;
  }

  /**
   * @internal Adds the missing options when the map is opened again, for example after `holdAll`
   * has opened it without an encoding. `configure` applies the other options; if it throws, the map
   * is unchanged.
   * @throws HearsayError `ERR_OPTION`
   */
  form(
    { encoding = this.#form.encoding, merge = this.#form.merge }: MapForm<V>,
    configure?: () => void,
  ): void {
    const known = this.#form;
    if (known.encoding !== undefined && !isSameEncoding(encoding, known.encoding)) {
      throw optionError("encoding", "the value that the map was opened with", "another");
    }
    if (known.merge !== undefined && merge !== known.merge) {
      throw optionError("merge", "the value that the map was opened with", "another");
    }
    configure?.();
    this.#form = { encoding, merge };
  }

  /** @internal */
  protected override earlierCalls(): Promise<void> | undefined {
    return this.validating;
  }

  protected tell(row: MapRowChange, isLocal: boolean): void {
    const [map, { key }] = [this.name, row];
    void this.#changes.add(this.#decodeAll(row.values), (decoded) => {
      if (decoded.error !== undefined) return this.ports.undecodable(key, decoded.error);
      if (decoded.value.length === 0) return this.emit({ type: "delete", map, key, isLocal }, row);
      const values = this.#readable(key, decoded.value);
      if (values.length === 0) return;
      const value = this.#settled(values, key) as V;
      this.emit({ type: "set", map, key, value, values, isLocal }, row);
    });
  }

  get #schema(): SchemaEncoding<V> | undefined {
    return schemaOf(this.#form.encoding);
  }

  /**
   * Runs `call` after the earlier calls that are waiting for an asynchronous schema.
   * @throws HearsayError `ERR_STATE`
   */
  #inOrder<R>(options: AbortOptions, call: () => R | Promise<R>): R | Promise<R> {
    this.checkOpen();
    if (this.#calls.pending === undefined) return call();
    const inTurn = async (): Promise<R> =>
      this.#calls.add(NO_VALUE, (turn) => (valueOf(turn), this.checkOpen(), call()));
    return abortable(inTurn, options);
  }

  #encoding(): TopicEncoding<V> {
    return this.#form.encoding ?? (JSON_VALUES as TopicEncoding<V>);
  }

  #decode(bytes: Uint8Array): Validated<V> {
    try {
      return { value: decodeWith(this.#encoding(), bytes) };
    } catch (error) {
      return { error: (error ?? new Error(`the encoding throws ${error}`)) as Error };
    }
  }

  #decodeAll(all: readonly Uint8Array[]): Validation<Validated<V>[]> {
    const schema = this.#schema;
    const each = all.map((bytes) => (schema ? schema.read(bytes) : this.#decode(bytes)));
    if (!each.some((one) => one instanceof Promise)) return { value: each as Validated<V>[] };
    return Promise.all(each).then((value) => ({ value }));
  }

  *#read<T>(keys: Iterable<string>, itemOf: (key: string, value: V) => T): IterableIterator<T> {
    for (const key of keys) {
      const value = this.get(key);
      if (value !== undefined) yield itemOf(key, value);
    }
  }

  #settled(values: readonly V[], key: string): V | undefined {
    const { merge } = this.#form;
    if (values.length < 2 || merge === undefined) return values[0];
    try {
      return merge(values, key);
    } catch (error) {
      this.ports.onError(error);
      return values[0];
    }
  }

  /** Returns the decoded values, and reports the values that could not be decoded. */
  #readable(key: string, outcomes: readonly Validated<V>[]): V[] {
    const values: V[] = [];
    for (const outcome of outcomes) {
      if (outcome.error === undefined) values.push(outcome.value);
      else this.ports.undecodable(key, outcome.error);
    }
    return values;
  }

  #checked(bytes: Uint8Array): Uint8Array {
    this.ports.checkValue(bytes);
    return bytes;
  }

  #encode(value: V): Uint8Array {
    let bytes: unknown;
    try {
      bytes = this.#encoding().encode(value);
    } catch (error) {
      if (error instanceof HearsayError && error.code === "ERR_INVALID") throw error;
      const why = error instanceof Error ? `: ${error.message}` : "";
      const message = `the encoding of map ${this.name} cannot encode this value${why}`;
      throw new HearsayError("ERR_OPTION", message, { option: "value", cause: error });
    }
    // An application's encoding may reuse its buffer.
    if (isBytes(bytes)) return this.#checked(this.#form.encoding ? copyOf(bytes) : bytes);
    const message = `the encoding of map ${this.name} returned ${typeof bytes} instead of bytes`;
    throw new HearsayError("ERR_OPTION", message, { option: "encoding", expected: "a Uint8Array" });
  }
}
