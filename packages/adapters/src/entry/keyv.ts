/**
 * `@hearsay/adapters/keyv`: a store for Keyv that all instances share, without Redis.
 *
 * @example
 * ```ts
 * import { createKeyvStore } from "@hearsay/adapters/keyv";
 * import Keyv from "keyv";
 *
 * const keyv = new Keyv({ store: createKeyvStore() });
 * await keyv.set("price", 12, 60_000);
 * ```
 * @module
 */
import type { ReadyOptions } from "hearsay";
import { fakeDateOffsetMs } from "../node/platform.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { failureReporter, unsentReporter } from "../node/troubles.ts";
import { inBatches } from "../stores/batches.ts";
import { withKeyvExpiry } from "../stores/keyv-expiry.ts";
import { prefixOf } from "../stores/namespaces.ts";
import { OpenStore } from "../stores/open-store.ts";
import { isRefusal, refusalListeners } from "../stores/refusals.ts";
import { DURABLE_STORE_OPTIONS } from "../stores/store-options.ts";
import type { DurableStoreOptions } from "../stores/store-options.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { DurableStoreOptions, SharedStoreOptions } from "../stores/store-options.ts";

/* oxlint-disable typescript/no-explicit-any -- Keyv 5 and 6 declare different results */

/**
 * A storage adapter for Keyv 5 and 6. Give each Keyv its own store, because Keyv writes its
 * namespace into the store.
 */
export class HearsayKeyvStore {
  /** The namespace of the keys, which Keyv sets. */
  namespace?: string;
  /** Asks Keyv 6 to pass expiry times instead of times to live. */
  readonly capabilities: any = { expires: true };
  readonly #open: OpenStore;
  /** Keyv 5 iterates only over stores whose URL names a database that it knows. */
  readonly #opts = { dialect: "hearsay", url: "hearsay, in the place of redis" };
  readonly #toOwnClock: (text: string, ttlMs: number) => string;
  readonly #onRefused: (key: string) => Promise<unknown>;
  readonly #reportFailure: (error: unknown) => void;
  #isKeyv5 = false;

