/** The topics of a gossip node, and how the node reports an application's mistakes. */
import { expect, test, vi } from "vitest";
import type { Ports } from "../../../runtime/host/clock.ts";
import type { TenantContext } from "../../../runtime/options/tenant-context.ts";
import { bytesEncoding, defineTopic, GossipNode } from "../../../entry/gossip.ts";
import type { GossipOptions, HearsayError } from "../../../entry/gossip.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const BUG = new Error("no such field");
const never = () => new Promise<never>(() => {});
const errorWith = (code: string, expected: string) => ({
  code,
  message: expect.stringContaining(expected),
});

function buggy(): never {
  throw BUG;
}

function simulate(program: (cluster: VirtualCluster) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(() => program(cluster), { within: "2m" });
}

async function launch(cluster: VirtualCluster, name: string, options: GossipOptions<[]> = {}) {
  const gossip = cluster.createGossip({ name, seeds: ["a"], ...options });
  const troubles: HearsayError[] = [];
  gossip.on("trouble", ({ error }) => troubles.push(error));
  const got: unknown[] = [];
  gossip.topic("news").subscribe(({ value }) => got.push(value));
  await gossip.start();
  return { gossip, troubles, got };
}

test("a topic is ready once the node has a peer", () =>
  simulate(async (cluster) => {
    const { gossip } = await launch(cluster, "b");
    const peers = gossip
      .topic("news")
      .ready()
      .then(() => gossip.peers());
    await cluster.sleep("2s");
    await launch(cluster, "a");
    expect(await peers).toMatchObject([{ name: "a" }]);
  }));

test("closing a topic frees its name, and waits until a peer has its messages", () =>
  simulate(async (cluster) => {
    const { gossip } = await launch(cluster, "b");
    const news = gossip.topic("news");
    await news.publish(1);
    const stopped = news.close().then(() => gossip.stop());
    expect(gossip.topic("news", { encoding: bytesEncoding })).not.toBe(news);
    await cluster.sleep("2s");
    const { got } = await launch(cluster, "a");
    await stopped;
    expect(got).toEqual([1]);
  }));

test("closing a topic beside a silent peer ends with a report, and its messages are sent later", () =>
  simulate(async (cluster) => {
    const [a, b] = [await launch(cluster, "a"), await launch(cluster, "b")];
    await b.gossip.ready();
    cluster.partition(["a"], ["b"]);
    await b.gossip.topic("news").publish(1);
    const closed: string[] = [];
    for (const name of ["news", "unused"])
      void b.gossip
        .topic(name)
        .close()
        .then(() => closed.push(name));
    await cluster.until(() => closed.length === 2, { within: "9s" });
    expect(closed).toEqual(["unused", "news"]);
    expect(b.troubles.filter(({ code }) => code === "ERR_TIMEOUT")).toMatchObject([
      errorWith("ERR_TIMEOUT", 'topic "news" timed out after 8000 ms'),
    ]);
    cluster.repair();
    await cluster.until(() => a.got.length === 1);
  }));

test("messages that do not decode are counted, and reported once", () =>
  simulate(async (cluster) => {
    const [a, b] = [await launch(cluster, "a"), await launch(cluster, "b")];
    a.gossip.topic("mixed").subscribe(({ value }) => a.got.push(value));
    const bytes = b.gossip.topic("mixed", { encoding: bytesEncoding });
    for (const text of ["{", "}", "7"]) await bytes.publish(new TextEncoder().encode(text));
    await b.gossip.close();
    expect([a.got, a.gossip.stats().undecodable]).toEqual([[7], 2]);
    expect(a.troubles).toMatchObject([errorWith("ERR_INVALID", "of b on topic mixed")]);
  }));

test("a schema that hangs refuses its value, and later values are published", () =>
  simulate(async (cluster) => {
    const { gossip, got } = await launch(cluster, "a");
    const validate = async (value: unknown) => (value === 1 ? never() : { value });
    const topic = gossip.topic(defineTopic("checked", { "~standard": { validate } }));
    topic.subscribe(({ value }) => got.push(value));
    const startedAt = cluster.now();
    const [first, second] = [topic.publish(1), topic.publish(2)];
    await expect(first).rejects.toMatchObject(errorWith("ERR_INVALID", "within 10000 ms"));
    expect(cluster.now() - startedAt).toBeCloseTo(10_000, -2);
    await second;
    await cluster.sleep("1s");
    expect(got).toEqual([2]);
  }));

test("the exceptions of subscribers and listeners become trouble events", () =>
  simulate(async (cluster) => {
    const { gossip, troubles } = await launch(cluster, "a");
    gossip.topic("news").subscribe(buggy);
    gossip.on("neighbourUp", buggy);
    await gossip.topic("news").publish(1);
    const { got } = await launch(cluster, "b");
    await cluster.until(() => got.length === 1);
    expect(troubles).toMatchObject([
      { ...errorWith("ERR_HANDLER", "a subscriber of a topic threw"), cause: BUG },
      { ...errorWith("ERR_HANDLER", "a listener of neighbourUp threw"), cause: BUG },
    ]);
  }));

