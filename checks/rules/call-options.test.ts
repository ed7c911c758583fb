/**
 * No public call ignores an unknown option. The calls come from the declarations in `api/`, so a new
 * call with options fails here until it checks its options.
 */
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { AntiEntropy, keyedStores } from "../../packages/hearsay/src/entry/anti-entropy.ts";
import { fileDiscovery } from "../../packages/hearsay/src/entry/discovery.ts";
import { diagnose, jsonEncoding } from "../../packages/hearsay/src/entry/index.ts";
import {
  VirtualCluster,
  VirtualDatabase,
  VirtualDeployment,
  scenario,
} from "../../packages/simulator/src/index.ts";
import type { HearsayNode } from "../../packages/hearsay/src/node/node.ts";

const API = new URL("../../api/hearsay/", import.meta.url);
const BYTES = Uint8Array.of(1);
const KEY = new Uint8Array(16);
const noop = (): void => {};
let count = 0;
const unique = (): string => `x${count++}`;

type Calls = Record<
  string,
  (node: HearsayNode, options: never, cluster: VirtualCluster) => unknown
>;

/** The methods of a node and of what it opens. They also refuse an argument of another type. */
const NODE_METHODS: Calls = {
  "Aggregate.next": (node, options) => node.aggregate(unique(), () => 1).next(options),
  "Aggregate.results": (node, options) => node.aggregate(unique(), () => 1).results(options),
  "HearsayNode.acquireLock": (node, options) => node.acquireLock("x", options),
  "HearsayNode.aggregate": (node, options) => node.aggregate("x", () => 1, options),
  "HearsayNode.close": (node, options) => node.close(options),
  "HearsayNode.events": (node, options) => node.events(options),
  "HearsayNode.events, second": (node, options) => node.events({}, options),
  "HearsayNode.examine": (node, options) => node.examine(options),
  "HearsayNode.forceLeave": (node, options) => node.forceLeave("b", options),
  "HearsayNode.halts": (node, options) => node.halts(options),
  "HearsayNode.join": (node, options) => node.join([], options),
  "HearsayNode.leave": (node, options) => node.leave(options),
  "HearsayNode.lock": (node, options) => node.lock("x", noop, options),
  "HearsayNode.map": (node, options) => node.map("x", options),
  "HearsayNode.members": (node, options) => node.members(options),
  "HearsayNode.ping": (node, options) => node.ping("b", options),
  "HearsayNode.ready": (node, options) => node.ready(options),
  "HearsayNode.request": (node, options) => node.request("x", "key", 1, options),
  "HearsayNode.requestTo": (node, options) => node.requestTo("b", "x", 1, options),
  "HearsayNode.ring": (node, options) => node.ring("x", options),
  "HearsayNode.seenBy": (node, options) => node.seenBy("b", options),
  "HearsayNode.send": (node, options) => node.send("b", BYTES, options),
  "HearsayNode.setMetadata": (node, options) => node.setMetadata(1, options),
  "HearsayNode.setTags": (node, options) => node.setTags({}, options),
  "HearsayNode.single": (node, options) => node.single("x", noop, options),
  "HearsayNode.stop": (node, options) => node.stop(options),
  "HearsayNode.stream": (node, options) => node.stream("x", "key", 1, options).next(),
  "HearsayNode.streamFrom": (node, options) => node.streamFrom("b", "x", 1, options).next(),
  "HearsayNode.publish": (node, options) => node.publish("x", 1, options),
  "HearsayNode.subscribe": (node, options) => node.subscribe("x", noop, options),
  "HearsayNode.topic": (node, options) => node.topic("x", options),
  "HearsayNode.work": (node, options) => node.work(options),
  "NodeSerf.event": (node, options) => node.serf.event("x", BYTES, options),
  "NodeSerf.forceLeave": (node, options) => node.serf.forceLeave("b", options),
  "NodeSerf.locate": (node, options) => node.serf.locate("b", options),
  "NodeSerf.query": (node, options) => node.serf.query("x", BYTES, options),
  "NodeSerf.reach": (node, options) => node.serf.reach(options),
  "NodeState.changes": (node, options) => node.state.changes(options),
  "NodeState.set": (node, options) => node.state.set("key", 1, options),
  "NodeState.watch": (node, options) => node.state.watch(noop, options),
  "Presence.ready": (node, options) => node.presence("x").ready(options),
  "ReliableChannel.flush": (node, options) => node.channel(unique()).flush(undefined, options),
  "ReliableChannel.ready": (node, options) => node.channel(unique()).ready(options),
  "ReplicatedCounter.add": (node, options) => node.counter("counter").add(1, options),
  "ReplicatedMap.add": (node, options) =>
    node.map<number>("x", { policy: "all" }).add("key", 1, options),
  "ReplicatedMap.clear": (node, options) => node.map("x").clear(options),
  "ReplicatedMap.close": (node, options) => node.map(unique()).close(options),
  "ReplicatedMap.delete": (node, options) => node.map("x").delete("key", options),
  "ReplicatedMap.entries": (node, options) => node.map("x").entries(options),
  "ReplicatedMap.keys": (node, options) => node.map("x").keys(options),
  "ReplicatedMap.latest": (node, options) => node.map("x").latest("key", options),
  "ReplicatedMap.set": (node, options) => node.map("x").set("key", 1, options),
  "ReplicatedMap.take": (node, options) => node.map("x").take("key", options),
  "ReplicatedMap.update": (node, options) =>
    node.map("x", { policy: "all" }).update("key", () => 1, options),
  "ReplicatedMap.values": (node, options) => node.map("x").values(options),
  "ReplicatedSet.add": (node, options) => node.set("set").add("element", options),
  "ReplicatedSet.clear": (node, options) => node.set("set").clear(options),
  "ReplicatedSet.delete": (node, options) => node.set("set").delete("element", options),
  "ReplicatedSet.values": (node, options) => node.set("set").values(options),
  "Ring.changes": (node, options) => node.ring("x").changes(options),
  "Ring.once": (node, options) => node.ring("x").once("key", options),
  "Ring.owners": async (node, options) => {
    const ring = node.ring("lists", { preferenceLists: true });
    await ring.ready();
    return ring.owners("key", 3, options);
  },
  "Ring.ready": (node, options) => node.ring("x").ready(options),
  "SerfKeys.install": (node, options) => node.serf.keys.install(KEY, options),
  "SerfKeys.list": (node, options) => node.serf.keys.list(options),
  "SerfKeys.remove": (node, options) => node.serf.keys.remove(KEY, options),
  "SerfKeys.use": (node, options) => node.serf.keys.use(KEY, options),
  "SharedValue.changes": (node, options) => node.map("x").changes(options),
  "SharedValue.close": (node, options) => node.set(unique()).close(options),
  "SharedValue.ready": (node, options) => node.map("x").ready(options),
  "SingleJob.stop": (node, options) => node.single(unique(), noop).stop(options),
  "Topic.messages": (node, options) => node.topic("x").messages(options),
  "Topic.publish": (node, options) => node.topic("x").publish(1, options),
  "Topic.ready": (node, options) => node.topic("x").ready(options),
};

