/**
 * Tracks who is present in one room, across all instances. `node.presence` creates it.
 *
 * A key, such as a user, is present while at least one live member tracks it.
 * @see docs/guides/members.md#presence
 * @module
 */
import { HearsayError, optionError } from "../../../core/kernel/index.ts";
import { READY_NAMES } from "../../../runtime/options/ready-options.ts";
import type { ReadyOptions } from "../../../runtime/options/ready-options.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";
import { jsonText } from "../../../runtime/encoding/topic-encoding.ts";
import type { KeyEntries } from "./key-entries.ts";
import type { NodePresence } from "./node-presence.ts";
import type { PresenceChange } from "./presence-table.ts";
import { signalOf } from "../../../runtime/events/subscriptions.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";

/** A key that is present in a room. */
export interface Present<Meta = unknown> {
  readonly key: string;
  /** One `meta` for each time that the key is tracked, in the same order on all nodes. */
  readonly metas: readonly Meta[];
}

/** The changes in a room. Each key appears in at most one of the lists. */
export interface PresenceDiff<Meta = unknown> {
  /** Keys that have become present. */
  readonly joins: readonly Present<Meta>[];
  /** Keys that no member tracks any more, with their last `metas`. */
  readonly leaves: readonly Present<Meta>[];
  /** Keys that remain present, with their new `metas`. */
  readonly updates: readonly Present<Meta>[];
}

/** An entry that this node tracks. With `using`, it is removed at the end of the block. */
export interface Tracked<Meta = unknown> extends Disposable {
  /**
   * Replaces the entry's `meta`. It throws the same errors as `track`, and does nothing after
   * `untrack`.
   */
  update(meta: Meta): void;
  /** Removes the entry. You can call it more than once, even after the node has stopped. */
  untrack(): void;
}

/**
 * The maximum size, in bytes, of the name of a presence room, and of a presence key. Keys of maps
 * have the same limit.
 */
const MAX_PRESENCE_KEY_BYTES = 1024;
/**
 * The maximum number of characters in the `meta` of a presence entry, as JSON. Every member stores
 * every entry.
 */
const MAX_META_LENGTH = 16_384;
/** Up to this many `metas` of a change are a plain property, which `console.log` prints. */
const EAGER_METAS = 32;

/**
 * A presence room, returned by `node.presence`. A key, such as a user id, is present while at least
 * one live member tracks it. See docs/guides/members.md#presence.
 */
export class Presence<Meta = unknown> {
  /** The name of the room. */
  readonly room: string;
  readonly #node: NodePresence;

  /** @internal */
  constructor(room: string, node: NodePresence) {
    checkShortText("room", room, MAX_PRESENCE_KEY_BYTES);
    this.room = room;
    this.#node = node;
    node.open();
  }