test("an exception in a listener of trouble fails the simulation", async () => {
  const run = simulate(async (cluster) => {
    const { gossip } = await launch(cluster, "a");
    gossip.on("trouble", buggy);
    gossip.topic("news").subscribe(buggy);
    await gossip.topic("news").publish(1);
    await cluster.sleep("1s");
  });
  await expect(run).rejects.toThrow(BUG.message);
});

test("a seeds function that hangs is reported, and called again", () =>
  simulate(async (cluster) => {
    await launch(cluster, "a");
    let calls = 0;
    const seeds = () => (calls++ === 0 ? never() : ["a"]);
    const { gossip, troubles } = await launch(cluster, "b", { seeds });
    await gossip.ready();
    expect(gossip.peers()).toMatchObject([{ name: "a" }]);
    expect(troubles).toMatchObject([errorWith("ERR_JOIN", "seeds(): no result within 10000 ms")]);
  }));

test("with peer sampling, an application's protocol sees the current number of peers", () =>
  simulate(async (cluster) => {
    const contexts: Pick<TenantContext, "sampler">[] = [];
    await launch(cluster, "a", {
      protocol: "push",
      tenants: (context) => (contexts.push(context), []),
    });
    expect(contexts[0]?.sampler.size).toBe(0);
    await launch(cluster, "b", { protocol: "push" });
    await cluster.sleep("5s");
    expect(contexts[0]?.sampler.size).toBe(1);
  }));

/** A node that has no `trouble` listener, and the warnings that its process prints. */
function unheard(options: GossipOptions<[]>) {
  const hosts: Ports[] = [];
  const cluster = new VirtualCluster({ seed: 1, makeNode: (_, ports) => void hosts.push(ports) });
  cluster.createNode({ name: "b" });
  const warnings: HearsayError[] = [];
  const gossip = new GossipNode(options, { ...hosts[0]!, warn: (error) => warnings.push(error) });
  return { cluster, gossip, warnings };
}

test("a program without a listener gets a warning if close() may have lost messages", async () => {
  const { cluster, gossip, warnings } = unheard({ seeds: ["a"], closeTimeoutMs: 100 });
  await cluster.run(async () => {
    await gossip.start();
    await gossip.topic("news").publish(1);
    await gossip.close();
  });
  expect(warnings).toMatchObject([errorWith("ERR_TIMEOUT", "close() timed out after 100 ms")]);
});

test("a program without a listener gets one warning if discovery keeps failing", async () => {
  const discovery = vi.fn<() => Promise<never>>(() => Promise.reject(new Error("no registry")));
  const { cluster, gossip, warnings } = unheard({ discovery });
  await cluster.run(() => gossip.start());
  await cluster.until(() => discovery.mock.calls.length >= 3);
  expect(warnings).toMatchObject([errorWith("ERR_DISCOVERY", "no registry")]);
});

test("a program without a listener gets a warning if a map's value does not decode", async () => {
  const { cluster, gossip, warnings } = unheard({ seeds: ["a"] });
  await cluster.run(async () => {
    const writer = cluster.createGossip({ name: "a" });
    await Promise.all([writer.start(), gossip.start()]);
    await writer.map("m", { encoding: bytesEncoding }).set("k", Uint8Array.of(0xff));
    const map = gossip.map("m");
    await cluster.until(() => map.has("k"));
    expect(map.get("k")).toBeUndefined();
  });
  expect(warnings).toMatchObject([errorWith("ERR_INVALID", 'key "k"')]);
});

test("a program without a listener gets a warning if it has no room for an aggregate", async () => {
  const { cluster, gossip, warnings } = unheard({ seeds: ["a"] });
  await cluster.run(async () => {
    const peer = cluster.createGossip({ name: "a" });
    await Promise.all([peer.start(), gossip.start()]);
    for (let i = 0; i < 64; i++) gossip.aggregate(`own${i}`, () => 1);
    peer.aggregate("extra", () => 1);
    await cluster.until(() => warnings.length > 0);
  });
  expect(warnings).toMatchObject([errorWith("ERR_QUEUE_FULL", 'aggregate "extra"')]);
});

test("an aggregate's function that throws is reported, and the other nodes still count", () =>
  simulate(async (cluster) => {
    const [a, b] = [await launch(cluster, "a"), await launch(cluster, "b")];
    b.gossip.aggregate("load", () => 7);
    const { mean } = await a.gossip.aggregate("load", buggy).next();
    expect(mean).toBeCloseTo(7);
    expect(a.troubles[0]).toMatchObject({
      ...errorWith("ERR_HANDLER", "the function of an aggregate threw"),
      cause: BUG,
    });
  }));
