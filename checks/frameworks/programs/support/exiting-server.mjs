/**
 * A server of a framework that handles SIGTERM itself. It prints what its node sees of the other instance.
 * @module
 */
import { createNode, sharedNode } from "hearsay";

const [framework, nodeKind] = process.argv.slice(2);

const START = {
  async hocuspocus() {
    const { createExtension } = await import("@hearsay/adapters/hocuspocus");
    const { Hocuspocus, Server } = await import("@hocuspocus/server");
    const Class = typeof Server === "function" ? Server : Hocuspocus;
    const server = new Class({
      address: "127.0.0.1",
      port: 0,
      quiet: true,
      extensions: [createExtension()],
    });
    // Version 3 ignores `address`.
    const { httpServer } = server;
    const listen = httpServer?.listen.bind(httpServer);
    if (listen) httpServer.listen = (_, listening) => listen(0, "127.0.0.1", listening);
    await server.listen();
  },
  async moleculer() {
    const { createTransporter } = await import("@hearsay/adapters/moleculer");
    const { ServiceBroker } = (await import("moleculer")).default;
    await new ServiceBroker({ transporter: createTransporter(), logger: false }).start();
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
// Work that takes longer than the framework's own shutdown.
node.onClose("work", () => new Promise((resolve) => setImmediate(resolve)));
await START[framework]();
const meet = () => node.members().length > 1 && console.log("met");
node.on("join", meet);
meet();
