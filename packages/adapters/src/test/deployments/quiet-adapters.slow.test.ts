/** No adapter reports anything while busy instances are replaced gracefully. */
import { Hocuspocus } from "@hocuspocus/server";
import type { HearsayNode } from "hearsay";
import { VirtualCluster, VirtualDatabase, VirtualDeployment } from "hearsay/sim";
import { ServiceBroker } from "moleculer";
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../scripts/gate.mjs";
import { Channels } from "../../channels/channels.ts";
import { createRunners } from "../../entry/effect-cluster.ts";
import { createExpressStore } from "../../entry/express-rate-limit.ts";
import { createPubSub } from "../../entry/graphql-subscriptions.ts";
import { createEventTarget } from "../../entry/graphql-yoga.ts";
import { createExtension } from "../../entry/hocuspocus.ts";
import { createKeyvStore } from "../../entry/keyv.ts";
import { createTransporter } from "../../entry/moleculer.ts";
import { createCoordinator } from "../../entry/node-cron.ts";
import { SharedTags } from "../../next/shared-tags.ts";
import { programNode } from "../../node/program-node.ts";
import { connect, serverOn } from "../../socket.io/test/servers.ts";

/** Opens an adapter, and returns the handler of a request. */
type Application = (node: HearsayNode) => Promise<(i: number) => unknown>;

/** Both instances that count a client close during a request. */
const BOTH_CLOSE = 2;

const ignore = (): void => {};

const store: Application = async (node) => {
  const values = createKeyvStore(node, { durable: node.hasDatabase });
  await values.ready();
  return (i) => (i % 5 === 0 ? values.delete(`${i % 7}`) : values.set(`${i % 7}`, "value"));
};

/** Adapters that share an implementation appear once. Sessions are in `quiet-trial.ts`. */
const APPLICATIONS: Record<string, Application> = {
  async "rate limits"(node) {
    const hits = createExpressStore(node);
    return (i) => (i % 20 === 0 ? hits.resetKey(`${i % 50}`) : hits.increment(`${i % 50}`));
  },
  "stores in memory": store,
  "durable stores": store,
  async "buses of caches"(node) {
    const bus = new Channels(programNode(node), "cache", {
      receive: ignore,
      closed: ignore,
      dropping: (channel, key) => [[String(key), [channel, key]]],
    });
    return (i) => bus.publish("set", i % 7);
  },
  async "graphql-subscriptions"(node) {
    const pubSub = createPubSub(node);
    await pubSub.subscribe("news", ignore);
    return (i) => pubSub.publish(i % 2 === 0 ? "news" : "unheard", i);
  },
  async "graphql-yoga"(node) {
    const target = createEventTarget(node);
    target.addEventListener("news", ignore);
    return (i) => target.dispatchEvent(new CustomEvent("news", { detail: i }));
  },
  async "Next.js"(node) {
    const tags = new SharedTags(programNode(node), "next", { updateTags: async () => {} });
    await tags.ready();
    return (i) => tags.update([`tag ${i % 7}`]);
  },
  async "node-cron"(node) {
    const coordinator = createCoordinator(node);
    return (i) => coordinator.shouldRun(`report:${i >> 3}`, 30_000);
  },
  async Effect(node) {
    await createRunners(node, { host: node.name, port: 1 } as never).ready;
    return ignore;
  },
  async "socket.io"(node) {
    const io = serverOn(node);
    connect(io, "tea");
    return (i) => (i % 2 === 0 ? io.to("tea").emit("news", i) : io.serverSideEmit("news", i));
  },
  async Hocuspocus(node) {
    const server = new Hocuspocus({ extensions: [createExtension(node)] });
    const { document } = await server.openDirectConnection("doc", {});
    return (i) => document!.transact(() => document!.getMap().set(node.name, i), { context: {} });
  },
  async moleculer(node) {
    const broker = new ServiceBroker({
      nodeID: node.name,
      transporter: createTransporter(node),
      logger: false,
      skipProcessEventRegistration: true,
    });
    broker.createService({
      name: "greeter",
      actions: { hello: () => "hello" },
      events: { news: ignore },
    });
    await broker.start();
    node.onClose("broker", () => broker.stop());
    // A call to a broker that stops fails by moleculer's own rules.
    return (i) =>
      i % 2 === 0
        ? broker.broadcast("news", i).catch(ignore)
        : void broker
            .call("greeter.hello", {}, { nodeID: node.members()[i % 3]?.name ?? node.name })
            .catch(ignore);
  },
};

/** Returns what the instances have reported, and the errors of requests. */
async function deploy(name: string, seed: number, application: Application): Promise<string[]> {
  const cluster = new VirtualCluster({ seed, globals: true, network: { latencyMs: [1, 5] } });
  const reports: string[] = [];
  let served = 0;
  const serve = async (node: HearsayNode): Promise<void> => {
    const report = (error: Error): void => void reports.push(`${node.name}: ${error.message}`);
    node.on("trouble", ({ error }) => report(error));
    const handle = await application(node);
    await node.ready();
    const pending = new Set<Promise<unknown>>();
    const traffic = setInterval(() => {
      const request = Promise.resolve(handle(served++)).catch(report);
      pending.add(request);
      void request.then(() => pending.delete(request));
    }, 8);
    node.onClose("server", async () => {
      clearInterval(traffic);
      await Promise.all(pending);
      const { failed = 0 } = node.stats().requests ?? {};
      if (failed > 0) report(new Error(`the dashboard shows ${failed} failed requests`));
    });
    await cluster.sleep(100);
  };
  const options =
    name === "durable stores" ? { node: { database: new VirtualDatabase(cluster) } } : {};
  const deployment = new VirtualDeployment(cluster, serve, options);
  try {
    await cluster.run(async () => {
      await deployment.scale(4);
      await deployment.roll({ batch: 1 });
      await deployment.blueGreen();
      await deployment.scale(2);
      await cluster.sleep(200);
      await deployment.scale(0);
    });
  } finally {
    await cluster.close();
  }
  expect(served).toBeGreaterThan(100);
  return reports;
}

describe.each(Object.entries(APPLICATIONS))("%s", (name, application) => {
  test.each(seeds(1, 50, name === "rate limits" ? [BOTH_CLOSE] : []))(
    "a graceful deployment reports nothing: seed %i",
    async (seed) => {
      expect(await deploy(name, seed, application)).toEqual([]);
    },
  );
});

test("a program that sends on a channel which the receiver lacks is still told", async () => {
  const reports = await deploy("mistake", 1, async (node) => {
    const channel = node.channel(`only on ${node.name}`, { message: ignore });
    const other = () => node.members().find(({ name }) => name !== node.name)?.name;
    return () => channel.send(other() ?? "nobody", 1).catch(ignore);
  });
  expect(reports.join()).toContain("call node.channel there");
});
