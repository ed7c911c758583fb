/** The certificate of an API server with an IPv6 address, on a Node.js that rejects all such addresses (nodejs/node#64144). */
import { once } from "node:events";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import tls from "node:tls";
import { kubernetesDiscovery } from "hearsay/discovery";
import { expect, onTestFinished, test, vi } from "vitest";
import { writeCertificate } from "./test/certificate.ts";
import { removeFolder } from "./test/remove-folder.ts";

const IPV4_ONLY = join(import.meta.dirname, "../packages/agent/src/test/tls");

async function listPods(kind: "valid" | "for another address" | "of another authority") {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-ipv6-"));
  const { cert, key } =
    kind === "for another address"
      ? { cert: join(IPV4_ONLY, "certificate.pem"), key: join(IPV4_ONLY, "key.pem") }
      : writeCertificate(folder, "api");
  const ca = kind === "of another authority" ? writeCertificate(folder, "other").cert : cert;
  writeFileSync(join(folder, "ca.crt"), readFileSync(ca));
  writeFileSync(join(folder, "token"), "token");
  let requests = 0;
  const api = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, (_, response) => {
    requests++;
    response.end(JSON.stringify({ items: [{ status: { podIP: "2001:db8::1" } }] }));
  });
  await once(api.listen(0, "::1"), "listening");
  const bug = vi.spyOn(tls, "checkServerIdentity").mockReturnValue(new Error("no DNS name"));
  onTestFinished(() => {
    bug.mockRestore();
    api.close().closeAllConnections();
    removeFolder(folder);
  });
  const provider = kubernetesDiscovery({
    server: `https://[::1]:${(api.address() as AddressInfo).port}`,
    serviceAccountDirectory: folder,
    namespace: "shop",
    selector: "app=shop",
  });
  const { signal } = new AbortController();
  const found = provider.find({ name: "a", address: "[::1]:1", cluster: "", ttlMs: 0, signal });
  return { outcome: await Promise.resolve(found).catch(String), requests };
}

test("a certificate that lists the address is accepted", async () => {
  expect(await listPods("valid")).toEqual({ outcome: ["[2001:db8::1]"], requests: 1 });
});

test.each([
  ["for another address", "does not list the address ::1"],
  ["of another authority", "check that ca.crt"],
] as const)("a server with a certificate %s gets no token", async (kind, words) => {
  expect(await listPods(kind)).toEqual({ outcome: expect.stringContaining(words), requests: 0 });
});
