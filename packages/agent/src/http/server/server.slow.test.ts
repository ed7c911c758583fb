import { connect } from "node:net";
import { expect, it } from "vitest";
import { promptly } from "../../../../../scripts/gate.mjs";
import { FakeNode } from "../../test/fake-node.ts";
import { createApi } from "../api.ts";
import { serveHttp } from "./server.ts";

it("a request whose head does not end is refused after ten seconds", async () => {
  const server = await serveHttp(createApi(new FakeNode()), { host: "127.0.0.1", port: 0 });
  const socket = connect(Number(server.address.split(":")[1]), "127.0.0.1");
  socket.write("GET /health HTTP/1.1\r\nHost: localhost\r\n");
  const start = performance.now();
  let text = "";
  for await (const chunk of socket) text += String(chunk);
  const seconds = (performance.now() - start) / 1000;
  await server.close(100);
  expect(text).toMatch(/^HTTP\/1.1 408 [^]*ERR_REQUEST_TIMEOUT/u);
  expect(seconds).toBeGreaterThan(9);
  // Node's own pace would take up to 40.
  expect(1000 * seconds).toBeLessThan(promptly(20_000, 120_000));
});
