/** A gossip node on real sockets finds the instance that has its map, through the real providers. */
import dns from "node:dns/promises";
import net from "node:net";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { addressPort } from "../../../core/kernel/index.ts";
import { kubernetesDiscovery } from "../../../entry/discovery.ts";
import { createGossip } from "../../../entry/gossip.ts";
import type { GossipOptions } from "../../../entry/gossip.ts";
import { apiServer } from "../../../runtime/platform/test/api-server.ts";

afterEach(() => void vi.restoreAllMocks());

async function launch(options: GossipOptions<[]> = {}) {
  const gossip = createGossip({ bind: "127.0.0.1:0", secret: false, ...options });
  onTestFinished(() => gossip.stop());
  const troubles: string[] = [];
  gossip.on("trouble", ({ error }) => void troubles.push(`${error.code} ${error.message}`));
  const flags = gossip.map("flags");
  await gossip.start();
  return { gossip, flags, troubles, firstRead: flags.ready().then(() => flags.get("dark")) };
}

/** Returns the port of a running instance that has the map. */
async function launchReplica(): Promise<number> {
  const { gossip, flags } = await launch();
  await flags.ready();
  await flags.set("dark", true);
  return addressPort(gossip.address);
}

test("a node without a route to the listed instance reports the reason, and waits for the map", async () => {
  const port = await launchReplica();
  const noRoute = Object.assign(new Error("no route to host"), { code: "EHOSTUNREACH" });
  const dials = vi.spyOn(net, "connect").mockImplementation((options: unknown) => {
    const socket = net.createConnection(options as net.TcpNetConnectOpts);
    queueMicrotask(() => socket.destroy(noRoute));
    return socket;
  });
  const { troubles, firstRead } = await launch({ discovery: [`127.0.0.1:${port}`] });
  await expect.poll(() => troubles.join()).toMatch(/ERR_JOIN.*EHOSTUNREACH/u);
  dials.mockRestore();
  expect(await firstRead).toBe(true);
});

// Only Linux has all of 127.0.0.0/8 on loopback.
test.runIf(process.platform === "linux")(
  "a page of pods that do not listen yet does not hide the pod on the next page",
  async () => {
    const port = await launchReplica();
    const { options } = await apiServer(({ url }) => {
      const isFirst = !url.searchParams.has("continue");
      const ips = isFirst
        ? Array.from({ length: 50 }, (_, i) => `127.0.2.${i + 1}`)
        : ["127.0.0.1"];
      const items = ips.map((podIP) => ({ status: { phase: "Running", podIP } }));
      return [200, { items, metadata: isFirst ? { continue: "second" } : {} }];
    });
    const discovery = kubernetesDiscovery({ ...options, selector: "app=shop", port });
    const { troubles, firstRead } = await launch({ discovery });
    expect([await firstRead, troubles]).toEqual([true, []]);
  },
);

test("a node joins a service with 900 SRV targets after it has resolved a few of them", async () => {
  const port = await launchReplica();
  const records = Array.from({ length: 900 }, (_, i) => ({
    name: `p${i}.test`,
    port,
    priority: 0,
    weight: 1,
  }));
  vi.spyOn(dns.Resolver.prototype, "resolveSrv").mockResolvedValue(records);
  const lookups = vi.spyOn(dns, "lookup").mockResolvedValue([{ address: "127.0.0.1" }] as never);
  const { firstRead } = await launch({ discovery: "srv:_gossip._tcp.shop.test." });
  expect(await firstRead).toBe(true);
  expect(lookups.mock.calls.length).toBeLessThan(100);
});
