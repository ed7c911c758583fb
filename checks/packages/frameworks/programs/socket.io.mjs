/**
 * Tests socket.io on three servers: events, rooms, acknowledgements, an exception in a listener,
 * and that `io.close()` alone lets the process exit.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createAdapter } from "@hearsay/adapters/socket.io";
import { createNode } from "hearsay";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import { nextListenerError } from "./support/nodes.mjs";

const TIMEOUT_MS = 600_000;

const seed = createNode({ name: "a", bind: "127.0.0.1:0" });
await seed.start();
const own = (name) => ({ name, bind: "127.0.0.1:0", seeds: [seed.address] });

async function open(node, isSetLater) {
  const http = createServer();
  const adapter = createAdapter(node);
  // NestJS sets the adapter after the server has been created.
  const io = isSetLater ? new Server(http).adapter(adapter) : new Server(http, { adapter });
  io.of(/^\/shop-\d+$/u);
  await once(http.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${http.address().port}`;
  const options = { transports: ["websocket"], reconnection: false, timeout: TIMEOUT_MS };
  const client = connect(url, options);
  const got = [];
  client.on("news", (value, answer) => (answer ? answer(value) : got.push(value)));
  const [socket] = await once(io, "connection");
  return { io, client, socket, got, connectTo: (path) => connect(url + path, options) };
}

const a = await open(seed, false);
const b = await open(own("b"), true);
assert.equal((await b.io.timeout(TIMEOUT_MS).fetchSockets()).length, 2);
/** The acknowledgements arrive only after the clients have received all earlier events. */
const askClients = ({ io }) => io.timeout(TIMEOUT_MS).emitWithAck("news", "?");

void b.socket.join("tea");
a.io.to("tea").emit("news", 1);
a.io.emit("news", { at: new Date(0), bytes: Buffer.from([2]) });
a.io.to(b.socket.id).emit("news", 3);
assert.deepEqual(await askClients(a), ["?", "?"]);
const value = { at: "1970-01-01T00:00:00.000Z", bytes: Buffer.from([2]) };
assert.deepEqual([a.got.splice(0), b.got.splice(0)], [[value], [1, value, 3]]);

const mistake = new Error("a mistake of the application");
a.io.on("settings", async () => {
  throw mistake;
});
const reported = nextListenerError(seed);
b.io.serverSideEmit("settings");
a.io.emit("news", 4);
assert.equal(await reported, mistake);
await askClients(a);
assert.deepEqual(b.got.splice(0), [4]);

const shopper = b.connectTo("/shop-1");
await new Promise((resolve) => shopper.once("connect", resolve));
const shoppers = await a.io.of("/shop-1").timeout(TIMEOUT_MS).fetchSockets();
assert.deepEqual(
  shoppers.map(({ id }) => id),
  [shopper.id],
);

const heard = new Promise((resolve) => b.client.once("last", resolve));
const task = new Server(createServer(), { adapter: createAdapter(own("task")) });
task.to("tea").emit("last", 5);
void task.close();
assert.equal(await heard, 5);

// The nodes "b" and "task" must close with their servers, or this process never exits.
for (const client of [shopper, a.client, b.client]) client.close();
await Promise.all([a, b].map(({ io }) => new Promise((resolve) => void io.close(resolve))));
await seed.close();
