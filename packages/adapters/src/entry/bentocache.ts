/**
 * `@hearsay/adapters/bentocache`: a bus for bentocache, without Redis.
 *
 * @example
 * ```ts
 * import { hearsayBus } from "@hearsay/adapters/bentocache";
 * import { BentoCache, bentostore } from "bentocache";
 * import { memoryDriver } from "bentocache/drivers/memory";
 *
 * const bus = hearsayBus();
 * const stores = { main: bentostore().useL1Layer(memoryDriver({})).useBus(bus) };
 * const cache = new BentoCache({ default: "main", stores });
 * ```
 * @module
 */
import { Channels } from "../channels/channels.ts";
import type { ChannelsOptions } from "../channels/channels.ts";
import type { NodeOrOptions } from "../node/program-node.ts";

export type { ChannelsOptions } from "../channels/channels.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

/** Receives the messages of a channel. */
// oxlint-disable-next-line typescript/no-explicit-any -- as bentocache declares it
export type BusHandler = (payload: any) => void | Promise<void>;

/** A transport of bentocache's bus. */
export class HearsayTransport {
  readonly #handlers = new Map<string, BusHandler[]>();
  readonly #returned: (() => void)[] = [];
  readonly #channels: Channels;

  /** @internal */
  constructor(node: NodeOrOptions, options: ChannelsOptions) {
    this.#channels = new Channels(node, options, {
      receive: (channel, payload) => {
        for (const handler of this.#handlers.get(channel) ?? []) void handler(payload);
      },
      // bentocache only reports which copies are old, so its messages may arrive again at any time.
      dropping: (channel, payload) => [[JSON.stringify(payload), [channel, payload]]],
      returned: () => {
        for (const callback of this.#returned) callback();
      },
    });
  }

  /** bentocache names its bus. Messages never come back to their sender here, so the name is not needed. */
  setId(_id: string): this {
    return this;
  }

  /** Calls back when an instance is reached again that was lost. */
  onReconnect(callback: () => void): void {
    this.#returned.push(callback);
  }

  /** Sends a message to all other instances. */
  async publish(channel: string, message: unknown): Promise<void> {
    this.#channels.publish(channel, message);
  }

  /** Adds a handler. */
  async subscribe(channel: string, handler: BusHandler): Promise<void> {
    this.#handlers.set(channel, [...(this.#handlers.get(channel) ?? []), handler]);
  }

  /** Removes the handlers of a channel. */
  async unsubscribe(channel: string): Promise<void> {
    this.#handlers.delete(channel);
  }

  /** Ends the transport, and its node if it is the transport's own. */
  async disconnect(): Promise<void> {
    this.#handlers.clear();
    await this.#channels.close();
  }
}

/**
 * Makes the value for `useBus` of a store. Each store needs a `name` of its own.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the bus makes
 */
export function hearsayBus(
  node?: NodeOrOptions,
  options: ChannelsOptions = {},
): { options: object; factory: () => HearsayTransport } {
  return { options: {}, factory: () => new HearsayTransport(node, options) };
}