  /** @internal */
  constructor(node: NodeOrOptions, options: DurableStoreOptions) {
    const resolved = DURABLE_STORE_OPTIONS.resolve(options);
    const program = programNode(node);
    this.#open = new OpenStore(program, "keyv", resolved);
    const listeners = refusalListeners(program.node, resolved.name);
    const unsent = unsentReporter(program, `keyv ${resolved.name}`);
    this.#reportFailure = failureReporter(
      program,
      `a write to the Keyv store "${resolved.name}" failed`,
    );
    const { store } = this.#open;
    this.#onRefused = (key) => {
      const drop = (): Promise<unknown> => store.delete(key).catch(unsent);
      const refusal = { key, isDurable: resolved.durable === true, drop };
      return Promise.all(Array.from(listeners, (listener) => listener(refusal)));
    };
    this.#toOwnClock = (text, ttlMs) => {
      // A test that fakes `Date` expects Keyv to expire values according to the fake time.
      if (fakeDateOffsetMs(program.node) !== 0) return text;
      return withKeyvExpiry(text, program.platform.wallMs() + ttlMs);
    };
  }

  /**
   * Keyv 5 reads this property when it receives a store, and Keyv 6 does not, which reveals the
   * version.
   */
  get opts(): any {
    this.#isKeyv5 = true;
    return this.#opts;
  }

  /**
   * Resolves when this instance has a copy of the values. Reads and writes wait for that
   * automatically.
   */
  async ready(options?: ReadyOptions): Promise<void> {
    await this.#open.store.ready(options);
  }

  /** Returns the stored value, or `undefined`. */
  async get(key: string): Promise<any> {
    return this.#open.store.get(this.#prefix + key, this.#toOwnClock);
  }

  /** Returns the values in the order of the keys. */
  async getMany(keys: string[]): Promise<any[]> {
    return Promise.all(keys.map((key) => this.get(key)));
  }

  /** Whether the key has a value. */
  async has(key: string): Promise<boolean> {
    return this.#open.store.has(this.#prefix + key);
  }

  /** Returns whether each key has a value, in the order of the keys. */
  async hasMany(keys: string[]): Promise<boolean[]> {
    return Promise.all(keys.map((key) => this.has(key)));
  }

  /**
   * Resolves when the other instances have the value.
   * @param time the time to live in milliseconds (Keyv 5), or the expiry in milliseconds since 1970
   * (Keyv 6)
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_TIMEOUT`,
   * `ERR_STATE`, `ERR_DATABASE`
   */
  async set(key: string, value: unknown, time?: number): Promise<boolean> {
    const isExpiry = !this.#isKeyv5 && typeof time === "number";
    const stored = this.#prefix + key;
    try {
      await this.#write((store) => store.set(stored, value, isExpiry ? time - Date.now() : time));
    } catch (error) {
      if (isRefusal(error)) await this.#onRefused(stored);
      throw error;
    }
    return true;
  }

  /** Sets each entry as `set` does. After an error, some entries may have been set. */
  async setMany(
    entries: { key: string; value: unknown; ttl?: number; expires?: number }[],
  ): Promise<any> {
    // Continue after a refusal, because a cache would keep the old values of the remaining keys.
    let refusal: unknown;
    const results = await inBatches(entries, ({ key, value, ttl, expires }) =>
      this.set(key, value, this.#isKeyv5 ? ttl : expires).catch((error: unknown) => {
        if (!isRefusal(error)) throw error;
        refusal ??= error;
      }),
    );
    if (refusal !== undefined) throw refusal;
    return results;
  }

  /** Deletes the value on all instances, and resolves with whether it existed. */
  async delete(key: string): Promise<boolean> {
    return this.#write((store) => store.delete(this.#prefix + key));
  }

  /**
   * Deletes the keys. Resolves with a result for each key, or for Keyv 5 with whether any key had a
   * value.
   */
  async deleteMany(keys: string[]): Promise<any> {
    const results = await inBatches(keys, (key) => this.delete(key));
    return this.#isKeyv5 ? results.includes(true) : results;
  }

  /** Deletes the values of this namespace on all instances. */
  async clear(): Promise<void> {
    await this.#write((store) => store.clear(this.#prefix));
  }

  /** Iterates over the current keys and values of this namespace. */
  async *iterator(): AsyncGenerator<any[], void> {
    const prefix = this.#prefix;
    for (const key of await this.#open.store.keys(prefix)) {
      const value = await this.#open.store.get(key, this.#toOwnClock);
      if (value !== undefined) yield [key.slice(prefix.length), value];
    }
  }

  /**
   * Keyv registers an error listener here. The store emits no events, because each error rejects
   * its call.
   */
  on(_event: string, _listener: (...values: any[]) => void): this {
    return this;
  }

  /**
   * Waits for pending writes and closes the store. The other instances keep the values. Also closes
   * the node if the adapter created it.
   */
  close(): Promise<void> {
    return this.#open.close();
  }

  /** The same as `close`. */
  async disconnect(): Promise<void> {
    await this.close();
  }

  /**
   * Reports a failed write in addition to rejecting, because Keyv 5 and cacheable catch the
   * rejection, and a store cannot change that.
   */
  async #write<T>(write: (store: OpenStore["store"]) => Promise<T>): Promise<T> {
    try {
      return await write(this.#open.store);
    } catch (error) {
      this.#reportFailure(error);
      throw error;
    }
  }

  get #prefix(): string {
    return prefixOf(this.namespace ?? "");
  }
}

/**
 * Creates a store for the option `store` of Keyv, or the option `secondary` of cacheable.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createKeyvStore(
  node?: NodeOrOptions,
  options: DurableStoreOptions = {},
): HearsayKeyvStore {
  return new HearsayKeyvStore(node, options);
}