const gossipIn = (cluster: VirtualCluster) => cluster.createGossip({ name: "g" });

const OTHER_METHODS: Calls = {
  "AntiEntropy.open": async (_, options, cluster) => {
    const node = await cluster.launch({
      name: unique(),
      tenants: (context) => [new AntiEntropy({ ...context, make: keyedStores() })],
    });
    return node.tenant("antiEntropy").open("x", options);
  },
  "HearsayNode.counter": (node, options) => Reflect.apply(node.counter, node, ["x", options]),
  "HearsayNode.set": (node, options) => Reflect.apply(node.set, node, ["x", options]),
  "HearsayNode.presence": (node, options) => Reflect.apply(node.presence, node, ["x", options]),
  "HearsayNode.channel": (node, options) => node.channel("x", options),
  "HearsayNode.channel, second": (node, options) => node.channel("x", {}, options),
  "HearsayNode.handle": (node, options) => node.handle("x", noop, options),
  "HearsayNode.on": (node, options) => node.on("join", noop, options),
  "HearsayNode.once": (node, options) => node.once("join", noop, options),
  "HearsayNode.onClose": (node, options) => node.onClose("x", noop, options),
  "Aggregate.subscribe": (node, options) => node.aggregate("x", () => 1).subscribe(noop, options),
  "NodeSerf.on": (node, options) => node.serf.on("event", noop, options),
  "Presence.track": (node, options) => node.presence("x").track("key", 1, options),
  "Presence.watch": (node, options) => node.presence("x").watch(noop, options),
  "Ring.watch": (node, options) => node.ring("x").watch(noop, options),
  "SharedValue.watch": (node, options) => node.map("x").watch(noop, options),
  "GossipNode.on": (_, options, cluster) => gossipIn(cluster).on("trouble", noop, options),
  "Topic.subscribe": (node, options) => node.topic("x").subscribe(noop, options),
  "GossipNode.ready": (_, options, cluster) => gossipIn(cluster).ready(options),
  "GossipNode.join": (_, options, cluster) => gossipIn(cluster).join([], options),
  "GossipNode.topic": (_, options, cluster) => gossipIn(cluster).topic("x", options),
  "GossipNode.publish": (_, options, cluster) => gossipIn(cluster).publish("x", 1, options),
  "GossipNode.subscribe": (_, options, cluster) => gossipIn(cluster).subscribe("x", noop, options),
  "GossipNode.map": (_, options, cluster) => gossipIn(cluster).map("x", options),
  "GossipNode.aggregate": (_, options, cluster) =>
    gossipIn(cluster).aggregate("x", () => 1, options),
  "VirtualCluster.createNode": (_, options, cluster) => cluster.createNode(named(options)),
  "VirtualCluster.createGossip": (_, options, cluster) => cluster.createGossip(named(options)),
  "VirtualCluster.launch": (_, options, cluster) => cluster.launch(named(options)),
  "VirtualCluster.form": (_, options) => new VirtualCluster().form(["b"], options),
  "VirtualCluster.pause": (node, options, cluster) => cluster.pause(node, 1, options),
  "World.pause": (_, options) =>
    scenario().cluster("a").play().cluster.world.pause("a", 1, options),
  "Scenario.pause": (_, options) => scenario().pause("a", 1, options),
  "VirtualCluster.run": (_, options) => new VirtualCluster().run(noop, options),
  "VirtualCluster.until": (_, options) => new VirtualCluster().until(() => true, options),
  "VirtualDeployment.roll": (_, options, cluster) =>
    new VirtualDeployment(cluster, noop).roll(options),
  "Scenario.cluster": (_, options) => scenario().cluster("a", options).play(),
  "Scenario.add": (_, options) => scenario().add("a", options),
  "Scenario.restart": (_, options) => scenario().restart("a", options),
  "Scenario.play": (_, options) => scenario().play(options),
};

