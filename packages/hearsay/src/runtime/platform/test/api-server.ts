/**
 * Plays the API server of Kubernetes on loopback, until the test ends.
 * @module
 */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";

export interface ApiCall {
  readonly method: string | undefined;
  readonly url: URL;
  readonly authorization: string | undefined;
  readonly body: unknown;
}

/** A body that is no text is sent as JSON. `undefined`: the server never answers. */
export type ApiReply =
  | readonly [status: number, body: unknown, headers?: Record<string, string>]
  | undefined;

const TLS = join(import.meta.dirname, "../../../../../agent/src/test/tls");

/** Returns the options that lead to it, and the calls that it gets. */
export async function apiServer(reply: (call: ApiCall) => ApiReply) {
  const cert = readFileSync(join(TLS, "certificate.pem"));
  const key = readFileSync(join(TLS, "key.pem"));
  const calls: ApiCall[] = [];
  const https = createServer({ cert, key }, (request, response) => {
    const answer = (sent: string): void => {
      const { method, url = "", headers } = request;
      const body: unknown = sent === "" ? undefined : JSON.parse(sent);
      const call = {
        method,
        url: new URL(url, server),
        authorization: headers.authorization,
        body,
      };
      calls.push(call);
      const [status, content, replyHeaders] = reply(call) ?? [];
      if (status === undefined) return;
      response
        .writeHead(status, replyHeaders)
        .end(typeof content === "string" ? content : JSON.stringify(content));
    };
    text(request).then(answer, () => response.destroy());
  });
  await once(https.listen(0, "127.0.0.1"), "listening");
  const server = `https://127.0.0.1:${(https.address() as AddressInfo).port}`;
  const serviceAccountDirectory = mkdtempSync(join(tmpdir(), "hearsay-account-"));
  for (const [name, content] of Object.entries({
    token: "first",
    namespace: "shop",
    "ca.crt": cert,
  })) {
    writeFileSync(join(serviceAccountDirectory, name), content);
  }
  onTestFinished(() => {
    https.close().closeAllConnections();
    rmSync(serviceAccountDirectory, { recursive: true });
  });
  return { options: { server, serviceAccountDirectory }, calls };
}
