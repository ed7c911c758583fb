/**
 * `@hearsay/adapters/unstorage`: a driver for unstorage that all instances share, without Redis.
 *
 * @example
 * ```ts
 * import { createDriver } from "@hearsay/adapters/unstorage";
 * import { createStorage } from "unstorage";
 *
 * const storage = createStorage({ driver: createDriver() });
 * await storage.setItem("prices:tea", 12, { ttl: 60 });
 * ```
 * @module
 */
import { HearsayError, sharedNode } from "hearsay";
import type { ReadyOptions } from "hearsay";
import { option, optionError, optionTable, viewOfBytes } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { expectFrameworkDrain } from "../node/framework-exit.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { inBatches } from "../stores/batches.ts";
import { OpenStore } from "../stores/open-store.ts";
import { checkDurable, DURABLE_STORE_OPTIONS } from "../stores/store-options.ts";
import type { DurableStoreOptions, ResolvedStoreOptions } from "../stores/store-options.ts";

export type { NodeOrOptions } from "../node/program-node.ts";

/** Options of the driver. */
export interface DriverOptions extends DurableStoreOptions, ItemOptions {}

/** Options of a write. */
export interface ItemOptions {
  /** The time to live in seconds, or 0 for no expiry. @default the driver's `ttl`, or 0 */
  readonly ttl?: number | undefined;
}

/** A driver of unstorage. Writes resolve when the other instances have them. */
export interface HearsayDriver {
  /** The name of the driver, which is "hearsay". */
  readonly name: string;
  /** Tells unstorage that the driver expires items itself. */
  readonly flags: { ttl: boolean };
  /**
   * Resolves when this instance has a copy of the items. Reads and writes wait for that
   * automatically.
   */
  ready(options?: ReadyOptions): Promise<void>;
  /** Whether the key has an item. */
  hasItem(key: string): Promise<boolean>;
  /** Returns the item as a string. */
  getItem(key: string): Promise<string | null>;
  /** Returns a string if a string was stored, and otherwise a `Buffer`. */
  getItemRaw(key: string): Promise<string | Uint8Array | null>;
  /**
   * Returns the item's modification time, its size in bytes, and its remaining time to live in
   * seconds.
   */
  getMeta(key: string): Promise<{ mtime: Date; size: number; ttl?: number } | null>;
  /** Returns the keys under a base prefix. */
  getKeys(base?: string): Promise<string[]>;
  /**
   * Stores an item.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_TIMEOUT`,
   * `ERR_STATE`, `ERR_DATABASE`
   */
  setItem(key: string, value: string, options?: ItemOptions): Promise<void>;
  /** Stores a raw item: a string, an `ArrayBuffer`, or an `ArrayBuffer` view. */
  setItemRaw(key: string, value: unknown, options?: ItemOptions): Promise<void>;
  /** Sets each item as `setItem` does. After an error, some items may have been set. */
  setItems(
    items: { key: string; value: string; options?: ItemOptions }[],
    options?: ItemOptions,
  ): Promise<void>;
  /** Removes an item. */
  removeItem(key: string): Promise<void>;
  /** Removes the items under a base prefix. */
  clear(base?: string): Promise<void>;
  /**
   * Reports the changes of all instances, including expiry and eviction, until the returned
   * function is called.
   */
  watch(callback: (event: "update" | "remove", key: string) => unknown): () => void;
  /**
   * Waits for pending writes and closes the driver. The other instances keep the items. Also closes
   * the node if the adapter created it.
   */
  close(): Promise<void>;
  /** The same as `close`. */
  dispose(): Promise<void>;
}

type Settings = ResolvedStoreOptions & { readonly ttl: ReturnType<typeof ttlMsOf> };

/** The option table of the driver, which converts `ttl` to milliseconds. */
const DRIVER_OPTIONS: OptionTable<Settings> = optionTable<Settings>(
  {
    ...DURABLE_STORE_OPTIONS.rows,
    ttl: option.parsed("0 or more seconds", (_, ttl) => ttlMsOf((ttl ?? 0) as number), ttlMsOf(0)),
  },
  { needsObject: true, check: checkDurable },
);

