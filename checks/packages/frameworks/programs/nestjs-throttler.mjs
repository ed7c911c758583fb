/**
 * Promise: the guard of @nestjs/throttler shares its counts across three instances of a Nest
 * application, and its storage closes with the application.
 * @module
 */
import "reflect-metadata";
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { createStorage } from "@hearsay/adapters/nestjs-throttler";
import { Controller, Get, Module } from "@nestjs/common";
import { APP_GUARD, NestFactory } from "@nestjs/core";
import { Throttle, ThrottlerGuard, ThrottlerModule } from "@nestjs/throttler";
import { askInTurn, HOUR_MS, isHours, passedThenRefused } from "./support/limited.mjs";
import { startNodes } from "./support/nodes.mjs";
import { untilShared } from "./support/limited.mjs";

const { version } = createRequire(import.meta.url)("@nestjs/throttler/package.json");
const hasBlocks = Number.parseInt(version, 10) >= 6;

const ROUTES = {
  plain: {},
  own: { limit: 1, ttl: 2 * HOUR_MS },
  blocked: { limit: 2, blockDuration: 3 * HOUR_MS },
  unblocked: { limit: 2, blockDuration: 0 },
};

class Pages {
  plain() {}
  own() {}
  blocked() {}
  unblocked() {}
}
for (const [name, limit] of Object.entries(ROUTES)) {
  const method = [Pages.prototype, name, Object.getOwnPropertyDescriptor(Pages.prototype, name)];
  Get(name)(...method);
  Throttle({ default: limit })(...method);
}
Controller()(Pages);

async function start(storage) {
  class Application {
    name = "shop";
  }
  Module({
    imports: [ThrottlerModule.forRoot({ throttlers: [{ ttl: HOUR_MS, limit: 4 }], storage })],
    controllers: [Pages],
    providers: [{ provide: APP_GUARD, useClass: ThrottlerGuard }],
  })(Application);
  const app = await NestFactory.create(Application, { logger: ["error"] });
  await app.listen(0, "127.0.0.1");
  return app;
}

const nodes = await startNodes();
const storages = nodes.map((node) => createStorage(node));
const apps = [];
for (const storage of storages) apps.push(await start(storage));
const servers = apps.map((app) => app.getHttpServer());
await untilShared(async (i, key) => (await storages[i].increment(key, HOUR_MS)).totalHits);

const EXPECTED = [
  ["/plain", 4, 1],
  ["/own", 1, 2],
  ["/blocked", 2, hasBlocks ? 3 : 1],
  ["/unblocked", 2, 1],
];
for (const [path, limit, hours] of EXPECTED) {
  const { statuses, waits } = await askInTurn(servers, path, limit + 3);
  assert.deepEqual(statuses, passedThenRefused(limit, 3), path);
  for (const wait of waits.slice(limit)) {
    assert.ok(isHours(wait, hours), `Retry-After of ${path} is ${wait}`);
  }
}

for (const [i, app] of apps.entries()) {
  await app.close();
  assert.equal(nodes[i].stats().channels.open, 0);
}
await Promise.all(nodes.map((node) => node.close()));
