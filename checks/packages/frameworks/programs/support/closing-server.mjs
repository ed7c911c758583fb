/**
 * A server that shuts down as described in docs/production.md#shutdown. Its request handler uses
 * the node after the server has stopped listening.
 * @module
 */
import { once } from "node:events";
import { createServer } from "node:http";
import { sharedNode } from "hearsay";
import { until } from "./nodes.mjs";

const { exit } = process;
const node = sharedNode({ closeOnSignals: false });
const orders = node.map("orders");
await orders.ready();
node.on("leave", ({ member }) => {
  if (member.name !== node.name) console.log(`saw leave with order ${orders.get("last")}`);
});
node.on("fail", () => console.log("saw fail"));

const handle = (_request, response) => void answer(response);

async function answer(response) {
  console.log("handling");
  await until(() => !server.listening);
  await orders.set("last", 7);
  response.setHeader("Connection", "close").end(process.exit === exit ? "ok" : "exit was replaced");
}

const START = {
  async terminus() {
    const { createTerminus } = await import("@godaddy/terminus");
    return createTerminus(createServer(handle), { timeout: 600_000, onSignal: () => node.close() });
  },
  async "close-with-grace"() {
    const { default: closeWithGrace } = await import("close-with-grace");
    closeWithGrace({ delay: 600_000 }, async () => {
      await new Promise((resolve) => server.close(resolve));
      await node.close();
    });
    return createServer(handle);
  },
  async nest() {
    await import("reflect-metadata");
    const { createStorage } = await import("@hearsay/adapters/nestjs-throttler");
    const { NestFactory } = await import("@nestjs/core");
    const { ThrottlerModule } = await import("@nestjs/throttler");
    const throttlers = [{ ttl: 1000, limit: 1 }];
    class Application {
      onApplicationShutdown = () => node.close();
    }
    const imports = [ThrottlerModule.forRoot({ throttlers, storage: createStorage() })];
    const app = await NestFactory.create({ module: Application, imports }, { logger: ["error"] });
    await app.use(handle).enableShutdownHooks().init();
    return app.getHttpServer();
  },
};

const server = await START[process.argv[2]]();
await once(server.listen(0, "127.0.0.1"), "listening");
await until(() => node.members().length > 1);
console.log(`port ${server.address().port}.`);
