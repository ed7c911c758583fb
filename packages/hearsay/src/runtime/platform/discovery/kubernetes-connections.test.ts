/** Watches, the polling that replaces them, and TLS over IPv6, against an API server on loopback. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { queryOf } from "../test/discovery-query.ts";
import { formatPodProcess } from "./kubernetes-exits.ts";
import { kubernetesDiscovery } from "./kubernetes.ts";
import { realTime } from "../real-time.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const TLS = join(import.meta.dirname, "../../../../../agent/src/test/tls");
const KEY = readFileSync(join(TLS, "key.pem"));
const FOR_IPV4 = readFileSync(join(TLS, "certificate.pem"));
/** Self-signed with `KEY`, for the address `::1`. */
const FOR_IPV6 = readFileSync(
  join(import.meta.dirname, "../../../node/platform/test/ipv6-certificate.pem"),
);

const podWith = (state: object) => ({
  metadata: { name: "shop-1", uid: "u1" },
  status: {
    podIP: "192.0.2.2",
    podIPs: [{ ip: "192.0.2.2" }, { ip: "2001:db8::2" }],
    containerStatuses: [{ name: "app", state }],
  },
});
const RUNNING = podWith({ running: { startedAt: "2026-01-01T11:00:00Z" } });
const EXITED = podWith({ terminated: { finishedAt: "2026-01-01T13:00:00Z" } });
const runningAt = Date.parse("2026-01-01T12:00:00Z");
const PROCESS = formatPodProcess({ uid: "u1", container: "app", runningAt });

/** The server lists `RUNNING`, returns `api.pod` by its name, and leaves watches to the test. */
async function start(host = "127.0.0.1", cert = FOR_IPV4) {
  const api = {
    pod: RUNNING as object | undefined,
    lists: 0,
    reads: 0,
    watches: [] as ServerResponse[],
  };
  const server = createServer({ cert, key: KEY }, ({ url = "" }, response) => {
    if (url.includes("watch=true")) api.watches.push(response);
    else if (url.endsWith("/pods/shop-1")) {
      api.reads++;
      response.writeHead(api.pod ? 200 : 404).end(JSON.stringify(api.pod));
    } else {
      const metadata = { resourceVersion: `${++api.lists}` };
      response.end(JSON.stringify({ items: [RUNNING], metadata }));
    }
  });
  await once(server.listen(0, host), "listening");
  const { port } = server.address() as AddressInfo;
  const serviceAccountDirectory = mkdtempSync(join(tmpdir(), "hearsay-account-"));
  writeFileSync(join(serviceAccountDirectory, "token"), "token");
  writeFileSync(join(serviceAccountDirectory, "ca.crt"), cert);
  const provider = kubernetesDiscovery({
    server: `https://${host.includes(":") ? `[${host}]` : host}:${port}`,
    serviceAccountDirectory,
    namespace: "shop",
    selector: "app=shop",
  });
  onTestFinished(async () => {
    await provider.withdraw?.(queryOf());
    server.close().closeAllConnections();
    rmSync(serviceAccountDirectory, { recursive: true });
  });
  const hasExited = async (description = PROCESS) => provider.hasExited?.(description, queryOf());
  const watch = (index: number) => vi.waitUntil(() => api.watches[index], { interval: 5 });
  return { api, provider, hasExited, watch };
}

test("a watch reports an exit without polling, and ends when the node withdraws", async () => {
  const { api, provider, hasExited, watch } = await start();
  await provider.find(queryOf());
  const response = await watch(0);
  expect(response.req.url).toBe(
    "/api/v1/namespaces/shop/pods?labelSelector=app%3Dshop&resourceVersion=1&watch=true&allowWatchBookmarks=true",
  );
  expect(await hasExited()).toBe(false);
  // The event is longer than a TLS record, so it arrives in parts.
  const event = { type: "DELETED", note: "x".repeat(100_000), object: EXITED };
  response.write(`no JSON\n${JSON.stringify(event)}\n`);
  await expect.poll(() => hasExited()).toBe(true);
  expect(await hasExited(`other:${PROCESS}`)).toBe(false);
  expect(api.reads).toBe(0);
  await Promise.all([once(response, "close"), provider.withdraw?.(queryOf())]);
});

