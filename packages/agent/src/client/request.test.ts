import { once } from "node:events";
import { createServer } from "node:http";
import type { RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { jsonOf, request } from "./request.ts";

async function ask(listener: RequestListener, limit: number | AbortSignal = 60_000) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return request(`127.0.0.1:${port}`, { method: "GET", path: "/", limit });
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
