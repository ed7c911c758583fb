/**
 * `@hearsay/adapters/cacheable`: keeps `cacheable` caches on several instances in sync, without
 * Redis.
 *
 * @example
 * ```ts
 * import { createProvider } from "@hearsay/adapters/cacheable";
 * import { createKeyvStore } from "@hearsay/adapters/keyv";
 * import { Cacheable } from "cacheable";
 *
 * const cache = new Cacheable({
 *   secondary: createKeyvStore(),
 *   sync: { qified: createProvider() },
 * });
 * ```
 * @module
 */
import { randomUUID } from "node:crypto";
import type { HearsayNode } from "hearsay";
import { Channels, channelsName } from "../channels/channels.ts";
import type { ChannelsOptions, Envelope } from "../channels/channels.ts";
import { LatestWrites } from "../channels/latest-writes.ts";
import { callListener, pause } from "../node/calls.ts";
import { installedVersion } from "../node/installed-version.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { requireVersion } from "../node/versions.ts";
import { splitKey } from "../stores/namespaces.ts";
import { refusalListeners } from "../stores/refusals.ts";
import type { Refusal } from "../stores/refusals.ts";
import type { StoreChange } from "../stores/store-rows.ts";
import { mapNameOf } from "../stores/store-options.ts";
import { watchStore } from "../stores/store-watchers.ts";

export type { ChannelsOptions } from "../channels/channels.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

/** A message of qified, which `cacheable` uses. */
export interface QifiedMessage {
  readonly id: string;
  readonly providerId: string;
  // oxlint-disable-next-line typescript/no-explicit-any -- as qified declares it
  readonly data: any;
  readonly timestamp?: number;
  readonly headers?: Record<string, string>;
}

/** A subscription of qified. */
export interface QifiedHandler {
  readonly id?: string;
  readonly handler: (message: QifiedMessage) => Promise<void>;
}

/** The number of a durable store's refusals that wait for the cache's message. */
const MAX_REFUSALS = 1000;

/** A message provider of qified. */
export class HearsayProvider {
  /** Identifies this provider in its messages. */
  readonly id: string = `hearsay ${randomUUID()}`;
  /** The handlers that are subscribed to each topic. */
  subscriptions: Map<string, QifiedHandler[]> = new Map();
  readonly #node: HearsayNode;
  readonly #channels: Channels;
  readonly #writes = new LatestWrites();
  /** The running handlers of the latest change to each key. */
  readonly #running = new Map<string, Promise<unknown>>();
  /** The deletion topics of the caches whose secondary store is a hearsay store. */
  readonly #followed = new Set<string>();
  /** The refusals of a durable store, by deletion topic and key. */
  readonly #refusals = new Map<string, Refusal>();
  readonly #now: () => number;

