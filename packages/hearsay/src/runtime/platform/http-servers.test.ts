import { once } from "node:events";
import { createServer, get } from "node:http";
import type { RequestListener, Server } from "node:http";
import { connect } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { HttpServers } from "./http-servers.ts";

const REQUEST = "GET / HTTP/1.1\r\nHost: test\r\n\r\n";
const LAST_RESPONSE = /^HTTP\/1.1 200 OK\r\nConnection: close\r\n/u;
const respond: RequestListener = (_, response) => void response.end();

async function watchedServer(listener?: RequestListener) {
  const [servers, server] = [new HttpServers(), createServer(listener)];
  servers.watch();
  onTestFinished(() => {
    servers.unwatch();
    server.close().closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return { servers, server, port };
}

async function untilNotListening(server: Server): Promise<void> {
  while (server.listening) await nextIteration();
}

/** A server with one running request. */
async function busyServer() {
  const { servers, server, port } = await watchedServer();
  const ask = () =>
    new Promise((resolve) => {
      get({ host: "127.0.0.1", port }, (reply) =>
        resolve(reply.on("error", () => {}).resume().headers.connection),
      ).on("error", (error: NodeJS.ErrnoException) => resolve(error.code));
    });
  const running = ask();
  const [, response] = await once(server, "request");
  return { servers, server, ask, running, response };
}

test("stop refuses new connections, and waits for the running request", async () => {
  const { servers, server, ask, running, response } = await busyServer();
  const stopped = servers.stop(Infinity, true);
  await untilNotListening(server);
  expect([await ask(), servers.isListening, servers.isBusy]).toEqual(["ECONNREFUSED", false, true]);
  response.end();
  await stopped;
  expect(await running).toBe("close");
});

test.for(["new", "kept alive"])(
  "stop answers a request that is on its way on a %s connection",
  async (kind) => {
    const { servers, server, port } = await watchedServer(respond);
    const socket = connect(port, "127.0.0.1");
    await once(server, "connection");
    if (kind === "kept alive") {
      socket.write(REQUEST);
      await once(socket, "data");
    }
    const stopped = servers.stop(Infinity, true);
    await untilNotListening(server);
    socket.write(REQUEST);
    expect(await text(socket)).toMatch(LAST_RESPONSE);
    await stopped;
  },
);

test("stop answers the connections that wait in the kernel's queue", async () => {
  const { servers, port } = await watchedServer(respond);
  const sockets: Socket[] = Array.from({ length: 20 }, () => connect(port, "127.0.0.1"));
  for (const socket of sockets) socket.write(REQUEST);
  // The sockets connect in the next tick.
  await new Promise((resolve) => process.nextTick(resolve));
  const responses = sockets.map(async (socket) => String(await once(socket, "data")));
  await servers.stop(Infinity, true);
  for (const response of await Promise.all(responses)) expect(response).toContain("200 OK");
});

test("stop closes a connection that stays idle", async () => {
  const { servers, server, port } = await watchedServer(respond);
  const socket = connect(port, "127.0.0.1");
  socket.write(REQUEST);
  await once(socket, "data");
  await Promise.all([servers.stop(Infinity, true), once(socket, "close"), once(server, "close")]);
  expect(servers.mayReceive).toBe(false);
});

test("a response that streams does not delay the stop", async () => {
  const { servers, running, response } = await busyServer();
  response.write("data");
  await servers.stop(Infinity, true);
  expect(await running).toBe("keep-alive");
});

test("a server that the program will close keeps listening, but late requests lose their connection", async () => {
  const { servers, server, ask, running } = await busyServer();
  await servers.stop(0, false);
  expect([await running, await ask(), server.listening]).toEqual([
    "ECONNRESET",
    "ECONNRESET",
    true,
  ]);
});
