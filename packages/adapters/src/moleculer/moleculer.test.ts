/** Brokers of moleculer with services on each, which call each other through the transporter. */
import { Readable } from "node:stream";
import { ServiceBroker } from "moleculer";
import type { Context } from "moleculer";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { HearsayNode } from "hearsay";
import { createTransporter } from "../entry/moleculer.ts";
import { startOnLoopback } from "../test/cluster.ts";
import { BrokerNames } from "./broker-names.ts";

const nodes: HearsayNode[] = [];
const brokers: ServiceBroker[] = [];
/** Events that each broker has got. */
const received: string[] = [];

async function start(nodeID: string, namespace = ""): Promise<ServiceBroker> {
  // Only one node has the name of its broker.
  const node = await startOnLoopback(
    nodeID === "two" ? nodeID : `node ${nodes.length} ${nodeID}`,
    nodes,
  );
  const transporter = createTransporter(node);
  const broker = new ServiceBroker({ nodeID, namespace, transporter, logger: false });
  broker.createService({
    name: "greeter",
    actions: {
      hello: ({ params }: Context<{ name: string }>) => `${nodeID} greets ${params.name}`,
      never: () => new Promise(() => {}),
      fails: () => {
        throw new Error("no");
      },
      length: async ({ stream }: Context) => {
        let size = 0;
        for await (const chunk of stream as Readable) size += (chunk as Buffer).length;
        return size;
      },
    },
    events: { "user.created": (ctx: Context) => void received.push(`${nodeID} ${ctx.params}`) },
  });
  await broker.start();
  brokers.push(broker);
  return broker;
}

beforeAll(async () => {
  const one = await start("one");
  await Promise.all([start("two"), start("three")]);
  const found = () => one.registry.getServiceList({ onlyAvailable: true });
  await vi.waitUntil(() => found().filter(({ name }) => name === "greeter").length === 3);
});

afterAll(async () => {
  await Promise.all(brokers.map((broker) => broker.stop()));
  await Promise.all(nodes.map((node) => node.stop()));
});

test("a call reaches each broker, with its answer, its error and its stream", async () => {
  const [one] = brokers as [ServiceBroker];
  const answers = await Promise.all(
    ["one", "two", "three"].map((nodeID) => one.call("greeter.hello", { name: "Zoë" }, { nodeID })),
  );
  expect(answers).toEqual(["one greets Zoë", "two greets Zoë", "three greets Zoë"]);
  await expect(one.call("greeter.fails", {}, { nodeID: "two" })).rejects.toThrow("no");
  const stream = Readable.from([Buffer.alloc(100_000), Buffer.alloc(200_000)]);
  const size = await one.call("greeter.length", {}, { nodeID: "three", stream });
  expect(size).toBe(300_000);
});

test("an event reaches one broker of a group, and a broadcast all", async () => {
  const [one] = brokers as [ServiceBroker];
  await one.emit("user.created", 1);
  await expect.poll(() => received.length).toBe(1);
  received.length = 0;
  await one.broadcast("user.created", 2);
  await expect.poll(() => received.toSorted()).toEqual(["one 2", "three 2", "two 2"]);
});

test("brokers of another namespace hear nothing", async () => {
  const other = await start("other", "staging");
  await expect(other.call("greeter.hello", { name: "x" }, { nodeID: "one" })).rejects.toThrow(
    "not found",
  );
  expect(await other.call("greeter.hello", { name: "x" })).toBe("other greets x");
});

test("calls to a broker that dies fail at once, and others take over", async () => {
  const [one] = brokers as [ServiceBroker];
  const failed = one
    .call("greeter.never", {}, { nodeID: "three" })
    .catch((error: unknown) => error);
  await nodes[2]?.stop();
  expect(await failed).toMatchObject({ type: "REQUEST_REJECTED" });
  for (let i = 0; i < 6; i++) {
    expect(await one.call("greeter.hello", { name: "you" })).toMatch(/^(?:one|two) greets you$/u);
  }
});

test("a broker that has come back at another member stays when its first one is found dead", () => {
  const names = new BrokerNames();
  names.learn("old", "four");
  names.learn("new", "four");
  expect([names.forget("old"), names.memberOf("four")]).toEqual([undefined, "new"]);
  expect([names.forget("new"), names.forget("two")]).toEqual(["four", "two"]);
});