  /**
   * Resolves when this node has the entries of all live members that use presence. Until then,
   * `list` may be incomplete. If the node cannot reach its seeds or the instances that discovery
   * lists, the promise resolves and the node emits `trouble`.
   * @throws HearsayError `ERR_STATE` if the node closes first; with `complete`, `ERR_SEPARATED` if
   *   instances are unreachable; `ERR_OPTION`; the signal's reason if the signal aborts
   */
  ready(options: ReadyOptions = {}): Promise<void> {
    return this.#node.calls.abortable(
      async () => {
        const { complete = false } = options;
        if (typeof complete !== "boolean") throw optionError("complete", "true or false", complete);
        await this.#node.ready(complete);
      },
      options,
      READY_NAMES,
    );
  }

  /**
   * Marks a key as present until you call `untrack` or this process exits. Call `track` once for
   * each connection.
   * @throws HearsayError `ERR_OPTION`, also if JSON cannot represent `meta`;
   *   `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  track(key: string, meta?: Meta, options?: SubscriptionOptions): Tracked<Meta> {
    checkShortText("key", key, MAX_PRESENCE_KEY_BYTES);
    const misplaced = (meta as SubscriptionOptions | null | undefined)?.signal;
    if (typeof misplaced?.addEventListener === "function") {
      const message = "meta: the options come third: call track(key, undefined, { signal })";
      throw new HearsayError("ERR_OPTION", message, { option: "meta" });
    }
    const text = textOf(meta);
    let ref: number | undefined;
    const untrack = this.#node.subscriptions.add(signalOf(options), () => {
      const added = (ref = this.#node.track(this.room, key, text));
      return () => {
        ref = undefined;
        this.#node.untrack(added);
      };
    });
    return {
      update: (next) => {
        if (ref !== undefined) this.#node.track(this.room, key, textOf(next), ref);
      },
      untrack,
      [Symbol.dispose]: untrack,
    };
  }

  /** Returns one entry for each key that is present, sorted by key. */
  list(): Present<Meta>[] {
    return Array.from(this.keys(), (key) => this.get(key) as Present<Meta>);
  }

  /**
   * Returns the keys behind `after` in ascending order. The agent lists a large room in parts.
   * @internal
   */
  keys(after?: string): Iterable<string> {
    return this.#node.table.keys(this.room, after);
  }

  /**
   * Returns the entry of one key, or `undefined` if the key is absent.
   * @throws HearsayError `ERR_OPTION`
   */
  get(key: string): Present<Meta> | undefined {
    if (typeof key !== "string") throw optionError("key", "a string", key);
    const entries = this.#node.table.entries(this.room, key);
    return entries.size === 0 ? undefined : presentOf(key, entries);
  }

  /**
   * Calls `watcher` with all future joins, leaves and updates, including those of this node. If
   * `watcher` throws, the node emits `trouble`.
   * @returns a function that removes the watcher
   * @throws HearsayError `ERR_OPTION`
   */
  watch(watcher: (diff: PresenceDiff<Meta>) => void, options?: SubscriptionOptions): Unsubscribe {
    if (typeof watcher !== "function") throw optionError("watcher", "a function", watcher);
    return this.#node.subscriptions.add(signalOf(options), () =>
      this.#node.watch(this.room, (changes) => watcher(diffOf(changes))),
    );
  }
}

function diffOf<Meta>(changes: readonly PresenceChange[]): PresenceDiff<Meta> {
  const [joins, leaves, updates]: [Present<Meta>[], Present<Meta>[], Present<Meta>[]] = [
    [],
    [],
    [],
  ];
  for (const { key, before, after } of changes) {
    if (after.size === 0) leaves.push(changedOf(key, before));
    else (before.size === 0 ? joins : updates).push(changedOf(key, after));
  }
  return { joins, leaves, updates };
}

const SOURCE = Symbol("source");

interface LazyPresent {
  readonly key: string;
  readonly [SOURCE]: { readonly entries: KeyEntries; parsed?: Present };
}

/**
 * All lazy entries share this getter. V8 allocates a getter of an object literal in the old
 * generation, where it would keep its entries alive until a full collection.
 */
const LAZY_METAS: PropertyDescriptor = {
  enumerable: true,
  get(this: LazyPresent) {
    const source = this[SOURCE];
    return (source.parsed ??= presentOf(this.key, source.entries)).metas;
  },
};

/** Many watchers only need the key, so the `metas` of a crowded key are parsed on first use. */
function changedOf<Meta>(key: string, entries: KeyEntries): Present<Meta> {
  if (entries.size <= EAGER_METAS) return presentOf(key, entries);
  const present = Object.defineProperty({ key }, SOURCE, { value: { entries } });
  return Object.defineProperty(present, "metas", LAZY_METAS) as Present<Meta>;
}

function presentOf<Meta>(key: string, entries: KeyEntries): Present<Meta> {
  const metas = entries.mapMetas((meta) => (meta === "" ? undefined : JSON.parse(meta)) as Meta);
  return { key, metas };
}

/** @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE` */
function textOf(meta: unknown): string {
  let text;
  try {
    text = meta === undefined ? "" : jsonText(meta);
  } catch (cause) {
    const details = { option: "meta", expected: "a value that JSON can represent", cause };
    throw new HearsayError("ERR_OPTION", `meta: ${(cause as Error).message}`, details);
  }
  if (text.length <= MAX_META_LENGTH) return text;
  const expected = `at most ${MAX_META_LENGTH} characters of JSON`;
  const message = `meta: expected ${expected}, got ${text.length}. Keep large values in a map`;
  throw new HearsayError("ERR_MESSAGE_TOO_LARGE", message, { expected, received: text.length });
}
