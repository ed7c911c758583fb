/**
 * The trial of bentocache with both cache layers and a bus, on hearsay and on Redis. It uses the
 * exchanges of the Keyv trial.
 * @module
 */
export { exchange, verify } from "./keyv.mjs";

export async function open({ node, redisPort }) {
  const { BentoCache, bentostore } = await import("bentocache");
  const { memoryDriver } = await import("bentocache/drivers/memory");
  const [layer, bus] = await (node ? ofHearsay(node) : ofRedis(redisPort));
  const main = bentostore().useL1Layer(memoryDriver({})).useL2Layer(layer).useBus(bus);
  const cache = new BentoCache({ default: "main", stores: { main }, suppressL2Errors: false });
  await cache.get({ key: "ready" });
  return {
    set: (key, value) => cache.set({ key, value, ttl: "1h" }),
    get: async (key) => (await cache.get({ key })) ?? null,
    delete: (key) => cache.delete({ key }),
    close: () => cache.disconnectAll(),
  };
}

async function ofHearsay(node) {
  const { hearsayBus, hearsayDriver } = await import("@hearsay/adapters/bentocache");
  return [hearsayDriver(node), hearsayBus(node)];
}

async function ofRedis(port) {
  const { redisBusDriver, redisDriver } = await import("bentocache/drivers/redis");
  const connection = { host: "127.0.0.1", port };
  return [redisDriver({ connection }), redisBusDriver({ connection })];
}