const named = (options: object): { name: string } => ({ ...options, name: "b" });

/** The arguments before the options, for the functions and classes that have any. */
const LEADING: Record<string, readonly unknown[]> = {
  agreementBoundMs: [3, 1],
  converse: [{}, {}],
  defineRequest: ["x"],
  diagnose: [{}],
  dnsDiscovery: ["app.test"],
  planTrial: [1],
  postgres: [noop],
  postgresArbiter: [noop],
  postgresDiscovery: [noop],
  runCampaign: [noop],
  runScenario: [""],
  KeyedComparison: [{}],
  NamedSenders: [{}],
  Ordered: [{ wire: {} }],
  Repaired: [{ wire: {} }],
  Replayer: [{}, noop],
  VirtualDeployment: [new VirtualCluster(), noop],
};

/** Options that are checked before the names. */
const REQUIRED: Record<string, object> = { KeyedStore: { replica: "a" } };

const EXEMPT = new Set([
  // Node.js calls it in `events.once`, with options of its own.
  "HearsayNode.addEventListener",
  // Programs get these objects from a node or from `createGossip`, and never construct them.
  "GossipNode",
  "Ring",
  "SingleJob",
  "Topic",
]);

const OPTIONS =
  /\b(?:options|buffer|settings)\??: |: (?:Partial<)?\w*(?:Options|Init|Config|Schemas|Arguments)\b/u;

/** The calls that take options: `name` for a function or a constructor, or `Class.method`. */
function callsIn(file: string): { call: string; file: string }[] {
  const sections = readFileSync(new URL(file, API), "utf8").split("\n## ").slice(1);
  return sections.flatMap((section) => {
    const [, name = "", kind] = /^(\S+): (.*)/u.exec(section) ?? [];
    const isBase = name === "SharedValue";
    if (!isBase && !/^(?:function|class|type of a class)$/u.test(kind ?? "")) return [];
    if (kind === "function")
      return OPTIONS.test(section.slice(section.indexOf("("))) ? { call: name, file } : [];
    // Put the fields of inline object types on the line of their signature.
    const lines = section.replaceAll(/\n(?= {8}| {4}\})/gu, " ").split("\n");
    return lines.flatMap((line) => {
      const [, method, rest = ""] = /^ {4}(?:@advanced |static )?(\w+)[(<](.*)/u.exec(line) ?? [];
      if (method === undefined || !OPTIONS.test(rest.replace(/\): [^)]*$/u, ""))) return [];
      if (method !== "constructor") return { call: `${name}.${method}`, file };
      return kind === "class" ? { call: name, file } : [];
    });
  });
}

const DECLARED = readdirSync(API)
  .flatMap(callsIn)
  .filter(({ call }) => !EXEMPT.has(call));
const METHODS = { ...NODE_METHODS, ...OTHER_METHODS };
const UNKNOWN = { nonsense: true };

async function attempt(call: Calls[string], options: unknown): Promise<unknown> {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a", serf: {}, encryption: { keys: [KEY] } });
  return cluster.run(async () => call(node, options as never, cluster));
}

