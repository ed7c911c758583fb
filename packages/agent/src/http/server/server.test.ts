import { once } from "node:events";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { afterEach, expect, it } from "vitest";
import { FakeNode } from "../../test/fake-node.ts";
import { until } from "@hearsay/terminal/test/processes";
import { createApi } from "../api.ts";
import type { Api } from "../api.ts";
import { MAX_CONNECTIONS, serveHttp } from "./server.ts";
import type { HttpServer } from "./server.ts";

const servers: HttpServer[] = [];

async function serve(): Promise<{ api: Api; server: HttpServer }> {
  const api = createApi(new FakeNode());
  const server = await serveHttp(api, { host: "127.0.0.1", port: 0 });
  servers.push(server);
  return { api, server };
}

afterEach(async () => {
  for (const server of servers.splice(0)) await server.close(100);
});

function socketTo({ address }: HttpServer): Socket {
  return connect(Number(address.split(":")[1]), "127.0.0.1");
}

async function textOf(socket: Socket): Promise<string> {
  let text = "";
  for await (const chunk of socket) text += String(chunk);
  return text;
}

/** Event streams that are open, as the agent counts them. */
async function streamsOf(api: Api): Promise<number> {
  const answer = await api.fetch(new Request("http://127.0.0.1/metrics"));
  return Number(/^hearsay_http_event_streams (\d+)$/mu.exec(await answer.text())?.[1]);
}

it("an event stream ends when its client goes", async () => {
  const { api, server } = await serve();
  const going = new AbortController();
  const answer = await fetch(`http://${server.address}/v1/events`, { signal: going.signal });
  await answer.body?.getReader().read();
  expect(await streamsOf(api)).toBe(1);
  going.abort();
  await until(async () => expect(await streamsOf(api)).toBe(0));
});

it("an open event stream does not keep the server from closing", async () => {
  const { api, server } = await serve();
  const answer = await fetch(`http://${server.address}/v1/events`);
  const reading = answer.text().catch(() => "broken");
  await server.close(50);
  await reading;
  await until(async () => expect(await streamsOf(api)).toBe(0));
});

it("a body that is too large is answered, and the connection ends", async () => {
  const { server } = await serve();
  const socket = connect(Number(server.address.split(":")[1]), "127.0.0.1");
  const head = "POST /v1/join HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
  socket.write(`${head}Content-Length: 1000000\r\n\r\n${"x".repeat(20_000)}`);
  let text = "";
  for await (const chunk of socket) text += String(chunk);
  expect(text).toContain("413 Payload Too Large");
  expect(text).toContain("ERR_BODY_TOO_LARGE");
});

it("noise on the port is refused and harms nobody", async () => {
  const { address } = (await serve()).server;
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  socket.write("\u0016\u0003\u0001 nonsense\r\n\r\n");
  expect(await textOf(socket)).toMatch(/^HTTP\/1.1 400 [^]*"ERR_REQUEST".*without TLS/u);
  expect((await fetch(`http://${address}/health`)).status).toBe(200);
});

it("health checks in HTTP/1.0 need no Host", async () => {
  const { address } = (await serve()).server;
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  socket.end("GET /health HTTP/1.0\r\n\r\n");
  let text = "";
  for await (const chunk of socket) text += String(chunk);
  expect(text).toContain("200 OK");
});

it("a Host header of another name is refused on the socket, too", async () => {
  const { address } = (await serve()).server;
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  socket.end("GET /v1/self HTTP/1.1\r\nHost: evil.example\r\nConnection: close\r\n\r\n");
  let text = "";
  for await (const chunk of socket) text += String(chunk);
  expect(text).toContain("403 Forbidden");
  expect(text).toContain("ERR_HOST");
});

const GET = "GET /health HTTP/1.1\r\nHost: localhost\r\n";
const JOIN = "POST /v1/join HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";

