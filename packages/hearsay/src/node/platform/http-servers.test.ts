import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { HttpServers } from "./http-servers.ts";

/** A server with one running request. */
async function busyServer() {
  const [servers, server] = [new HttpServers(), createServer()];
  servers.watch();
  onTestFinished(() => {
    servers.unwatch();
    server.close().closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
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
  const { servers, ask, running, response } = await busyServer();
  const stopped = servers.stop(Infinity, true);
  expect([await ask(), servers.isListening, servers.isBusy]).toEqual(["ECONNREFUSED", false, true]);
  response.end();
  await stopped;
  expect(await running).toBe("close");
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
