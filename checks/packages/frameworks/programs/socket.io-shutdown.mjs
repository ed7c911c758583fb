/**
 * Promise: a request that is in flight during `io.close()` can still emit an event and change its
 * session, and a closing server refuses clients.
 */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import { createAdapter } from "@hearsay/adapters/socket.io";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import { closeAll, startNodes, until } from "./support/nodes.mjs";

const TIMEOUT_MS = 600_000;

async function serve(node) {
  const requests = new EventEmitter();
  const http = createServer((_request, response) => requests.emit("request", response));
  const connectionStateRecovery = { maxDisconnectionDuration: TIMEOUT_MS };
  const io = new Server(http, { adapter: createAdapter(node), connectionStateRecovery });
  io.on("connection", (socket) => socket.emit("news", "welcome"));
  // The store is created after the adapter, so the node would close the store first.
  const store = createExpressSessionStore(node);
  await once(http.listen(0, "127.0.0.1"), "listening");
  return { node, io, http, store, requests, url: `http://127.0.0.1:${http.address().port}` };
}

const SHUTDOWNS = {
  async awaited({ io, node }) {
    await io.close();
    await node.close();
  },
  async "not awaited"({ io, node }) {
    void io.close();
    await node.close();
  },
  async "in a hook"({ io, node }) {
    node.onClose("server", () => io.close());
    await node.close();
  },
};

for (const [name, shutDown] of Object.entries(SHUTDOWNS)) {
  const nodes = await startNodes();
  const [a, b, c] = await Promise.all(nodes.map((node) => serve(node)));
  await Promise.all([a, b, c].map(({ store }) => store.ready()));
  await Promise.all([a, b, c].map(({ io }) => io.timeout(TIMEOUT_MS).fetchSockets()));
  const options = { forceNew: true, reconnectionDelay: 10, timeout: TIMEOUT_MS };
  const client = connect(c.url, options);
  const got = [];
  client.on("news", (value) => got.push(value));
  await until(() => got.length === 1);

  const answer = fetch(a.url).then((response) => response.text());
  const [response] = await once(a.requests, "request");
  const closed = shutDown(a);
  await until(() => !a.http.listening);
  // Real time: a node that did not wait for the server would close its adapters during this sleep.
  // A longer delay cannot fail the test.
  await sleep(50);
  a.io.emit("news", name);
  const session = { cookie: { originalMaxAge: TIMEOUT_MS }, name };
  await promisify(a.store.set).call(a.store, "id", session);
  response.end("ok");
  assert.equal(await answer, "ok");
  await closed;
  assert.equal((await promisify(b.store.get).call(b.store, "id")).name, name);
  await until(() => got.length === 2);
  assert.deepEqual(got, ["welcome", name]);

  // The node closes while its server is still listening, as the shared node does on SIGTERM.
  const { id } = client;
  let attempts = 0;
  client.io.on("reconnect_attempt", () => attempts++);
  await c.node.close();
  await until(() => attempts >= 2 || got.length > 2);
  client.io.uri = b.url;
  Object.assign(client.io.opts, { port: new URL(b.url).port });
  await until(() => got.length > 2);
  assert.deepEqual([client.recovered, client.id], [true, id]);

  client.close();
  await Promise.all([b, c].map(({ io }) => new Promise((resolve) => void io.close(resolve))));
  await closeAll(nodes);
}
