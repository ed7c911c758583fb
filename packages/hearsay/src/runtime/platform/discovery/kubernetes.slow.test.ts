import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../../../entry/index.ts";
import { realTime } from "../real-time.ts";
import { apiServer } from "../test/api-server.ts";
import { queryOf, readPage } from "../test/discovery-query.ts";
import { kubernetesDiscovery } from "./kubernetes.ts";

afterEach(() => void vi.unstubAllEnvs());

const pod = (phase: string, podIP?: string) => ({ status: { phase, podIP } });

test("it lists the pods of all pages that have an address and have not ended", async () => {
  const first = [pod("Running", "192.0.2.1"), pod("Pending"), pod("Failed", "192.0.2.3")];
  const second = [pod("Succeeded", "192.0.2.4"), pod("Pending", "2001:db8::5")];
  const { options, calls } = await apiServer(({ url }) => {
    const isSecond = url.searchParams.get("continue") === "next";
    return [200, isSecond ? { items: second } : { items: first, metadata: { continue: "next" } }];
  });
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop", port: 7000 });
  expect(await provider.find(queryOf())).toEqual(["192.0.2.1:7000", "[2001:db8::5]:7000"]);
  expect(calls[0]?.url.pathname).toBe("/api/v1/namespaces/shop/pods");
  expect(calls[1]?.url.searchParams.get("labelSelector")).toBe("app=shop");
});

function serveLargePods(count: number, bytes: number) {
  const metadata = { annotations: { note: "x".repeat(bytes) } };
  const pods = Array.from({ length: count }, (_, i) => pod("Running", `192.0.2.${i + 1}`));
  return apiServer(({ url: { searchParams } }) => {
    const from = Number(searchParams.get("continue"));
    const to = from + Number(searchParams.get("limit"));
    const items = pods.slice(from, to).map(({ status }) => ({ status, metadata }));
    return [200, { items, metadata: to < count ? { continue: `${to}` } : {} }];
  });
}

test("large pods are listed in smaller pages, whose size is remembered", async () => {
  const { options, calls } = await serveLargePods(50, 50_000);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  for (let i = 0; i < 2; i++) expect(new Set(await provider.find(queryOf())).size).toBe(50);
  const limits = calls.map(({ url }) => Number(url.searchParams.get("limit")));
  expect(limits).toEqual([50, 25, 25, 25, 25]);
});

test("for a gossip node, it reads only the pages that it needs", async () => {
  const { options, calls } = await serveLargePods(250, 0);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  expect(await provider.find({ ...queryOf(), enough: 60 })).toHaveLength(100);
  expect(calls).toHaveLength(2);
});

test("a gossip node reads further pages on demand, with one request for each", async () => {
  const { options, calls } = await serveLargePods(110, 0);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  const first = await readPage(provider);
  const second = await readPage(provider, first.next);
  const third = await readPage(provider, second.next);
  expect(new Set([first, second, third].flatMap(({ found }) => found)).size).toBe(110);
  expect([third.next, calls.length]).toEqual([undefined, 3]);
});

test("a lookup among many pending pods ends after four requests, and says that more follow", async () => {
  const { options, calls } = await apiServer(() => [
    200,
    { items: [pod("Pending")], metadata: { continue: "more" } },
  ]);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  expect(await readPage(provider)).toEqual({ found: [], next: "more" });
  expect(calls).toHaveLength(4);
});

test.each([
  [410, { continue: "renewed" }, "renewed"],
  [410, {}, null],
  [400, {}, null],
])(
  "if a continue token gets status %d with %j, the list continues at %s",
  async (status, metadata, token) => {
    const { options, calls } = await apiServer(({ url }) =>
      url.searchParams.get("continue") === "old"
        ? [status, { kind: "Status", metadata }]
        : [200, { items: [pod("Running", "192.0.2.1")] }],
    );
    const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
    expect(await readPage(provider, "old")).toEqual({ found: ["192.0.2.1"], next: undefined });
    expect(calls.map(({ url }) => url.searchParams.get("continue"))).toEqual(["old", token]);
  },
);