it.each([
  ["a long URL", `GET /${"k".repeat(200_000)} HTTP/1.1\r\n\r\n`, 431, "ERR_HEAD_TOO_LARGE"],
  ["a long header", `${GET}Cookie: ${"k".repeat(9000)}\r\n\r\n`, 431, "ERR_HEAD_TOO_LARGE"],
  ["an unknown method", "BREW / HTTP/1.1\r\n\r\n", 400, "ERR_REQUEST"],
  ["no Host", "GET /health HTTP/1.1\r\n\r\n", 400, "ERR_REQUEST"],
  ["an expectation", `${GET}Expect: wonders\r\n\r\n`, 400, "ERR_REQUEST"],
  ["CONNECT", "CONNECT localhost:1 HTTP/1.1\r\n\r\n", 400, "ERR_REQUEST"],
  ["half a head", GET, 400, "ERR_REQUEST"],
  ["half a body", `${JOIN}Content-Length: 9\r\n\r\n{`, 400, "ERR_REQUEST"],
  ["a wrong chunk", `${JOIN}Transfer-Encoding: chunked\r\n\r\nzz\r\n`, 400, "ERR_REQUEST"],
  ["deep JSON", `${JOIN}Content-Length: 9000\r\n\r\n${"[".repeat(9000)}`, 400, "ERR_BODY"],
])("a request with %s gets a status and a sentence", async (_, request, status, code) => {
  const [head, body] = (await textOf(socketTo((await serve()).server).end(request))).split(
    "\r\n\r\n",
  );
  expect(head).toContain(`HTTP/1.1 ${status} `);
  expect(JSON.parse(body!)).toEqual({ error: { code, message: expect.stringMatching(/\w \w/u) } });
});

it("a connection beyond the limit gets a status and a sentence", async () => {
  const api = createApi(new FakeNode());
  let waiters = 0;
  const handle: Api["handle"] = (request) =>
    request.url === "/wait" ? new Promise(() => waiters++) : api.handle(request);
  const server = await serveHttp({ handle }, { host: "127.0.0.1", port: 0 });
  servers.push(server);
  const open = Array.from({ length: MAX_CONNECTIONS }, () => socketTo(server));
  // A connection without a request would end after 5 s, which a busy machine can need for all of them.
  const waiting = "GET /wait HTTP/1.1\r\nHost: localhost\r\n\r\n";
  for (const socket of open) socket.write(waiting);
  await until(() => expect(waiters).toBe(MAX_CONNECTIONS));
  const text = await textOf(socketTo(server).end(`${GET}\r\n`));
  expect(text).toMatch(/^HTTP\/1.1 503 [^]*ERR_TOO_MANY_CONNECTIONS/u);
  for (const socket of open) socket.resetAndDestroy();
  await until(async () =>
    expect(await textOf(socketTo(server).end(`${GET}\r\n`))).toContain("200 OK"),
  );
});

it("pipelined requests are answered in order and over many turns, and a fault after them last", async () => {
  let [turn, isCounting] = [0, true];
  const count = (): void => void (turn++, isCounting && setImmediate(count));
  const turns: number[] = [];
  const handle = ({ url }: { readonly url: string }) => {
    turns.push(turn);
    for (const end = performance.now() + 1; performance.now() < end;);
    return { status: 200, headers: {}, body: `<${url}>` };
  };
  const server = await serveHttp({ handle }, { host: "127.0.0.1", port: 0 });
  servers.push(server);
  const paths = Array.from({ length: 40 }, (_, i) => `/${i}`);
  const requests = paths.map((path) => `GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`).join("");
  count();
  const sockets = [1, 2, 3, 4].map(() => socketTo(server).end(`${requests}nonsense\r\n\r\n`));
  const texts = await Promise.all(sockets.map(textOf));
  isCounting = false;
  for (const text of texts) {
    expect(text.match(/(?<=<)[^>]+|ERR_REQUEST/gu)).toEqual([...paths, "ERR_REQUEST"]);
  }
  // A turn has two slices at most, each with two requests of a millisecond.
  expect(turns.filter((one, i) => one === turns[i + 6])).toEqual([]);
});

it("a long answer is made only as fast as it is read, and ends with its client", async () => {
  const made = { pieces: 0, hasEnded: false };
  async function* endless(): AsyncGenerator<string, void> {
    try {
      for (;;) yield String(made.pieces++).padEnd(1 << 20);
    } finally {
      made.hasEnded = true;
    }
  }
  const handle = ({ url }: { readonly url: string }) => {
    return { status: 200, headers: {}, body: url === "/long" ? endless() : "short" };
  };
  const server = await serveHttp({ handle }, { host: "127.0.0.1", port: 0 });
  servers.push(server);
  const stalled = socketTo(server);
  stalled.write("GET /long HTTP/1.1\r\nHost: a\r\n\r\n");
  await once(stalled, "readable");
  for (let i = 0; i < 40; i++) await textOf(socketTo(server).end(`${GET}\r\n`));
  // What the system's buffers hold.
  expect(made.pieces).toBeLessThan(32);
  stalled.destroy();
  await until(() => expect(made.hasEnded).toBe(true));
});