test("every method with options is tested", () => {
  const methods = DECLARED.map(({ call }) => call).filter((call) => call.includes("."));
  expect(methods.length).toBeGreaterThan(80);
  expect(methods.filter((call) => !(call in METHODS))).toEqual([]);
});

test.each(Object.entries(METHODS))("%s refuses an unknown option", async (_, call) => {
  await expect(attempt(call, UNKNOWN)).rejects.toThrow(/nonsense/u);
});

const EXPORTED = [
  ...DECLARED.filter(({ call }) => !call.includes(".")),
  // These classes inherit their constructor.
  ...["GCounter", "GSet", "LWWMap", "LWWRegister", "ORSet", "PNCounter"].map((call) => ({
    call,
    file: "crdt.txt",
  })),
];

test.each(EXPORTED)("$call refuses an unknown option", async ({ call, file }) => {
  const entry = await import(`../../packages/hearsay/src/entry/${file.slice(0, -4)}.ts`);
  const given = [...(LEADING[call] ?? []), { ...REQUIRED[call], ...UNKNOWN }];
  const isClass = /^[A-Z]/u.test(call);
  const result = (async () => (isClass ? new entry[call](...given) : entry[call](...given)))();
  await expect(result).rejects.toThrow(/nonsense: there is no such option/u);
});

test("no method of a node ignores something else in place of its options", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a", serf: {}, encryption: { keys: [KEY] } });
  for (const [name, call] of Object.entries(NODE_METHODS)) {
    for (const given of [5000, true, "all", noop, [], new Date(0), new AbortController().signal]) {
      const result = cluster.run(async () => call(node, given as never, cluster));
      await expect(result, name).rejects.toMatchObject({
        code: "ERR_OPTION",
        option: expect.stringMatching(/^(?:options|topic)$/),
      });
    }
  }
});

test.each([false, null, "SIGTERM"])("%s stands for no options", async (none) => {
  await attempt(async (node, options) => {
    await node.map("x").set("key", 1, options);
    await node.ready(options);
    expect(node.map("x").get("key")).toBe(1);
  }, none);
});

test("a call that takes a signal accepts a request, or the argument of a lock", async () => {
  await attempt(async (node) => {
    const topic = node.topic("x");
    node.handle("x", (_, request) => topic.publish(1, request));
    await node.requestTo("a", "x");
    await node.lock("x", (run) => topic.publish(1, run), { policy: "majority" });
    const request = new Request("http://app.test", { signal: AbortSignal.abort("gone") });
    await expect(topic.publish(1, request)).rejects.toBe("gone");
  }, undefined);
});

/** Passes one more argument than the function declares. */
const withExtra = (target: object, method: string, ...given: unknown[]): unknown =>
  Reflect.apply(Reflect.get(target, method), target, given);

const WITHOUT_OPTIONS: Calls = {
  "ring.close": (node, extra) => withExtra(node.ring("x"), "close", extra),
  "topic.close": (node, extra) => withExtra(node.topic("x"), "close", extra),
  "channel.close": (node, extra) => withExtra(node.channel("x"), "close", extra),
  "gossip.close": (_, extra, cluster) => withExtra(gossipIn(cluster), "close", extra),
  "gossip.stop": (_, extra, cluster) => withExtra(gossipIn(cluster), "stop", extra),
  fileDiscovery: (_, extra) => Reflect.apply(fileDiscovery, undefined, ["seeds", extra]),
  jsonEncoding: (_, extra) => Reflect.apply(jsonEncoding, undefined, [extra]),
  VirtualDatabase: (_, extra, cluster) => Reflect.construct(VirtualDatabase, [cluster, extra]),
};

test.each(Object.entries(WITHOUT_OPTIONS))(
  "%s refuses options, but not the argument of a listener",
  async (_, call) => {
    const { signal } = new AbortController();
    for (const extra of [{ signal }, signal]) {
      await expect(attempt(call, extra)).rejects.toMatchObject({ code: "ERR_OPTION" });
    }
    for (const extra of ["SIGTERM", new Error("x"), new Event("abort"), { type: "left" }]) {
      await attempt(call, extra);
    }
  },
);

test("observations and latencies have no unknown fields", () => {
  expect(() => diagnose({ reports: [], silent: [], ...UNKNOWN })).toThrow(/nonsense/u);
  const { links } = new VirtualCluster();
  expect(() => links.setLatency({ type: "exponential", meanMs: 1, ...UNKNOWN })).toThrow(
    /nonsense/u,
  );
  expect(() => links.setLatency({ type: "lognormal", medianMs: 1, ...UNKNOWN })).toThrow(
    /nonsense/u,
  );
});