/** A provider whose server answers 429 while `isOverloaded` is set. The test sets the time. */
async function overloadable(retryAfter: string) {
  const now = vi.spyOn(realTime, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const server = { isOverloaded: false, requestTimes: [] as number[] };
  const { options } = await apiServer(() => {
    server.requestTimes.push(realTime.now());
    if (!server.isOverloaded) return [200, { items: [] }];
    return [429, "Too many requests", { "retry-after": retryAfter }];
  });
  return { now, server, provider: kubernetesDiscovery({ ...options, selector: "app=shop" }) };
}

test.each([
  ["8", 8000],
  ["soon", 1000],
  ["86400", 300_000],
])(
  "after a 429 with Retry-After: %s, a running node sends no request for %d ms",
  async (header, ms) => {
    const { now, server, provider } = await overloadable(header);
    await readPage(provider);
    now.mockReturnValue(60_000);
    server.isOverloaded = true;
    await expect(readPage(provider)).rejects.toThrow("the API server is limiting requests");
    server.isOverloaded = false;
    now.mockReturnValue(60_000 + ms - 1);
    await expect(provider.find(queryOf())).rejects.toThrow("status 429");
    expect(server.requestTimes).toHaveLength(2);
    now.mockReturnValue(60_000 + ms);
    expect((await readPage(provider)).found).toEqual([]);
  },
);

test("a starting node waits as long as the overload has lasted, but at most 5 s", async () => {
  const { now, server, provider } = await overloadable("32");
  server.isOverloaded = true;
  for (let ms = 0; ms < 30_000; ms += 500) {
    now.mockReturnValue(ms);
    await expect(provider.find(queryOf())).rejects.toThrow("status 429");
  }
  expect(server.requestTimes.map((ms) => ms / 1000)).toEqual([0, 0.5, 1, 2, 4, 8, 13, 18, 23, 28]);
});

test("a single 429 delays no lookup of a starting node, also after its first list", async () => {
  const { now, server, provider } = await overloadable("32");
  for (const ms of [0, 3000, 59_000]) {
    now.mockReturnValue(ms);
    server.isOverloaded = true;
    await expect(provider.find(queryOf())).rejects.toThrow("status 429");
    server.isOverloaded = false;
    expect(await provider.find(queryOf())).toEqual([]);
  }
});

test("a node that reuses the provider of a closed node counts as starting", async () => {
  const { now, server, provider } = await overloadable("32");
  await provider.find(queryOf());
  now.mockReturnValue(60_000);
  server.isOverloaded = true;
  await expect(provider.find(queryOf())).rejects.toThrow("status 429");
  await provider.withdraw?.(queryOf());
  await expect(provider.find(queryOf())).rejects.toThrow("status 429");
  server.isOverloaded = false;
  expect(await provider.find(queryOf())).toEqual([]);
});

// Only Linux has all of 127.0.0.0/8 on loopback.
test.runIf(process.platform === "linux")(
  "one 429 does not run a job on every starting pod",
  async () => {
    const ips = ["127.0.9.1", "127.0.9.2", "127.0.9.3"];
    const items = ips.map((podIP) => pod("Running", podIP));
    const owners: string[] = [];
    const reasons = ips.map(async (ip) => {
      const { options, calls } = await apiServer(() =>
        calls.length === 1 ? [429, "Too many requests", { "retry-after": "32" }] : [200, { items }],
      );
      const discovery = kubernetesDiscovery({ ...options, selector: "app=shop" });
      const node = createNode({ name: ip, bind: `${ip}:7946`, discovery, secret: false });
      onTestFinished(() => node.stop());
      node.on("trouble", () => {});
      node.single("billing", async ({ signal }) => {
        owners.push(ip);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      });
      await node.start();
      return node.ready();
    });
    expect(await Promise.all(reasons)).toEqual(["joined", "joined", "joined"]);
    await expect.poll(() => owners).toHaveLength(1);
  },
);

test("a single pod that fits no answer is a failure that names the size", async () => {
  const { options } = await serveLargePods(1, 2_200_000);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  await expect(provider.find(queryOf())).rejects.toThrow(
    "more than 2097152 bytes; make the object smaller",
  );
});

test.each([
  [
    { app: "shop", "app.kubernetes.io/component": "web", team: "red" },
    "app=shop,app.kubernetes.io/component=web",
  ],
  [
    { team: "red", "pod-template-hash": "5d4", version: "2" },
    "team=red,!app.kubernetes.io/component",
  ],
])("a pod with the labels %j looks for %s, and reads them once", async (labels, selector) => {
  vi.stubEnv("POD_NAME", "shop-1");
  const { options, calls } = await apiServer(() => [200, { metadata: { labels }, items: [] }]);
  const provider = kubernetesDiscovery(options);
  for (let i = 0; i < 2; i++) await provider.find(queryOf());
  const asked = calls.map(({ url }) => url.searchParams.get("labelSelector") ?? url.pathname);
  expect(asked).toEqual(["/api/v1/namespaces/shop/pods/shop-1", selector, selector]);
});

test("a pod without a lasting label is told to get one", async () => {
  const { options } = await apiServer(() => [200, { metadata: { labels: { version: "2" } } }]);
  await expect(kubernetesDiscovery(options).find(queryOf())).rejects.toThrow(
    "got none; give the pod the label app",
  );
});

test.each([
  [403, { message: "forbidden" }, "got status 403 (forbidden); bind a Role in the namespace shop"],
  [502, "<h1>Bad Gateway</h1>", "got status 502 (<h1>Bad Gateway</h1>); check the health"],
  [200, {}, "got status 200 (no list)"],
])("status %d with %j is a failure, and no empty list", async (status, body, words) => {
  const { options } = await apiServer(() => [status, body]);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  await expect(provider.find(queryOf())).rejects.toThrow(words);
});

test("a pod whose containers do not run is no instance, and one past its deletion deadline is overdue", async () => {
  const podWith = (podIP: string, state: object, metadata = {}) => ({
    metadata,
    status: { phase: "Running", podIP, containerStatuses: [{ name: "app", state }] },
  });
  const deleted = (inMs: number) => ({ deletionTimestamp: new Date(Date.now() + inMs) });
  const items = [
    podWith("192.0.2.1", { running: {} }, deleted(3_600_000)),
    podWith("192.0.2.2", { waiting: { reason: "CrashLoopBackOff" } }),
    podWith("192.0.2.3", { running: {} }, deleted(-1000)),
    podWith("192.0.2.4", { terminated: {} }, deleted(-1000)),
  ];
  const { options } = await apiServer(() => [200, { items }]);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  expect(await provider.find(queryOf())).toEqual(["192.0.2.1"]);
  expect(provider.overdue?.()).toEqual(["192.0.2.3"]);
});

test.each([
  ["192.0.2.1:7946", expect.stringMatching(/^pod:u1::4102444800000$/u)],
  ["192.0.2.2:7946", undefined],
])("with a token that names no pod, the process at %s is described as %o", async (address, as) => {
  vi.stubEnv("POD_NAME", "shop-1");
  const state = { running: { startedAt: "2100-01-01T00:00:00Z" } };
  const status = { podIP: "192.0.2.1", containerStatuses: [{ name: "app", state }] };
  const items = [{ metadata: { name: "shop-1", uid: "u1" }, status }];
  const { options } = await apiServer(() => [200, { items }]);
  const provider = kubernetesDiscovery({ ...options, selector: "app=shop" });
  expect(provider.describeProcess?.()).toBeUndefined();
  await provider.find({ ...queryOf(), address });
  expect(provider.describeProcess?.()).toEqual(as);
});
