/** Every adapter ends with its node, soon, and without losing what it has sent. */
import { Cacheable } from "cacheable";
import type { HearsayNode } from "hearsay";
import { ServiceBroker } from "moleculer";
import { Server } from "socket.io";
import { afterEach, expect, test, vi } from "vitest";
import { SharedTags } from "../next/shared-tags.ts";
import { programNode } from "./program-node.ts";
import { inVirtualTime, startOnLoopback, withThreeNodes } from "../test/cluster.ts";
import { hearsayBus } from "../entry/bentocache.ts";
import { createProvider } from "../entry/cacheable.ts";
import { createRunners } from "../entry/effect-cluster.ts";
import { createExpressStore } from "../entry/express-rate-limit.ts";
import { createTransporter } from "../entry/moleculer.ts";
import { createCoordinator } from "../entry/node-cron.ts";
import { createAdapter } from "../entry/socket.io.ts";

afterEach(() => void vi.restoreAllMocks());

/** Opens the adapters that need no real timers. Returns their own ways to end. */
function openAll(node: HearsayNode): (() => Promise<void>)[] {
  const store = createExpressStore(node);
  void store.increment("client");
  const provider = createProvider(node);
  const bus = hearsayBus(node, { name: "bento" }).factory();
  const coordinator = createCoordinator(node);
  const runners = createRunners(node, { host: node.name, port: 1 });
  const tags = new SharedTags(programNode(node), "next", { updateTags: async () => {} });
  const sockets = createAdapter(node)({ name: "/", server: {} } as never);
  sockets.init();
  return [
    () => store.shutdown(),
    () => provider.disconnect(),
    () => bus.disconnect(),
    () => coordinator.close(),
    () => runners.close(),
    () => tags.close(),
    () => sockets.close(),
  ];
}

test.each(["close", "leave", "stop"] as const)(
  "%s() of an idle node with adapters takes less than a second, and they can be closed after it",
  async (end) => {
    await withThreeNodes(async (nodes, cluster) => {
      const troubles: Error[] = [];
      for (const node of nodes) node.on("trouble", ({ error }) => void troubles.push(error));
      const closes = nodes.flatMap((node) => openAll(node));
      await cluster.sleep("5s");
      const began = cluster.now();
      await nodes[0][end]();
      expect(cluster.now() - began).toBeLessThan(1000);
      for (const close of closes) await close();
      expect(troubles).toEqual([]);
    });
  },
);

test("adapters that have sent nothing do not wait for a cluster that never answers", async () => {
  await inVirtualTime(async (cluster) => {
    await cluster.launch({ name: "gone" });
    await cluster.kill("gone");
    const node = await cluster.launch({ name: "a", seeds: ["gone"] });
    const sockets = createAdapter(node)({ name: "/", server: {} } as never);
    sockets.init();
    createProvider(node);
    createExpressStore(node);
    const began = cluster.now();
    await sockets.close();
    await node.close();
    expect(cluster.now() - began).toBeLessThan(1000);
  });
});

test("a closed adapter leaves the program's node running, and can be opened again", async () => {
  await withThreeNodes(async ([node], cluster) => {
    for (let i = 0; i < 2; i++) {
      const closes = openAll(node);
      await cluster.sleep("1s");
      await Promise.all([...closes, ...closes].map((close) => close()));
    }
    expect(node.local.state).toBe("alive");
  });
});

test("a process that sends and closes its node before it has met the others is heard", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  await inVirtualTime(async (cluster) => {
    const [server] = await cluster.form(["server"]);
    const store = createExpressStore(server);
    const cache = new Cacheable({ sync: { qified: createProvider(server) } });
    await store.increment("forgiven");
    await cache.primary.set("price", 1);

    const script = await cluster.launch({ name: "script", seeds: ["server"] });
    const own = createExpressStore(script);
    void own.increment("client");
    own.resetKey("forgiven");
    await new Cacheable({ sync: { qified: createProvider(script) } }).delete("price");
    await script.close();

    expect((await store.get("client"))?.totalHits).toBe(1);
    expect(await store.get("forgiven")).toBeUndefined();
    expect(await cache.get("price")).toBeUndefined();
    expect(warn).not.toHaveBeenCalled();
  });
});

test("next: a revalidation that is under way when the node closes arrives", async () => {
  await withThreeNodes(async ([a, b]) => {
    const updateTags = vi.fn<() => Promise<void>>(async () => {});
    const own = new SharedTags(programNode(a), "next", { updateTags: async () => {} });
    await Promise.all([
      own.ready(),
      new SharedTags(programNode(b), "next", { updateTags }).ready(),
    ]);
    await Promise.all([own.update(["tea"]), a.close()]);
    expect(updateTags.mock.calls).toEqual([[["tea"], undefined]]);
  });
});

test("a message after the adapter has closed is one trouble and one warning, and no rejection", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withThreeNodes(async ([node], cluster) => {
    const provider = createProvider(node);
    const troubles: Error[] = [];
    node.on("trouble", ({ error }) => void troubles.push(error));
    await provider.disconnect();
    for (const id of ["1", "2"]) await provider.publish("news", { id, data: {} });
    await cluster.sleep(10);
    expect(troubles).toMatchObject([
      { code: "ERR_STATE", message: expect.stringContaining("channels cache") },
    ]);
    expect(warn.mock.calls).toEqual([troubles]);
  });
});

test("node-cron: a closed coordinator leaves the runs to the others", async () => {
  await withThreeNodes(async (nodes) => {
    const coordinators = nodes.map((node) => createCoordinator(node));
    await nodes[0].close();
    for (let i = 0; i < 10; i++) {
      const answers = await Promise.all(coordinators.map((each) => each.shouldRun(`task ${i}`)));
      expect(answers.indexOf(true)).toBeGreaterThan(0);
      expect(answers.filter(Boolean)).toHaveLength(1);
    }
  });
});

test("socket.io: a server with a node of its own that emits and closes at once is heard", async () => {
  const node = await startOnLoopback("web", []);
  const io = new Server({ adapter: createAdapter(node) });
  const news = new Promise((resolve) => io.on("news", resolve));
  const own = { name: "task", bind: "127.0.0.1:0", seeds: [node.address] };
  const task = new Server({ adapter: createAdapter(own) });
  task.serverSideEmit("news", 7);
  await task.of("/").adapter.close();
  expect(await news).toBe(7);
  await expect.poll(() => node.member("task")?.state).toBe("left");
  await io.of("/").adapter.close();
  await node.close();
});

test("moleculer: when its node closes, a broker's open calls fail, and others drop its services", async () => {
  const nodes: HearsayNode[] = [];
  const start = async (nodeID: string): Promise<ServiceBroker> => {
    const transporter = createTransporter(await startOnLoopback(nodeID, nodes));
    const broker = new ServiceBroker({ nodeID, transporter, logger: false });
    broker.createService({ name: nodeID, actions: { never: () => new Promise(() => {}) } });
    await broker.start();
    return broker;
  };
  const [one, two] = [await start("one"), await start("two")];
  await Promise.all([one.waitForServices("two", 0, 10), two.waitForServices("one", 0, 10)]);
  const calls = Promise.allSettled([one.call("two.never"), two.call("one.never")]);
  await nodes[0]?.close();
  const rejected = { reason: { type: "REQUEST_REJECTED" } };
  expect(await calls).toMatchObject([rejected, rejected]);
  await Promise.all([one.stop(), two.stop()]);
  await nodes[1]?.close();
});
