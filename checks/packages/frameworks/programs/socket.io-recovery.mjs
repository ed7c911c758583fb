/**
 * Promise: socket.io's own client recovers its state on another server, after a lost connection and
 * after `io.close()`.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createAdapter } from "@hearsay/adapters/socket.io";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import { closeAll, startNodes, until } from "./support/nodes.mjs";

const TIMEOUT_MS = 600_000;
const nodes = await startNodes();
const servers = [];
for (const node of nodes) {
  const http = createServer();
  const connectionStateRecovery = { maxDisconnectionDuration: TIMEOUT_MS };
  const io = new Server(http, { adapter: createAdapter(node), connectionStateRecovery });
  await once(http.listen(0, "127.0.0.1"), "listening");
  servers.push({ io, url: `http://127.0.0.1:${http.address().port}` });
}
const [a, b, c] = servers;
/**
 * Waits for earlier messages to arrive: each server's response follows all its earlier messages.
 */
const settle = (...some) =>
  Promise.all(some.map(({ io }) => io.timeout(TIMEOUT_MS).fetchSockets()));
await settle(a, b, c);

const client = connect(a.url, {
  transports: ["websocket"],
  reconnection: false,
  timeout: TIMEOUT_MS,
});
const got = [];
client.on("news", (value) => got.push(value));
const [first] = await once(a.io, "connection");
first.data.user = "ann";
void first.join("tea");
first.emit("news", 0);
await until(() => got.length === 1);

/** Reconnects the client to another server, as a load balancer would. */
async function returnTo({ io, url }, expected) {
  await until(() => client.disconnected);
  client.io.uri = url;
  // The client remembers the first URL in its options.
  Object.assign(client.io.opts, { port: new URL(url).port });
  const connected = once(io, "connection");
  client.connect();
  const [socket] = await connected;
  socket.emit("news", "end");
  await until(() => got.at(-1) === "end");
  assert.deepEqual([socket.recovered, client.recovered, client.id], [true, true, first.id]);
  assert.deepEqual([socket.data, socket.rooms], [{ user: "ann" }, new Set([first.id, "tea"])]);
  assert.deepEqual(got.splice(0), [...expected, "end"]);
}

client.io.engine.close();
await once(first, "disconnect");
c.io.to("tea").emit("news", Buffer.from([1]));
c.io.to("cups").emit("news", "for others");
c.io.emit("news", 2);
await returnTo(b, [0, Buffer.from([1]), 2]);
assert.deepEqual(await c.io.in("tea").allSockets(), new Set([first.id]));

await new Promise((resolve) => void b.io.close(resolve));
await nodes[1].close();
a.io.to(first.id).emit("news", 3);
await returnTo(c, [3]);

client.close();
await Promise.all([a, c].map(({ io }) => new Promise((resolve) => void io.close(resolve))));
await closeAll(nodes);
