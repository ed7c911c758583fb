/**
 * `@hearsay/adapters/cacheable`: caches of `cacheable` on several instances stay in step, without Redis.
 *
 * @example
 * ```ts
 * import { createProvider } from "@hearsay/adapters/cacheable";
 * import { Cacheable } from "cacheable";
 *
 * const qified = createProvider();
 * const cache = new Cacheable({ sync: { qified } });
 * ```
 * @module
 */
import { randomUUID } from "node:crypto";
import { Channels } from "../channels/channels.ts";
import type { ChannelsOptions, Envelope } from "../channels/channels.ts";
import type { NodeOrOptions } from "../node/program-node.ts";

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

/** A message provider of qified. */
export class HearsayProvider {
  /** Names this provider in its messages. */
  readonly id: string = `hearsay ${randomUUID()}`;
  /** Handlers by topic. */
  subscriptions: Map<string, QifiedHandler[]> = new Map();
  readonly #channels: Channels;

  /** @internal */
  constructor(node: NodeOrOptions, options: ChannelsOptions) {
    this.#channels = new Channels(node, options, {
      receive: (topic, message) => this.#deliver(topic, message as QifiedMessage),
      dropping,
    });
  }

  /** Sends a message to the subscribers of all instances, this one included. */
  async publish(topic: string, message: Omit<QifiedMessage, "providerId">): Promise<void> {
    const sent = { ...message, providerId: this.id };
    this.#channels.publish(topic, sent);
    this.#deliver(topic, sent);
  }

  /** Adds a handler. */
  async subscribe(topic: string, handler: QifiedHandler): Promise<void> {
    this.subscriptions.set(topic, [...(this.subscriptions.get(topic) ?? []), handler]);
  }

  /** Removes a handler, or all of a topic. */
  async unsubscribe(topic: string, id?: string): Promise<void> {
    const left = (this.subscriptions.get(topic) ?? []).filter(
      (one) => id !== undefined && one.id !== id,
    );
    if (left.length === 0) this.subscriptions.delete(topic);
    else this.subscriptions.set(topic, left);
  }

  /** Ends the provider, and its node if it is the provider's own. */
  async disconnect(): Promise<void> {
    this.subscriptions.clear();
    await this.#channels.close();
  }

  #deliver(topic: string, message: QifiedMessage): void {
    for (const { handler } of this.subscriptions.get(topic) ?? []) void handler(message);
  }
}

/** A value that others have missed may be an old one by the time when they hear of it. So they only drop what they have. */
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
 * Makes the value for the option `sync.qified` of a cache.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the provider makes
 */
export function createProvider(
  node?: NodeOrOptions,
  options: ChannelsOptions = {},
): HearsayProvider {
  return new HearsayProvider(node, options);
}