test("after a refused watch, a pod is read at most every 200 ms, and its absence proves nothing", async () => {
  const { api, provider, hasExited, watch } = await start();
  const now = vi.spyOn(realTime, "now").mockReturnValue(Math.ceil(performance.now()));
  await provider.find(queryOf());
  (await watch(0)).writeHead(403).end();
  await expect.poll(() => hasExited().then(() => api.reads)).toBe(1);
  const after = async (ms: number, pod: object | undefined) => {
    api.pod = pod;
    now.mockReturnValue(realTime.now() + ms);
    return [await hasExited(), api.reads];
  };
  expect(await after(199, EXITED)).toEqual([false, 1]);
  expect(await after(1, undefined)).toEqual([false, 2]);
  expect(await after(200, EXITED)).toEqual([true, 3]);
  expect(await after(200, EXITED)).toEqual([true, 3]);
});

test.each([
  ["ends", (response: ServerResponse) => response.end()],
  ["loses its connection", (response: ServerResponse) => response.destroy()],
])("a watch that %s is resumed when a pod is polled", async (_, end) => {
  const { api, provider, hasExited, watch } = await start();
  await provider.find(queryOf());
  api.pod = EXITED;
  end(await watch(0));
  await expect.poll(() => hasExited()).toBe(true);
  expect((await watch(1)).req.url).toContain("resourceVersion=1&");
});

const AT_VERSION = { metadata: { resourceVersion: "last" } };

test.each([
  ["a change", 200, { type: "MODIFIED", object: AT_VERSION }, /Version=last&/u],
  ["a bookmark", 200, { type: "BOOKMARK", object: AT_VERSION }, /Version=last&/u],
  ["an outage", 503, {}, /Version=1&/u],
  ["an expired version", 200, { type: "ERROR", object: { code: 410 } }, /Version=(?!1&)\d/u],
  ["the status 410", 410, {}, /Version=(?!1&)\d/u],
])("after %s, the next watch replays what the server still has", async (_, status, event, url) => {
  const { api, provider, hasExited, watch } = await start();
  await provider.find(queryOf());
  (await watch(0)).writeHead(status).end(`${JSON.stringify(event)}\n`);
  await expect.poll(async () => (await provider.find(queryOf()), api.watches.length)).toBe(2);
  const next = await watch(1);
  expect(next.req.url).toMatch(url);
  next.write(`${JSON.stringify({ type: "DELETED", object: EXITED })}\n`);
  await expect.poll(() => hasExited()).toBe(true);
});

test.each([
  ["[2001:db8::2]:7946", "u1"],
  ["[2001:db8::3]:7946", undefined],
])("among dual-stack pods, the node at %s takes the UID %s", async (address, uid) => {
  vi.stubEnv("POD_NAME", "shop-1");
  const { provider } = await start();
  await provider.find(queryOf({ address }));
  expect(provider.describeProcess?.()?.split(":")[1]).toBe(uid);
});

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((face) => face?.address === "::1");
if (!hasIpv6) console.warn("skipped: this machine has no ::1, so nothing is tested over IPv6");

test.skipIf(!hasIpv6)("a server on IPv6 needs a certificate that lists its address", async () => {
  const [right, wrong] = [await start("::1", FOR_IPV6), await start("::1", FOR_IPV4)];
  expect(await right.provider.find(queryOf())).toEqual(["192.0.2.2"]);
  await expect(wrong.provider.find(queryOf())).rejects.toThrow(
    /does not list the address ::1.*set the option server/u,
  );
  expect(wrong.api.lists).toBe(0);
});