  /** @internal */
  constructor(node: NodeOrOptions, options: ChannelsOptions) {
    const name = channelsName(options);
    const program = programNode(node);
    this.#node = program.node;
    this.#now = () => program.platform.wallMs();
    this.#channels = new Channels(program, name, {
      receive: (topic, message) => this.#receive(topic, message as QifiedMessage),
      dropping,
      closed: () => {
        for (const unwatch of unwatchers) unwatch();
        listeners.delete(onRefusal);
      },
    });
    const onRefusal = (refusal: Refusal): Promise<void> => this.#onRefusal(refusal);
    const listeners = refusalListeners(program.node, name).add(onRefusal);
    const unwatchers = [false, true].map((isDurable) => {
      const store = mapNameOf("keyv", name, isDurable);
      return watchStore(program.node, store, (change) => this.#follow(change));
    });
  }

  /** Sends a message to the subscribers of all instances, this one included. */
  async publish(topic: string, message: Omit<QifiedMessage, "providerId">): Promise<void> {
    const sent = { ...message, providerId: this.id };
    const timestamp = this.#now();
    const keys = Array.from(dropping(topic, sent), ([key]) => key);
    for (const key of keys) this.#writes.add(key, timestamp, this.id);
    this.#channels.publish(topic, keys.length === 0 ? sent : { ...sent, timestamp });
    this.#deliver(topic, sent);
    for (const key of keys) {
      const refusal = this.#refusals.get(key);
      if (this.#refusals.delete(key)) await refusal?.drop();
    }
    await pause(this.#node);
  }

  /** Adds a handler. */
  async subscribe(topic: string, handler: QifiedHandler): Promise<void> {
    this.subscriptions.set(topic, [...(this.subscriptions.get(topic) ?? []), handler]);
  }

  /** Removes one handler, or all handlers of a topic. */
  async unsubscribe(topic: string, id?: string): Promise<void> {
    const left = (this.subscriptions.get(topic) ?? []).filter(
      (one) => id !== undefined && one.id !== id,
    );
    if (left.length === 0) this.subscriptions.delete(topic);
    else this.subscriptions.set(topic, left);
  }

  /** Closes the provider. Also closes the node if the adapter created it. */
  async close(): Promise<void> {
    this.subscriptions.clear();
    await this.#channels.close();
  }

  /** The same as `close`. */
  disconnect(): Promise<void> {
    return this.close();
  }

  /**
   * Drops the primary copy of a key that has changed in the secondary store. cacheable sends
   * nothing for `clear`, and after a failure an invalidation can arrive before the store has the
   * change.
   */
  #follow({ type, key: stored, isLocal }: StoreChange): void {
    const [topic, key] = this.#locate(stored);
    if (!this.subscriptions.has(topic)) return;
    this.#followed.add(topic);
    // A value set by another instance is not recorded here, because its message follows.
    if (isLocal || type === "delete") this.#writes.add(`${topic} ${key}`, this.#now(), this.id);
    if (isLocal && type === "set") return;
    this.#deliver(topic, { id: "secondary", providerId: this.id, data: { key } });
  }

  /**
   * Deletes the old value of a key whose new value was refused. A durable store may belong to a
   * Keyv that only shares the name, so its value stays until the cache announces the same write.
   */
  async #onRefusal(refusal: Refusal): Promise<void> {
    const [topic, key] = this.#locate(refusal.key);
    if (!this.subscriptions.has(topic)) return;
    if (!refusal.isDurable) return void (await refusal.drop());
    const [oldest = ""] = this.#refusals.keys();
    if (this.#refusals.size >= MAX_REFUSALS) this.#refusals.delete(oldest);
    this.#refusals.set(`${topic} ${key}`, refusal);
  }

  /** Converts a key of the secondary store to the cache's deletion topic and the cache's key. */
  #locate(stored: string): [topic: string, key: string] {
    const [namespace, prefixed] = splitKey(stored);
    const named = `${namespace}::cache:delete`;
    // "keyv" is the default namespace of Keyv.
    const isUnnamed = (namespace === "keyv" || namespace === "") && !this.subscriptions.has(named);
    const key = prefixed.slice(prefixed.startsWith(`${namespace}:`) ? namespace.length + 1 : 0);
    return [isUnnamed ? "cache:delete" : named, key];
  }

  #receive(topic: string, message: QifiedMessage): void {
    const { timestamp = this.#now(), providerId } = message;
    for (const [key, [deletion, notice]] of dropping(topic, message)) {
      const isLate = this.#writes.add(key, timestamp, providerId);
      // The secondary store may already have a newer value whose message is still in flight.
      if (isLate || this.#followed.has(deletion))
        return this.#deliver(deletion, notice as QifiedMessage);
    }
    this.#deliver(topic, message);
  }

  /**
   * Calls the handlers of a topic. Changes of the same key run sequentially, because Keyv deletes
   * immediately but sets asynchronously, so a deletion would overtake the preceding write.
   */
  #deliver(topic: string, message: QifiedMessage): void {
    const call = (): Promise<unknown> => {
      const handlers = this.subscriptions.get(topic) ?? [];
      return Promise.all(
        handlers.map(({ handler }) =>
          callListener(this.#node, "a subscriber of the cache provider", () => handler(message)),
        ),
      );
    };
    const [[key] = []] = dropping(topic, message);
    if (key === undefined) return void call();
    const running = this.#running.get(key)?.then(call) ?? call();
    this.#running.set(key, running);
    void running.then(() => this.#running.get(key) === running && this.#running.delete(key));
  }
}

/**
 * Yields the invalidation for a message that sets or deletes a key. A missed value may be stale by
 * the time it is resent, so the receivers only delete their copy.
 */
function* dropping(
  topic: string,
  message: unknown,
): Iterable<readonly [key: string, notice: Envelope]> {
  const sent = message as QifiedMessage;
  const { cacheId, key } = (sent.data ?? {}) as { cacheId?: unknown; key?: unknown };
  if (typeof key !== "string" || !/cache:(?:set|delete)$/u.test(topic)) return;
  const deletion = topic.replace(/set$/u, "delete");
  yield [`${deletion} ${key}`, [deletion, { ...sent, data: { cacheId, key } }]];
}

/**
 * Creates a provider for the cache option `sync.qified`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createProvider(
  node?: NodeOrOptions,
  options: ChannelsOptions = {},
): HearsayProvider {
  // Earlier versions ignore the option `sync`, so each instance would keep its old copies.
  requireVersion("cacheable", installedVersion("cacheable"), "2.1.1");
  return new HearsayProvider(node, options);
}
