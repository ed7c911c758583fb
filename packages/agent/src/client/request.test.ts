import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { Command } from "@hearsay/terminal/test/processes";

const TLS = new URL("../test/tls/", import.meta.url);
const CERTIFICATE = new URL("certificate.pem", TLS);

it("a command asks an agent behind a proxy with TLS, under a path", async () => {
  const asked: unknown[] = [];
  const options = { key: readFileSync(new URL("key.pem", TLS)), cert: readFileSync(CERTIFICATE) };
  const server = createServer(options, ({ url, headers }, answer) => {
    asked.push([url, headers.authorization]);
    answer.setHeader("content-type", "application/json");
    answer.end(JSON.stringify({ members: [] }));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const command = new Command(["members", "--json"], {
    HEARSAY_HTTP: `https://localhost:${port}/agents/a/`,
    HEARSAY_HTTP_TOKEN: "0123456789abcdef",
    NODE_EXTRA_CA_CERTS: fileURLToPath(CERTIFICATE),
  });
  const { status } = await command.ended;
  server.close();
  expect({ status, stderr: command.stderr }).toEqual({ status: 0, stderr: "" });
  expect(JSON.parse(command.stdout)).toEqual({ members: [] });
  expect(asked).toEqual([["/agents/a/v1/members", "Bearer 0123456789abcdef"]]);
});
