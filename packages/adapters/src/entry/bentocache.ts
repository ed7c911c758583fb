/**
 * `@hearsay/adapters/bentocache`: a second layer and a bus for bentocache, without Redis.
 *
 * @example
 * ```ts
 * import { hearsayBus, hearsayDriver } from "@hearsay/adapters/bentocache";
 * import { BentoCache, bentostore } from "bentocache";
 * import { memoryDriver } from "bentocache/drivers/memory";
 *
 * const main = bentostore()
 *   .useL1Layer(memoryDriver({}))
 *   .useL2Layer(hearsayDriver())
 *   .useBus(hearsayBus());
 * const cache = new BentoCache({ default: "main", stores: { main } });
 * ```
 * @module
 */
import type { HearsayNode, ReadyOptions } from "hearsay";
import { Channels, channelsName, closedChannels } from "../channels/channels.ts";
import type { ChannelsOptions } from "../channels/channels.ts";
import { callListener, pause } from "../node/calls.ts";
import { endWithNode, programNode } from "../node/program-node.ts";
import type { NodeOrOptions, ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { secondLayer } from "../stores/bentocache-layer.ts";
import type { SecondLayer } from "../stores/bentocache-layer.ts";
import { prefixOf, splitKey } from "../stores/namespaces.ts";
import { OpenStore } from "../stores/open-store.ts";
import { STORE_OPTIONS } from "../stores/store-options.ts";
import type { SharedStoreOptions } from "../stores/store-options.ts";
import type { StoreChange } from "../stores/store-rows.ts";
import { watchStore } from "../stores/store-watchers.ts";

export type { ChannelsOptions } from "../channels/channels.ts";
export type { NodeOrOptions } from "../node/program-node.ts";
export type { SharedStoreOptions } from "../stores/store-options.ts";

/** Receives the messages of a channel. */
// oxlint-disable-next-line typescript/no-explicit-any -- as bentocache declares it
export type BusHandler = (payload: any) => void | Promise<void>;

/** A transport of bentocache's bus. */
export class HearsayTransport {
  readonly #handlers = new Map<string, BusHandler[]>();
  readonly #returned: (() => void)[] = [];
  readonly #node: HearsayNode;
  readonly #channels: Pick<Channels, "publish" | "close">;

  /** @internal */
  constructor(node: NodeOrOptions, options: ChannelsOptions, made?: ProgramNode, isClosed = false) {
    const name = channelsName(options);
    const program = made ?? programNode(node);
    this.#node = program.node;
    if (isClosed) {
      this.#channels = closedChannels(program, name);
      return;
    }
    this.#channels = new Channels(program, name, {
      receive: (channel, payload) => this.#deliver(channel, payload),
      // All of bentocache's messages are invalidations, so it is safe to resend them at any time.
      dropping: (channel, payload) => [[JSON.stringify(payload), [channel, payload]]],
      returned: () => {
        for (const callback of this.#returned)
          void callListener(this.#node, "a reconnect listener of the cache bus", callback);
      },
      closed: () => unwatch(),
    });
    const unwatch = watchStore(program.node, `bentocache ${name}`, (change) =>
      this.#follow(change),
    );
  }

  /** Ignores bentocache's id for the bus, because messages never return to their sender. */
  setId(_id: string): this {
    return this;
  }

  /** Registers a callback for when an unreachable instance is reachable again. */
  onReconnect(callback: () => void): void {
    this.#returned.push(callback);
  }

  /** Sends a message to all other instances. */
  async publish(channel: string, message: unknown): Promise<void> {
    this.#channels.publish(channel, message);
    await pause(this.#node);
  }

  /** Adds a handler. */
  async subscribe(channel: string, handler: BusHandler): Promise<void> {
    this.#handlers.set(channel, [...(this.#handlers.get(channel) ?? []), handler]);
  }

  /** Removes the handlers of a channel. */
  async unsubscribe(channel: string): Promise<void> {
    this.#handlers.delete(channel);
  }

  /** Closes the transport. Also closes the node if the adapter created it. */
  async close(): Promise<void> {
    this.#handlers.clear();
    await this.#channels.close();
  }

  /** The same as `close`. */
  disconnect(): Promise<void> {
    return this.close();
  }

  #deliver(channel: string, payload: unknown): void {
    for (const handler of this.#handlers.get(channel) ?? [])
      void callListener(this.#node, "a subscriber of the cache bus", () => handler(payload));
  }

  /**
   * Invalidates the first layer when a change arrives in the second layer. After `clear` or a
   * failure, the writer's own invalidation can arrive earlier, and a read in between would cache
   * the old value indefinitely.
   */
  #follow({ type, key: stored, isLocal }: StoreChange): void {
    if (isLocal && type === "set") return;
    const [namespace, key] = splitKey(stored);
    for (const channel of this.#handlers.keys())
      this.#deliver(channel, { type, namespace, keys: [key] });
  }
}

/** The value for `useBus`. */
export interface HearsayBus {
  /** The options that bentocache reads. */
  options: object;
  /** Called by bentocache when the store is first used. */
  factory: () => HearsayTransport;
  /** Closes the bus. Also closes the node if the adapter created it. */
  close: () => Promise<void>;
}

/** The value for `useL2Layer`. */
export interface HearsaySecondLayer {
  /** The options that bentocache reads. */
  options: object;
  /** Called by bentocache when the store is first used. */
  factory: (config?: { readonly prefix?: string }) => SecondLayer;
  /**
   * Resolves when this instance has a copy of the values. Reads and writes wait for that
   * automatically.
   */
  ready: (options?: ReadyOptions) => Promise<void>;
  /**
   * Waits for pending writes and closes the store. The other instances keep the values. Also closes
   * the node if the adapter created it.
   */
  close: () => Promise<void>;
}

/**
 * Creates a bus for `useBus`. Each bentocache store needs its own `name`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function hearsayBus(node?: NodeOrOptions, options: ChannelsOptions = {}): HearsayBus {
  const name = channelsName(options);
  // Start the node immediately, because bentocache calls the factory only on first use, and an idle
  // instance must join the cluster too.
  const program = programNode(node);
  const transports: HearsayTransport[] = [];
  let isClosed = false;
  const closeUnused = endWithNode(program, `bus ${name}`, () => void (isClosed = true));
  return {
    options: {},
    factory() {
      // Only the first transport reuses the node, because an earlier transport may have closed a
      // node that the bus created. `isClosed` is passed because `disconnectAll` may be the first
      // use of the bus, after the node has closed.
      const transport =
        transports.length === 0
          ? new HearsayTransport(node, options, program, isClosed)
          : new HearsayTransport(node, options);
      transports.push(transport);
      return transport;
    },
    async close() {
      await Promise.all([closeUnused(), ...transports.map((transport) => transport.close())]);
    },
  };
}

/**
 * Creates a shared second layer for `useL2Layer`. Give it the same node and `name` as the store's
 * bus.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function hearsayDriver(
  node?: NodeOrOptions,
  options: SharedStoreOptions = {},
): HearsaySecondLayer {
  const resolved = STORE_OPTIONS.resolve(options);
  const program = programNode(node);
  // Open the store immediately, so that an idle instance holds a replica too.
  const open = new OpenStore(program, "bentocache", resolved);
  const refused = unsentReporter(program, `bentocache ${resolved.name}`);
  return {
    options: {},
    // bentocache's invalidations contain the prefix without its trailing colons.
    factory: ({ prefix = "" } = {}) =>
      secondLayer(open, prefixOf(prefix.replace(/:+$/u, "")), refused),
    ready: async (asked) => open.store.ready(asked),
    close: open.close,
  };
}
