/**
 * The trial of unstorage, compared with its Redis driver. It uses the exchanges of the Keyv trial.
 * @module
 */
export { exchange, verify } from "./keyv.mjs";

export async function open({ node, redisPort }) {
  const { createStorage } = await import("unstorage");
  const driver = node
    ? (await import("@hearsay/adapters/unstorage")).createDriver(node)
    : (await import("unstorage/drivers/redis")).default({ host: "127.0.0.1", port: redisPort });
  const storage = createStorage({ driver });
  await storage.getItem("ready");
  return {
    set: (key, value) => storage.setItem(key, value, { ttl: 3600 }),
    get: (key) => storage.getItem(key),
    delete: (key) => storage.removeItem(key),
    close: () => storage.dispose(),
  };
}
