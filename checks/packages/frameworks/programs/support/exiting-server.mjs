/**
 * A server whose framework handles SIGTERM itself. It prints the membership events that its node
 * sees for the other instance.
 * @module
 */
import { createNode, sharedNode } from "hearsay";
import { until } from "./nodes.mjs";

const [framework, nodeKind, handler] = process.argv.slice(2);
const hasOwnHandler = handler === "own-handler";

/** With "own-handler", installs a SIGTERM handler that imitates the framework's handler. */
function handleSignal(stop) {
  if (hasOwnHandler) process.on("SIGTERM", () => void stop().then(() => process.exit(0)));
}

const START = {
  async hocuspocus() {
    const { createExtension } = await import("@hearsay/adapters/hocuspocus");
    const { Hocuspocus, Server } = await import("@hocuspocus/server");
    const Class = typeof Server === "function" ? Server : Hocuspocus;
    const server = new Class({
      address: "127.0.0.1",
      port: 0,
      quiet: true,
      stopOnSignals: !hasOwnHandler,
      extensions: [createExtension()],
    });
    // Version 3 ignores `address`.
    const { httpServer } = server;
    const listen = httpServer?.listen.bind(httpServer);
    if (listen) httpServer.listen = (_, listening) => listen(0, "127.0.0.1", listening);
    await server.listen();
    handleSignal(() => server.destroy());
  },
  async moleculer() {
    const { createTransporter } = await import("@hearsay/adapters/moleculer");
    const { ServiceBroker } = (await import("moleculer")).default;
    const broker = new ServiceBroker({
      transporter: createTransporter(),
      logger: false,
      skipProcessEventRegistration: hasOwnHandler,
    });
    broker.createService({
      name: "greeter",
      events: {
        farewell: (context) => context.nodeID !== broker.nodeID && console.log("heard farewell"),
      },
      stopped: () => broker.broadcast("farewell"),
    });
    await broker.start();
    handleSignal(() => broker.stop());
    const list = () => broker.registry.getServiceList({ onlyAvailable: true });
    await until(() => list().filter(({ name }) => name === "greeter").length === 2);
  },
  async nest() {
    await import("reflect-metadata");
    const { createStorage } = await import("@hearsay/adapters/nestjs-throttler");
    const { NestFactory } = await import("@nestjs/core");
    const { ThrottlerModule } = await import("@nestjs/throttler");
    const throttlers = [{ ttl: 1000, limit: 1 }];
    const module = ThrottlerModule.forRoot({ throttlers, storage: createStorage() });
    const app = await NestFactory.createApplicationContext(module, { logger: ["error"] });
    app.enableShutdownHooks([], { useProcessExit: true });
  },
};

if (nodeKind === "own") await createNode().start();
const node = sharedNode();
for (const event of ["leave", "fail"]) node.on(event, () => console.log(`saw ${event}`));
// Simulate cleanup work that takes longer than the framework's own shutdown.
node.onClose("work", () => new Promise((resolve) => setImmediate(resolve)));
await START[framework]();
const meet = () => node.members().length > 1 && console.log("met");
node.on("join", meet);
meet();
