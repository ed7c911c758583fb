/**
 * `node.state`: each member writes its own keys, and reads the keys of all other members.
 *
 *     set ── encode ──▶ this node, immediately ──▶ all other members, eventually
 *     of(member) ◀── decode ── this node's copy of the member's state
 *                                   └──▶ watchers
 *
 * A member's state is removed when the member is gone: see docs/guides/members.md#member-state.
 * @module
 */
import {
  callOptionTable,
  checkOptions,
  HearsayError,
  isBytes,
  option,
  optionError,
} from "../../../core/kernel/index.ts";
import type { Instant, NodeEvent, OptionTable } from "../../../core/kernel/index.ts";
import { utf8Size } from "../../../core/codec/index.ts";
import { entryBytes, resolveStateConfig } from "../protocol/index.ts";
import type {
  StateChanged,
  StateCommand,
  StateConfig,
  StateDefended,
  StateLoss,
  ThreeWayExchange,
} from "../protocol/index.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import type { EventBuffer, MissedEvents } from "../../../runtime/events/emitter.ts";
import { checkPayload, copyOf } from "../../../runtime/encoding/payload.ts";
import { decodeWith, jsonEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { TopicEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { StateOptions } from "./state-options.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import { signalOf } from "../../../runtime/events/subscriptions.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";
import { bufferOf } from "../../../runtime/options/option-helpers.ts";

/** A change of a member's state: a key was set or removed. */
export type StateChange<T> =
  | { readonly type: "set"; readonly member: string; readonly key: string; readonly value: T }
  | {
      readonly type: "delete";
      readonly member: string;
      readonly key: string;
      readonly reason: StateLoss;
    };

/** Options of `node.state.set`. */
export interface StateSetOptions {
  /** The time after which the key expires on all nodes, in milliseconds. @default no expiry */
  readonly ttlMs?: number;
}

/** Selects the part of the members' state to watch. */
export interface StateWatchOptions extends SubscriptionOptions {
  /** The name of the member to watch. @default all members */
  readonly member?: string;
  /** The key to watch. @default all keys */
  readonly key?: string;
}

/** A summary of the state of one member. */
export interface StateView {
  readonly member: string;
  readonly keys: number;
  readonly bytes: number;
  /**
   * Identifies the member's current process. The value is the start time of the process in seconds
   * since 1970, or slightly more.
   */
  readonly generation: number;
  /** The number of the member's writes in this generation. */
  readonly version: number;
}

/** The dependencies that `NodeState` gets from its node. */
export interface NodeStateDependencies {
  /** @internal */
  readonly calls: Calls;
  /** Returns the protocol that stores the state. @throws HearsayError `ERR_STATE` */
  machine(): ThreeWayExchange;
  now(): Instant;
  command(command: StateCommand): void;
  undecodable(member: string, key: string, error: unknown): void;
  /** Called when this node's state has started a new generation. */
  defended(generation: number): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

// The limit is 2^40 ms, about 35 years, so that adding it to a timestamp stays exact.
/** The time to live of a key in `node.state`, in milliseconds. A longer time is rejected. */
const MAX_TTL_MS = 0x100_0000_0000;

export const STATE_SET_OPTIONS: OptionTable<{ ttlMs: number | undefined }> = callOptionTable<{
  ttlMs: number | undefined;
}>({ ttlMs: option.integer(1, MAX_TTL_MS, undefined) }, { group: "options" });

/**
 * Per-member state, available as `node.state`. Each member writes its own keys, and reads the keys
 * of all other members. See docs/guides/members.md#member-state.
 */
export class NodeState {
  readonly #config: StateConfig;
  readonly #encoding: TopicEncoding<unknown>;
  readonly #dependencies: NodeStateDependencies;
  readonly #emitter: Emitter<StateChange<unknown>>;
  /** The encoded size of the change that is being reported. */
  #bytes = 0;
  #watchers = 0;

  constructor(
    { encoding = jsonEncoding(), ...config }: StateOptions,
    dependencies: NodeStateDependencies,
  ) {
    this.#config = resolveStateConfig(config);
    this.#encoding = encoding;
    this.#dependencies = dependencies;
    this.#emitter = new Emitter(dependencies.onError, () => this.#bytes, dependencies.calls);
  }

  /** @internal */
  capacities(self: string): Capacity[] {
    const rows = this.#dependencies.machine().of(self, this.#dependencies.now());
    return [
      { kind: "stateKeys", used: rows.length, limit: this.#config.maxKeys },
      {
        kind: "stateBytes",
        used: rows.reduce((sum, row) => sum + entryBytes(row), 0),
        limit: this.#config.maxOwnerBytes,
      },
    ];
  }

  /**
   * Sets a key in this node's state. Other members see the value within a second or two.
   * @throws HearsayError `ERR_OPTION` if the key is not a string or is too long, or the value
   *   cannot be encoded; `ERR_MESSAGE_TOO_LARGE` if the value is too large; `ERR_QUEUE_FULL` if
   *   there are too many keys or bytes; `ERR_STATE`
   */
  set(key: string, value: unknown, options: StateSetOptions = {}): void {
    const { ttlMs } = STATE_SET_OPTIONS.resolve(options);
    const { maxKeyBytes, maxValueBytes } = this.#config;
    checkKey(key, maxKeyBytes);
    const bytes = this.#encode(key, value);
    checkPayload(
      bytes,
      maxValueBytes,
      "store the value elsewhere, and put a reference to it into the state",
    );
    const refusal = this.#dependencies.machine().refusal(key, bytes, this.#dependencies.now());
    if (refusal !== undefined) {
      const { maxKeys, maxOwnerBytes } = this.#config;
      const limit = refusal === "tooManyKeys" ? `${maxKeys} keys` : `${maxOwnerBytes} bytes`;
      throw this.#dependencies.calls.refused(
        new HearsayError(
          "ERR_QUEUE_FULL",
          `this node's state is at its limit of ${limit}: delete keys first`,
        ),
      );
    }
    this.#dependencies.command({ type: "set", key, value: bytes, ttlMs: ttlMs ?? 0 });
  }

  /**
   * Deletes a key from this node's state, if the key exists.
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  delete(key: string): void {
    checkKey(key, this.#config.maxKeyBytes);
    this.#dependencies.machine();
    this.#dependencies.command({ type: "delete", key });
  }

  /**
   * Returns the value of a member's key as far as this node knows, or `undefined` if the key is
   * missing or the member is gone.
   */
  get<T = unknown>(member: string, key: string): T | undefined {
    const bytes = this.#dependencies.machine().get(member, key, this.#dependencies.now());
    return bytes === undefined ? undefined : (this.#decode(member, key, bytes)?.value as T);
  }

  /**
   * Returns all keys and values of a member, in the order in which the member set them. The result
   * is empty if the member is gone.
   */
  of(member: string | { readonly name: string }): ReadonlyMap<string, unknown> {
    const name = typeof member === "string" ? member : member.name;
    const values = new Map<string, unknown>();
    for (const { key, value } of this.#dependencies.machine().of(name, this.#dependencies.now())) {
      const decoded = this.#decode(name, key, value);
      if (decoded !== undefined) values.set(key, decoded.value);
    }
    return values;
  }

  /** Returns the members that have state, including this node. */
  members(): StateView[] {
    return [...this.eachMember()];
  }

  /** @internal Like `members`, but lazy, because each item reads all keys of its member. */
  *eachMember(): IterableIterator<StateView> {
    const exchange = this.#dependencies.machine();
    for (const { owner: member, generation, version } of exchange.digests()) {
      const rows = exchange.of(member, this.#dependencies.now());
      const bytes = rows.reduce((sum, { key, value }) => sum + utf8Size(key) + value.length, 0);
      yield { member, keys: rows.length, bytes, generation, version };
    }
  }

  /** @internal Returns the keys of a member without decoding their values. */
  keysOf(member: string): string[] {
    return this.#dependencies
      .machine()
      .of(member, this.#dependencies.now())
      .map(({ key }) => key);
  }

  /** Calls `handler` for every future change, until you call the returned function. */
  watch<T = unknown>(
    handler: (change: StateChange<T>) => void,
    options: StateWatchOptions = {},
  ): Unsubscribe {
    const signal = signalOf(checkOptions(options), WATCH_NAMES);
    const filtered = (change: StateChange<unknown>): unknown =>
      isWatched(change, options) && handler(change as StateChange<T>);
    return this.#emitter.subscriptions.add(signal, () => {
      const offs = [this.#emitter.on("set", filtered), this.#emitter.on("delete", filtered)];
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
   * state again with `of()` after such an item.
   */
  changes<T = unknown>(
    options: StateWatchOptions & Partial<EventBuffer> = {},
  ): AsyncIterableIterator<StateChange<T> | MissedEvents> & Disposable {
    const defaults = this.#dependencies.buffer;
    const { member, key, ...buffer } = checkOptions(options, { ...WATCH_NAMES, ...defaults });
    const limits = bufferOf(defaults, buffer);
    this.#watchers++;
    const all = this.#emitter.events(limits, () => {
      this.#watchers--;
    });
    const watched = { ...(member !== undefined && { member }), ...(key !== undefined && { key }) };
    return new WatchedChanges<T>(all, watched);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<StateChange<unknown> | MissedEvents> {
    return this.changes();
  }

  /** @internal */
  start(): void {}

  /** @internal */
  deliver(event: NodeEvent): boolean {
    if (event.type === "stateDefended") {
      this.#dependencies.defended((event as StateDefended).generation);
      return true;
    }
    if (event.type !== "stateChanged") return false;
    if (this.#watchers > 0) this.#emitChange(event as StateChanged);
    return true;
  }

  #emitChange({ owner: member, key, value: bytes, reason }: StateChanged): void {
    this.#bytes = key.length + (bytes?.length ?? 0);
    if (bytes === undefined) {
      this.#emitter.emit({ type: "delete", member, key, reason: reason as StateLoss });
      return;
    }
    const decoded = this.#decode(member, key, bytes);
    if (decoded !== undefined) this.#emitter.emit({ type: "set", member, key, ...decoded });
  }

  /** @internal Ends every iterator. */
  close(): void {
    this.#emitter.close();
  }

  #decode(member: string, key: string, bytes: Uint8Array): { readonly value: unknown } | undefined {
    try {
      return { value: decodeWith(this.#encoding, bytes) };
    } catch (error) {
      this.#dependencies.undecodable(member, key, error);
      return undefined;
    }
  }

  #encode(key: string, value: unknown): Uint8Array {
    let bytes: unknown;
    try {
      bytes = this.#encoding.encode(value);
    } catch (error) {
      const why = error instanceof Error ? `: ${error.message}` : "";
      const message = `the encoding of the state cannot encode the value of ${key}${why}`;
      throw new HearsayError("ERR_OPTION", message, { option: "value", cause: error });
    }
    if (isBytes(bytes)) return copyOf(bytes);
    const message = `the encoding of the state returned ${typeof bytes} instead of bytes`;
    throw new HearsayError("ERR_OPTION", message, { option: "encoding", expected: "a Uint8Array" });
  }
}

/** An iterator over the changes that match the watch options. */
class WatchedChanges<T> implements AsyncIterableIterator<StateChange<T> | MissedEvents> {
  readonly #all: AsyncIterableIterator<StateChange<unknown> | MissedEvents>;
  readonly #options: StateWatchOptions;

  constructor(
    all: AsyncIterableIterator<StateChange<unknown> | MissedEvents>,
    options: StateWatchOptions,
  ) {
    this.#all = all;
    this.#options = options;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.dispose](): void {
    void this.return();
  }

  async next(): Promise<IteratorResult<StateChange<T> | MissedEvents>> {
    for (;;) {
      const result = await this.#all.next();
      const { done, value } = result;
      if (done === true || value.type === "missed" || isWatched(value, this.#options)) {
        return result as IteratorResult<StateChange<T> | MissedEvents>;
      }
    }
  }

  return(): Promise<IteratorResult<StateChange<T> | MissedEvents>> {
    return (this.#all.return as () => Promise<IteratorResult<MissedEvents>>).call(this.#all);
  }
}

const WATCH_NAMES = { member: true, key: true, signal: true };

function isWatched(change: StateChange<unknown>, { member, key }: StateWatchOptions): boolean {
  return (
    (member === undefined || change.member === member) && (key === undefined || change.key === key)
  );
}

/** @throws HearsayError `ERR_OPTION` */
function checkKey(key: unknown, maxBytes: number): void {
  const expected = `a string of 1 to ${maxBytes} bytes`;
  if (typeof key !== "string" || key === "") throw optionError("key", expected, key);
  if (utf8Size(key) > maxBytes) throw optionError("key", expected, key);
}
