/**
 * Promise: @fastify/rate-limit shares its counts across three instances, and applies the window and
 * the limit of each route.
 * @module
 */
import assert from "node:assert/strict";
import rateLimit from "@fastify/rate-limit";
import { createFastifyStore } from "@hearsay/adapters/fastify-rate-limit";
import fastify from "fastify";
import { askInTurn, HOUR_MS, isHours, passedThenRefused } from "./support/limited.mjs";
import { startNodes } from "./support/nodes.mjs";
import { untilShared } from "./support/limited.mjs";

const ROUTES = {
  "/": undefined,
  "/own": { max: 2, timeWindow: "2 hours" },
  "/computed": { max: () => 1, continueExceeding: true },
  "/banned": { max: 1, ban: 1 },
  "/doubled": { max: 1, timeWindow: () => HOUR_MS, exponentialBackoff: true },
};

const nodes = await startNodes();
const stores = nodes.map((node) => createFastifyStore(node));
const apps = [];
for (const store of stores) {
  const app = fastify();
  await app.register(rateLimit, { max: 5, timeWindow: HOUR_MS, store });
  for (const [path, limit] of Object.entries(ROUTES)) {
    app.get(path, { config: limit ? { rateLimit: limit } : {} }, async () => "ok");
  }
  if (app.hasDecorator("createRateLimit")) {
    const limiter = app.createRateLimit({ max: 1 });
    app.get("/refunded", { config: { rateLimit: false } }, async (request, reply) => {
      const { isExceeded } = await limiter(request);
      await limiter(request, { refund: true });
      return reply.code(isExceeded ? 429 : 200).send();
    });
  }
  await app.listen({ port: 0, host: "127.0.0.1" });
  apps.push(app);
}
const servers = apps.map(({ server }) => server);
await untilShared((i, key) => {
  return new Promise((resolve) => {
    new stores[i]().incr(key, (_, hits) => resolve(hits.current), HOUR_MS, 10);
  });
});

for (const [path, limit, hours] of [
  ["/", 5, 1],
  ["/own", 2, 2],
  ["/computed", 1, 1],
]) {
  const { statuses, waits } = await askInTurn(servers, path, limit + 2);
  assert.deepEqual(statuses, passedThenRefused(limit, 2), path);
  assert.ok(isHours(waits.at(-1), hours), `Retry-After of ${path} is ${waits.at(-1)}`);
}
assert.deepEqual((await askInTurn(servers, "/banned", 3)).statuses, [200, 429, 403]);

// The other sets have version 9 of the plugin, which lacks exponential backoff and refunds.
if (process.env.SET === "newest") {
  assert.deepEqual((await askInTurn(servers, "/doubled", 4)).waits, [0, 3600, 7200, 14_400]);
  assert.deepEqual((await askInTurn(servers, "/refunded", 4)).statuses, passedThenRefused(4, 0));
}

await Promise.all(apps.map((app) => app.close()));
await stores[0].close();
await Promise.all(nodes.map((node) => node.close()));
