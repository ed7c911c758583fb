/**
 * Promise: limiters of express-rate-limit share their counts across three instances, even when one
 * route has two unnamed limiters. Refunds and resets take effect on all instances.
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createExpressStore } from "@hearsay/adapters/express-rate-limit";
import express from "express";
import { rateLimit } from "express-rate-limit";
import { askInTurn, HOUR_MS, isHours, passedThenRefused } from "./support/limited.mjs";
import { startNodes, until } from "./support/nodes.mjs";
import { untilShared } from "./support/limited.mjs";

// Capture the console, because the limiter logs any problem that it detects in a store.
const complaints = [];
console.error = console.warn = (...parts) => complaints.push(parts.join(" "));

const nodes = await startNodes();
const held = [];
const instances = [];
for (const node of nodes) {
  const [all, login, running] = ["all", "login", "running"].map((name) =>
    createExpressStore(node, { name }),
  );
  const common = { windowMs: HOUR_MS, keyGenerator: () => "ann" };
  const loginLimiter = rateLimit({ ...common, limit: 3, store: login });
  const app = express();
  app.use(rateLimit({ ...common, limit: 100, store: all }));
  app.get("/login", loginLimiter, (_, response) => response.end());
  const refunds = { skipSuccessfulRequests: true, skipFailedRequests: true };
  app.get(
    "/slow",
    rateLimit({ ...common, ...refunds, limit: 3, store: running }),
    (_, response) => {
      held.push(response);
    },
  );
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  instances.push({ all, login, running, loginLimiter, server });
}
const servers = instances.map(({ server }) => server);
for (const store of ["all", "login", "running"]) {
  await untilShared(async (i, key) => (await instances[i][store].increment(key)).totalHits);
}

const { statuses, waits } = await askInTurn(servers, "/login", 5);
assert.deepEqual(statuses, passedThenRefused(3, 2));
assert.ok(isHours(waits[4], 1), `Retry-After is ${waits[4]}`);
assert.equal((await instances[2].all.get("ann")).totalHits, 5);

await instances[1].loginLimiter.resetKey("ann");
assert.deepEqual((await askInTurn(servers, "/login", 4)).statuses, passedThenRefused(3, 1));
await instances[2].login.resetAll();
await until(async () => (await instances[0].login.get("ann")) === undefined);
assert.deepEqual((await askInTurn(servers, "/login", 4)).statuses, passedThenRefused(3, 1));

// Each hit is refunded when its request ends, so the limit applies to the requests in flight.
for (const chosen of [servers, [servers[1], servers[1], servers[1]]]) {
  const slow = chosen.map((server) => askInTurn([server], "/slow", 1));
  await until(() => held.length === 3);
  assert.deepEqual((await askInTurn([servers[1]], "/slow", 1)).statuses, [429]);
  for (const response of held.splice(0)) response.end();
  for (const answers of await Promise.all(slow)) assert.deepEqual(answers.statuses, [200]);
  await until(async () => (await instances[0].running.get("ann")).totalHits === 0);
}
assert.deepEqual(complaints, []);

for (const server of servers) server.close();
await instances[0].all.close();
await Promise.all(nodes.map((node) => node.close()));