/**
 * Creates a driver for the option `driver` of `createStorage`, or for `mount`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createDriver(node?: NodeOrOptions, options: DriverOptions = {}): HearsayDriver {
  const { ttl: usualMs, ...resolved } = DRIVER_OPTIONS.resolve(options);
  const open = new OpenStore(programNode(node), "unstorage", resolved);
  const set = async (key: string, value: unknown, { ttl }: ItemOptions = {}): Promise<void> => {
    await open.store.set(
      key,
      viewOfBytes(value) ?? value,
      ttl === undefined ? usualMs : ttlMsOf(ttl),
    );
  };
  // unstorage calls these methods without `this`.
  return {
    name: "hearsay",
    flags: { ttl: true },
    ready: async (asked) => open.store.ready(asked),
    hasItem: async (key) => open.store.has(key),
    getItem: async (key) => (await open.store.get(key))?.toString() ?? null,
    getItemRaw: async (key) => (await open.store.get(key)) ?? null,
    async getMeta(key) {
      const facts = await open.store.facts(key);
      if (facts === undefined) return null;
      const ttl = facts.ttlMs === Infinity ? {} : { ttl: Math.ceil(facts.ttlMs / 1000) };
      return { mtime: new Date(facts.writtenAt), size: facts.bytes, ...ttl };
    },
    getKeys: async (base) => open.store.keys(prefixOfBase(base)),
    setItem: set,
    setItemRaw: set,
    async setItems(items, common) {
      await inBatches(items, (item) => set(item.key, item.value, item.options ?? common));
    },
    removeItem: async (key) => void (await open.store.delete(key)),
    clear: async (base) => open.store.clear(prefixOfBase(base)),
    watch: (callback) =>
      open.watch(({ type, key }) => callback(type === "set" ? "update" : "remove", key)),
    close: open.close,
    dispose: open.close,
  };
}

/** The files of Nitro's builder, and the bundle that it runs to prerender routes. */
const NITRO_BUILDER =
  /node_modules[\\/]nitro[\w-]*[\\/]dist[\\/](?!runtime)|\.nitro[\\/]prerender[\\/]/u;

/** A mount in the option `kv` of Nitro 3, or `storage` of Nitro 2. */
export interface NitroMount extends DriverOptions {
  /** The name by which Nitro has imported this module. */
  readonly driver?: string;
}

/**
 * Creates the driver for a mount of Nitro or Nuxt, using the default node.
 * @throws HearsayError `ERR_OPTION`, also during a build that does not replace the mount
 */
export default function createNitroDriver({
  driver: _driver,
  ...options
}: NitroMount = {}): HearsayDriver {
  // A built server has Nitro's code in its own bundle, so these paths appear in the stack trace
  // only during a build. The driver has no other way to detect that the builder has loaded it.
  if (NITRO_BUILDER.test(new Error("caller").stack ?? "")) {
    const message =
      "Nitro has loaded the driver during a build, where it must start no node: " +
      'add the same mount with { driver: "memory" } to the option $prerender.kv (devStorage in Nitro 2)';
    throw new HearsayError("ERR_OPTION", message);
  }
  expectFrameworkDrain("Nitro");
  const driver = createDriver(undefined, options);
  // Nitro 3 does not call `process.exit()` after its last request, so only the server may keep the
  // process alive.
  sharedNode().unref();
  return driver;
}

function ttlMsOf(ttl: number): number {
  if (typeof ttl !== "number" || !(ttl >= 0)) throw optionError("ttl", "0 or more seconds", ttl);
  return ttl === 0 ? Infinity : ttl * 1000;
}

function prefixOfBase(base = ""): string {
  return base === "" || base.endsWith(":") ? base : `${base}:`;
}
