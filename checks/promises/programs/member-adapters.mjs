// The actions of a member that use the adapters whose instances communicate with each other.

/**
 * Imports a module only when it is needed, because frameworks are slow to load.
 * @param {string} name
 * @returns {Promise<any>}
 */
function load(name) {
  return import(name);
}

/** @param {import("hearsay").HearsayNode} node */
export function adapterActions(node) {
  /** @type {any} */
  let bus;
  /** @type {any} */
  let store;
  /** @type {any} */
  let io;
  /** @type {any} */
  let broker;

  /** @type {unknown[]} */
  const notices = [];
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const actions = {
    async loadAdapters() {
      const adapters = ["bentocache", "express-rate-limit", "socket.io", "moleculer"];
      for (const name of adapters) await load(`@hearsay/adapters/${name}`);
      for (const name of ["socket.io", "moleculer"]) await load(name);
    },
    async openAdapters() {
      bus = (await load("@hearsay/adapters/bentocache")).hearsayBus(node).factory();
      await bus.subscribe("cache", (/** @type {unknown} */ notice) => notices.push(notice));

      store = (await load("@hearsay/adapters/express-rate-limit")).createExpressStore(node);
      store.init({ windowMs: 3_600_000 });

      const { Server } = await load("socket.io");
      io = new Server({ adapter: (await load("@hearsay/adapters/socket.io")).createAdapter(node) });
      io.on("who", (/** @type {(name: string) => void} */ answer) => answer(node.name));

      const { ServiceBroker } = await load("moleculer");
      const transporter = (await load("@hearsay/adapters/moleculer")).createTransporter(node);
      broker = new ServiceBroker({ nodeID: node.name, transporter, logger: false });
      broker.createService({ name: node.name, actions: { who: () => node.name } });
      await broker.start();
    },
    notify: (notice) => bus.publish("cache", notice),
    notices: () => notices,
    hit: (key) => store.increment(key),
    hits: async (key) => (await store.get(key))?.totalHits,
    askServers: async () => (await io.serverSideEmitWithAck("who")).toSorted(),
    askService: (name) => broker.call(`${name}.who`),
  };
  return actions;
}
