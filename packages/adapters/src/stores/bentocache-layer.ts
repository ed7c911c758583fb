/**
 * Implements the second layer of bentocache on top of a shared store.
 * @module
 */
import { inBatches } from "./batches.ts";
import type { OpenStore } from "./open-store.ts";
import { isRefusal } from "./refusals.ts";

/** A driver for the second layer of bentocache. */
export interface SecondLayer {
  readonly type: "l2";
  namespace(namespace: string): SecondLayer;
  get(key: string): Promise<string | undefined>;
  pull(key: string): Promise<string | undefined>;
  set(key: string, value: string, ttlMs?: number): Promise<boolean>;
  delete(key: string): Promise<boolean>;
  deleteMany(keys: string[]): Promise<boolean>;
  clear(): Promise<void>;
  disconnect(): Promise<void>;
}

/**
 * `refused` reports a value that was rejected for lack of capacity, because bentocache hides errors
 * of the second layer if it has a first layer.
 */
export function secondLayer(
  open: OpenStore,
  prefix: string,
  refused: (error: unknown) => void,
): SecondLayer {
  const get = async (key: string): Promise<string | undefined> =>
    (await open.store.get(prefix + key))?.toString();
  const remove = async (key: string): Promise<boolean> => open.store.delete(prefix + key);
  return {
    type: "l2",
    namespace: (namespace) => secondLayer(open, `${prefix}${namespace}:`, refused),
    get,
    async pull(key) {
      const [value] = await Promise.all([get(key), remove(key)]);
      return value;
    },
    async set(key, value, ttlMs) {
      try {
        await open.store.set(prefix + key, value, ttlMs === 0 ? undefined : ttlMs);
        return true;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        refused(error);
        // bentocache sends no invalidation after an error, so the other instances would keep
        // serving the old value.
        await remove(key);
        throw error;
      }
    },
    delete: remove,
    async deleteMany(keys) {
      await inBatches(keys, remove);
      return true;
    },
    clear: async () => open.store.clear(prefix),
    disconnect: open.close,
  };
}
