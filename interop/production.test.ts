/** Runs the program of docs/production.md. checks/packages/typed-examples.mjs compiles it. */
import { once } from "node:events";
import { symlinkSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import type { ClientRequest } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { ask, DEPLOYMENT, HEARSAY_SECRET, START_MS } from "./test/chat.ts";
import type { Door } from "./test/chat.ts";
import { blockOf, temporaryFolder } from "./test/deploy-pages.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { until } from "./test/until.ts";

/** Starts an instance that serves HTTP on Unix sockets in its folder. */
function start(folder: string, name: string, variables: Record<string, string>) {
  const [PORT, METRICS_PORT] = [join(folder, name), join(folder, `${name}-metrics`)];
  const env = { HEARSAY_SECRET, HEARSAY_BIND: "127.0.0.1:0", PORT, METRICS_PORT, ...variables };
  const child = new TestProcess([process.execPath, "server.mjs"], { cwd: folder, env });
  child.killedBy(onTestFinished);
  const door = { socketPath: PORT };
  const monitoring = { door: { socketPath: METRICS_PORT } };
  const waitFor = (what: string, holds: () => boolean | Promise<boolean>) =>
    until(() => `${name}: ${what}\n${child.output}`, START_MS, holds);
  return {
    child,
    door,
    monitoring,
    logs: (text: string) => child.logs(text),
    isReady: () => waitFor("ready", async () => (await ask({ door }, "GET /ready")).status === 200),
    answers: (route: string, body: string) =>
      waitFor(body, async () => (await ask({ door }, route)).body === body),
    reports: (metric: string) =>
      waitFor(metric, async () => (await ask(monitoring, "GET /metrics")).body.includes(metric)),
  };
}

/** Resolves when the server has the headers of a request, and waits for its body. */
async function beginWrite(door: Door, path: string): Promise<ClientRequest> {
  const headers = { "content-type": "application/json", expect: "100-continue" };
  const sent = request({ ...door, method: "PUT", path, headers, agent: false });
  await once(sent, "continue");
  return sent;
}

test.skipIf(lacksPostgres())("the program of the production page", DEPLOYMENT, async () => {
  const postgres = await PostgresServer.create();
  onTestFinished(() => postgres.remove());
  const folder = temporaryFolder();
  symlinkSync(join(import.meta.dirname, "..", "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "server.mjs"), blockOf("production", "server.mts"));
  const DATABASE_URL = `postgres://postgres@127.0.0.1:${postgres.connection.port}/shop`;

  // Without its database, an instance logs the reason, and is alive but not ready.
  const a = start(folder, "a", { DATABASE_URL, DRAIN_MS: `${DEPLOYMENT.timeout}` });
  await a.logs('"code":"ERR_DISCOVERY"');
  await a.reports('hearsay_members{state="alive"} 1');
  expect((await ask(a.monitoring, "GET /health")).status).toBe(200);
  expect((await ask(a.monitoring, "GET /ready")).status).toBe(503);
  await expect(ask(a, "GET /settings/theme")).rejects.toThrow("ENOENT");
  await postgres.query("CREATE DATABASE shop");
  await a.isReady();

  // Two instances form a cluster, and serve metrics only on their private ports.
  const b = start(folder, "b", { DATABASE_URL, DRAIN_MS: "0" });
  await b.isReady();
  for (const one of [a, b]) await one.reports('hearsay_members{state="alive"} 2');
  await a.reports(`hearsay_capacity_limit{kind="durableMapBytes"} ${128 * 1024 * 1024}`);
  expect((await ask(a, "GET /metrics")).status).toBe(404);

  // A request in flight outlasts two signals, and can still write.
  const write = await beginWrite(a.door, "/settings/theme");
  a.child.kill("SIGTERM");
  await a.logs("shutting down");
  a.child.kill("SIGTERM");
  const [response] = await once(write.end('["dark"]'), "response");
  expect(response.resume().statusCode).toBe(204);
  expect(await a.child.ended).toEqual({ status: 0, signal: null });
  await b.reports('hearsay_members{state="left"} 1');
  await b.answers("GET /settings/theme", '["dark"]');

  // A request that never ends does not prevent the shutdown.
  const failure = once(await beginWrite(b.door, "/settings/theme"), "error");
  b.child.kill("SIGTERM");
  expect(await failure).toMatchObject([{ code: "ECONNRESET" }]);
  expect(await b.child.ended).toEqual({ status: 0, signal: null });

  // After a restart of all instances, the first response has the data.
  const c = start(folder, "c", { DATABASE_URL });
  await c.logs('"msg":"serving"');
  expect((await ask(c, "GET /settings/theme")).body).toBe('["dark"]');
});
