import { once } from "node:events";
import { createServer } from "node:http";
import type { RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { anything } from "../answers/validation.ts";
import { AgentConnection } from "./agent-connection.ts";
import { jsonOf, request } from "./request.ts";
import type { RequestLimit } from "./request.ts";

async function serve(listener: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return `127.0.0.1:${port}`;
}

async function ask(listener: RequestListener, limit: RequestLimit = 60_000, headersMs?: number) {
  return request(await serve(listener), { method: "GET", path: "/", limit, headersMs });
}

it("a request without an answer fails with its own timeout", async () => {
  await expect(ask(() => {}, 20)).rejects.toThrow("no answer within 0.02 s");
});

it("an answer in several pieces is one value", async () => {
  const answer = await ask((_, response) => response.write("[1,", () => response.end("2]")));
  expect(await jsonOf(answer)).toEqual([1, 2]);
});

it("an answer that breaks off has no value, even if its first part is valid JSON", async () => {
  const breakOff: RequestListener = (_, response) => response.write("12", () => response.destroy());
  expect(await jsonOf(await ask(breakOff))).toBeUndefined();
  const late = await ask(breakOff);
  await new Promise((resolve) => late.body.once("close", resolve));
  expect(await jsonOf(late)).toBeUndefined();
});

it("a stream that does not begin fails with the timeout for its headers", async () => {
  const { signal } = new AbortController();
  await expect(ask(() => {}, signal, 20)).rejects.toThrow("no answer within 0.02 s");
});

it("a switch of protocols is no answer", async () => {
  const head = { connection: "upgrade", upgrade: "other" };
  const upgrade: RequestListener = (_, response) => response.writeHead(101, head).end();
  await expect(ask(upgrade)).rejects.toThrow("closed without an answer");
});

it("a command says that an answer broke off, and does not blame the agent's version", async () => {
  const at = await serve((_, response) => response.write("{", () => response.destroy()));
  const call = new AgentConnection(at).call("GET", "/", anything);
  await expect(call).rejects.toThrow("is incomplete");
});
